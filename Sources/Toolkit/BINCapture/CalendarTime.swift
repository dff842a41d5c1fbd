import BINWire
import FoundationEssentials
import LibC

/// Dates and times of day in UTC, as text such as `2026-11-22 12:01:56`.
package enum CalendarTime {
    package static func text(_ secondsSinceEpoch: Int64) -> String {
        text(secondsSinceEpoch, hasDate: true, followedBy: "", "")
    }

    /// Foundation's formatter takes ten times as long, and each line of `inspect` has a time.
    static func text(_ seconds: Int64, hasDate: Bool, followedBy fraction: String, _ zone: String) -> String {
        var time = time_t(seconds)
        var calendar = unsafe tm()
        // Fails for years that do not fit the structure.
        guard unsafe gmtime_r(&time, &calendar) != nil else { return "\(seconds)" }
        let (year, month, day) = unsafe (Int(calendar.tm_year) + 1900, calendar.tm_mon + 1, calendar.tm_mday)
        let (hour, minute, second) = unsafe (calendar.tm_hour, calendar.tm_min, calendar.tm_sec)
        let zeros = (0..<1000).contains(year) ? String(repeating: "0", count: 4 - "\(year)".count) : ""
        let digits = hasDate ? zeros + "\(year)" : ""
        let capacity = digits.utf8.count + 15 + fraction.utf8.count + zone.utf8.count
        return unsafe String(unsafeUninitializedCapacity: capacity) { buffer in
            var text = unsafe OutputSpan(buffer: buffer, initializedCount: 0)
            digits.withBytes { text.append($0) }
            if hasDate {
                text.append(month, after: "-")
                text.append(day, after: "-")
            }
            text.append(hour, after: hasDate ? " " : nil)
            text.append(minute, after: ":")
            text.append(second, after: ":")
            fraction.withBytes { text.append($0) }
            zone.withBytes { text.append($0) }
            return unsafe text.finalize(for: buffer)
        }
    }

    /// Parses a time with or without seconds, and returns it as seconds since 1970. Returns nil if it is not valid.
    static func seconds(_ text: Substring) -> Int64? {
        let halves = text.split { $0 == " " || $0 == "T" }
        guard halves.count == 2 else { return nil }
        // A part that is not a number becomes -1, which no range contains.
        let day = halves[0].split(separator: "-", omittingEmptySubsequences: false).map { Int($0) ?? -1 }
        var time = halves[1].split(separator: ":", omittingEmptySubsequences: false).map { Int64($0) ?? -1 }
        if time.count == 2 { time.append(0) }
        guard day.count == 3, (1970...2200).contains(day[0]), (1...12).contains(day[1]), (1...31).contains(day[2]),
            time.count == 3, (0..<24).contains(time[0]), (0..<60).contains(time[1]), (0...60).contains(time[2])
        else { return nil }
        let date = DateComponents(
            calendar: Calendar(identifier: .gregorian), timeZone: .gmt, year: day[0], month: day[1], day: day[2])
        guard date.isValidDate, let midnight = date.date else { return nil }
        return Int64(midnight.timeIntervalSince1970) + time[0] * 3600 + time[1] * 60 + time[2]
    }
}

extension OutputSpan<UInt8> {
    /// Appends a separator and two digits.
    @_lifetime(self: copy self)
    fileprivate mutating func append(_ number: Int32, after separator: Unicode.Scalar?) {
        if let separator { append(UInt8(ascii: separator)) }
        append(UInt8(ascii: "0") + UInt8(number / 10))
        append(UInt8(ascii: "0") + UInt8(number % 10))
    }
}
