import FoundationEssentials

/// Dates and times of day in UTC, as text such as `2026-11-22 12:01:56`.
package enum CalendarTime {
    private static let style = Date.ISO8601FormatStyle(dateTimeSeparator: .space).year().month().day()
        .time(includingFractionalSeconds: false)

    package static func text(_ secondsSinceEpoch: Int64) -> String {
        style.format(Date(timeIntervalSince1970: Double(secondsSinceEpoch)))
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
