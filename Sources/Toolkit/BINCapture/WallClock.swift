import LibC

/// The clock by which people read and enter times. JSON has seconds since 1970 instead.
package struct WallClock: Hashable, Sendable {
    /// The seconds by which the clock is ahead of UTC; nil for local time, whose zone the variable `TZ` sets.
    private let fixedOffset: Int64?

    package static let local = WallClock(offset: nil)
    package static let utc = WallClock(offset: 0)

    private init(offset: Int64?) { fixedOffset = offset }

    /// Creates the clock of a zone such as `Z`, `UTC`, `+01`, `-0330` or `+05:30`; nil if the text is not valid.
    package init?(zone: Substring) {
        let digits = zone.dropFirst().filter { $0 != ":" }
        if ["Z", "UTC", "GMT"].contains(zone.uppercased()) {
            self = .utc
        } else if let sign = zone.first, "+-".contains(sign), digits.count == 2 || digits.count == 4,
            digits.allSatisfy({ $0.isASCII && $0.isNumber }), let hours = Int64(digits.prefix(2)),
            let minutes = Int64("0" + digits.dropFirst(2))
        {
            self.init(offset: (sign == "-" ? -60 : 60) * (hours * 60 + minutes))
        } else {
            return nil
        }
    }

    /// Splits a text such as `12:01:56 UTC` into its time and its clock, which is this one if the text has no zone.
    /// Returns nil if the zone is unknown.
    package func splittingZone(from text: Substring) -> (time: Substring, clock: WallClock)? {
        let colon = text.firstIndex(of: ":") ?? text.endIndex
        let end = text[colon...].firstIndex { !$0.isNumber && !":.,".contains($0) } ?? text.endIndex
        let zone = text[end...].filter { !$0.isWhitespace }
        return (zone.isEmpty ? self : WallClock(zone: zone[...])).map { (text[..<end], $0) }
    }

    /// Returns a time such as `2026-11-22 12:01:56.123+01`, or `2026-11-22 11:01:56.123Z` in UTC.
    /// - Parameter decimals: the decimals of the seconds, 0 to 9.
    package func text(_ time: CaptureTime, decimals: Int = 0, hasDate: Bool = true) -> String {
        let (seconds, nanoseconds) = max(0, time.nanosecondsSinceEpoch).quotientAndRemainder(dividingBy: 1_000_000_000)
        let fraction = unsafe String(unsafeUninitializedCapacity: 10) { digits in
            var rest = nanoseconds
            for index in (1...9).reversed() {
                unsafe digits[index] = UInt8(ascii: "0") + UInt8(rest % 10)
                rest /= 10
            }
            unsafe digits[0] = UInt8(ascii: ".")
            return decimals > 0 ? 1 + min(decimals, 9) : 0
        }
        return text(secondsSinceEpoch: seconds, fraction: fraction, hasDate: hasDate)
    }

    package func text(secondsSinceEpoch seconds: Int64, fraction: String = "", hasDate: Bool = true) -> String {
        let offset = offset(at: seconds)
        return CalendarTime.text(seconds + offset, hasDate: hasDate, followedBy: fraction, WallClock.name(of: offset))
    }

    /// Returns the nanoseconds since midnight.
    package func timeOfDay(_ time: CaptureTime) -> Int64 {
        let seconds = time.nanosecondsSinceEpoch / 1_000_000_000
        let day = CaptureTime.day
        return (time.nanosecondsSinceEpoch % day + offset(at: seconds) * 1_000_000_000 + 2 * day) % day
    }

    /// Converts the seconds that a calendar in UTC would have for a date and time of this clock.
    func secondsSinceEpoch(calendarSeconds seconds: Int64) -> Int64 {
        // The offset before a change of the clock can differ from that after it.
        seconds - offset(at: seconds - offset(at: seconds))
    }

    /// Returns the difference between this clock and UTC in seconds.
    private func offset(at seconds: Int64) -> Int64 {
        if let fixedOffset { return fixedOffset }
        var time = time_t(seconds)
        var calendar = unsafe tm()
        // Fails for years that do not fit the structure.
        guard unsafe localtime_r(&time, &calendar) != nil else { return 0 }
        return Int64(unsafe calendar.tm_gmtoff)
    }

    /// Returns a zone as in ISO 8601: `Z`, `+01` or `-03:30`.
    private static func name(of offset: Int64) -> String {
        guard offset != 0 else { return "Z" }
        let (hours, minutes) = (offset.magnitude / 60).quotientAndRemainder(dividingBy: 60)
        func two(_ number: UInt64) -> String { number < 10 ? "0\(number)" : "\(number)" }
        return (offset < 0 ? "-" : "+") + two(hours) + (minutes == 0 ? "" : ":" + two(minutes))
    }
}

extension CaptureTime {
    /// The nanoseconds of a day.
    package static let day: Int64 = 86_400_000_000_000
}
