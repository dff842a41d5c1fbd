import BINWire

/// A date and time of day in UTC.
package struct CalendarTime: CustomStringConvertible {
    package let year: Int64
    package let month: Int64
    package let day: Int64
    package let secondOfDay: Int64

    package init(secondsSinceEpoch seconds: Int64) {
        let days = seconds / 86_400 - (seconds % 86_400 < 0 ? 1 : 0)
        secondOfDay = seconds &- days &* 86_400
        // Counts days from 0000-03-01, so that a leap day is the last day of its year. An era has 400 years.
        let shifted = days + 719_468
        let era = (shifted >= 0 ? shifted : shifted - 146_096) / 146_097
        let dayOfEra = shifted - era * 146_097
        let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let shiftedMonth = (5 * dayOfYear + 2) / 153
        day = dayOfYear - (153 * shiftedMonth + 2) / 5 + 1
        month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9
        year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
    }

    /// The date and time as text, such as `2026-11-22 12:01:56`.
    package var description: String {
        // Tables can have millions of times, so this avoids string interpolation.
        var digits: [UInt8] = []
        digits.append(addingCapacity: 40) { output in
            String(year).withBytes { output.append($0) }
            func append(_ separator: Unicode.Scalar, _ number: Int64) {
                output.append(UInt8(ascii: separator))
                output.append(UInt8(ascii: "0") + UInt8(number / 10))
                output.append(UInt8(ascii: "0") + UInt8(number % 10))
            }
            append("-", month)
            append("-", day)
            append(" ", secondOfDay / 3600)
            append(":", secondOfDay / 60 % 60)
            append(":", secondOfDay % 60)
        }
        return String(decoding: digits, as: UTF8.self)
    }

    /// Returns the seconds since 1970 for a text such as `2026-11-22 12:01:56` or `2026-11-22 12:01`; nil if there is no
    /// such time.
    package static func seconds(_ text: Substring) -> Int64? {
        let halves = text.split { $0 == " " || $0 == "T" }
        guard halves.count == 2 else { return nil }
        // A part that is not a number becomes -1, which no range contains.
        let day = halves[0].split(separator: "-", omittingEmptySubsequences: false).map { Int64($0) ?? -1 }
        var time = halves[1].split(separator: ":", omittingEmptySubsequences: false).map { Int64($0) ?? -1 }
        if time.count == 2 { time.append(0) }
        guard day.count == 3, (1970...2200).contains(day[0]), (1...12).contains(day[1]), (1...31).contains(day[2]),
            time.count == 3, (0..<24).contains(time[0]), (0..<60).contains(time[1]), (0...60).contains(time[2])
        else { return nil }
        let midnight = days(year: day[0], month: day[1], day: day[2]) * 86_400
        // Some months are shorter.
        guard CalendarTime(secondsSinceEpoch: midnight).day == day[2] else { return nil }
        return midnight + time[0] * 3600 + time[1] * 60 + time[2]
    }

    /// Returns the number of days since 1970-01-01.
    private static func days(year: Int64, month: Int64, day: Int64) -> Int64 {
        // Counts years from March to February, so that a leap day is the last day of its year.
        let shiftedYear = month <= 2 ? year - 1 : year
        let era = shiftedYear / 400
        let yearOfEra = shiftedYear - era * 400
        let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
        return era * 146_097 + yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear - 719_468
    }
}
