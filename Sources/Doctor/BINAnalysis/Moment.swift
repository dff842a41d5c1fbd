package import BINCapture

/// A time in a recording, as a person enters it.
package enum Moment: Hashable, Sendable {
    case absolute(CaptureTime)
    /// The time since the beginning of the capture, in nanoseconds.
    case relative(Int64)
    /// The first moment of the capture at this time of the day, in nanoseconds since midnight.
    case daily(Int64, WallClock)
    /// A date without a year and a time, such as `12-17 08:13:20`, in the year that brings it nearest to the capture.
    case yearly(String, WallClock)

    private static let months = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
        "december",
    ]
    private static let weekdays = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"]
    /// The units of durations, in milliseconds.
    private static let units: [String: Int64] = [
        "ms": 1, "s": 1000, "sec": 1000, "m": 60_000, "min": 60_000, "h": 3_600_000, "d": 86_400_000,
    ]

    /// Parses a time (`12:01`, `2026-11-22 12:01:56`, `2026-11-22T12:01:56Z`, `Nov 22 12:01:56`), seconds since 1970, or
    /// the time from the beginning of the recording (`+90`, `+1m30s`).
    /// - Parameter clock: the clock of the time, unless a zone such as `+01`, `Z` or `UTC` follows.
    package init?(_ text: String, by clock: WallClock = .local) {
        if text.hasPrefix("+") {
            guard let nanoseconds = Moment.duration(text.dropFirst()) else { return nil }
            self = .relative(nanoseconds)
        } else if text.prefix(3).contains(":") {
            guard let (digits, clock) = clock.splittingZone(from: text[...]),
                let time = CaptureTime(text: "1970-01-01 \(digits)", by: .utc)
            else { return nil }
            self = .daily(time.nanosecondsSinceEpoch, clock)
        } else if text.first?.isLetter == true {
            self.init(logged: text, by: clock)
        } else {
            guard let time = CaptureTime(text: text[...], by: clock) else { return nil }
            self = .absolute(time)
        }
    }

    /// Parses a time as logs and `date` print it: `Dec 17 08:13:20` or `Thu Dec 17 08:13:20 UTC 2026`.
    private init?(logged text: String, by clock: WallClock) {
        var words = text.lowercased().split(whereSeparator: \.isWhitespace)[...]
        if let first = words.first, Moment.weekdays.contains(String(first)) { words.removeFirst() }
        guard let name = words.popFirst(), name.count >= 3,
            let month = Moment.months.firstIndex(where: { $0.hasPrefix(name) }), let day = words.popFirst()
        else { return nil }
        let year = words.firstIndex { $0.count == 4 && $0.allSatisfy(\.isNumber) }.map { words.remove(at: $0) }
        let date = "\(month + 1)-\(day) \(words.joined(separator: " "))"
        // A leap year has every date.
        guard let time = CaptureTime(text: "\(year ?? "2024")-\(date)", by: clock) else { return nil }
        self = year == nil ? .yearly(date, clock) : .absolute(time)
    }

    /// Returns the nanoseconds of a number of seconds, or of numbers with units, such as `1m30s`.
    package static func duration(_ text: Substring) -> Int64? {
        if let seconds = CaptureTime(seconds: text) { return seconds.nanosecondsSinceEpoch }
        var rest = text.filter { $0 != " " }[...]
        var sum: Int128 = 0
        repeat {
            let number = rest.prefix { $0.isNumber || $0 == "." }
            let unit = rest.dropFirst(number.count).prefix(while: \.isLetter)
            guard let value = CaptureTime(seconds: number), let factor = units[String(unit)] else { return nil }
            sum += Int128(value.nanosecondsSinceEpoch) * Int128(factor) / 1000
            rest = rest[unit.endIndex...]
        } while !rest.isEmpty
        return Int64(exactly: sum)
    }

    /// - Parameter first: the beginning of the recording.
    package func time(from first: CaptureTime) -> CaptureTime {
        let start = first.nanosecondsSinceEpoch
        switch self {
        case .absolute(let time): return time
        case .relative(let nanoseconds):
            let sum = start.addingReportingOverflow(nanoseconds)
            return CaptureTime(nanosecondsSinceEpoch: sum.overflow ? .max : sum.partialValue)
        case .daily(let nanoseconds, let clock):
            let time = start &- clock.timeOfDay(first) &+ nanoseconds
            // A capture can last beyond midnight.
            let isNextDay = time < start &- 60_000_000_000
            return CaptureTime(nanosecondsSinceEpoch: isNextDay ? time &+ CaptureTime.day : time)
        case .yearly(let date, let clock):
            // Each date occurs within four years of a year that can be parsed.
            let year = min(2200, max(1970, Int(CalendarTime.text(start / 1_000_000_000).prefix(4)) ?? 1970))
            let times = (year - 4...year + 4).compactMap { CaptureTime(text: "\($0)-\(date)", by: clock) }
            func distance(_ time: CaptureTime) -> Int128 { abs(Int128(time.nanosecondsSinceEpoch) - Int128(start)) }
            return times.min { distance($0) < distance($1) } ?? first
        }
    }
}
