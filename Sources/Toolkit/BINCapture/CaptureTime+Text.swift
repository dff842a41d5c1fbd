import BINWire

extension CaptureTime {
    /// Parses seconds since 1970, or a date and time such as `2026-11-22 12:01` or `2026-11-22 12:01:56.5`.
    /// - Parameter clock: the clock of the time, unless a zone such as `+01`, `Z` or `UTC` follows.
    package init?(text: Substring, by clock: WallClock = .local) {
        if let time = CaptureTime(seconds: text) {
            self = time
            return
        }
        guard let (time, clock) = clock.splittingZone(from: text) else { return nil }
        // `CalendarTime` parses only whole seconds, so the fraction is appended afterwards.
        let parts = time.split(maxSplits: 1, omittingEmptySubsequences: false) { $0 == "." || $0 == "," }
        guard let first = parts.first, let seconds = CalendarTime.seconds(first),
            parts.count == 1 || first.count(where: { $0 == ":" }) == 2
        else { return nil }
        self.init(
            seconds: "\(clock.secondsSinceEpoch(calendarSeconds: seconds))"
                + parts.dropFirst().map { ".\($0)" }.joined())
    }

    /// Parses a decimal number of seconds since 1970. Digits after the ninth decimal are ignored.
    package init?(seconds text: some StringProtocol) {
        guard let nanoseconds = String(text).withBytes(Self.nanoseconds) else { return nil }
        self.init(nanosecondsSinceEpoch: nanoseconds)
    }

    private static func nanoseconds(inSeconds text: RawSpan) -> Int64? {
        let isNegative = text.extracting(first: 1).isEqual("-")
        let number = text.extracting(droppingFirst: isNegative ? 1 : 0)
        let point = (0..<number.byteCount).first { number.uint8(uncheckedAt: $0) == UInt8(ascii: ".") }
        guard let seconds = number.extracting(first: point ?? number.byteCount).decimalValue else { return nil }
        var nanoseconds: Int64 = 0
        if let point {
            let fraction = number.extracting(droppingFirst: point + 1)
            guard let digits = fraction.extracting(first: 9).decimalValue,
                (0..<fraction.byteCount).allSatisfy({ isDigit(fraction.uint8(uncheckedAt: $0)) })
            else { return nil }
            nanoseconds = (min(9, fraction.byteCount)..<9).reduce(digits) { value, _ in value * 10 }
        }
        let (product, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        let (sum, sumOverflow) = product.addingReportingOverflow(nanoseconds)
        guard !overflow, !sumOverflow else { return nil }
        return isNegative ? -sum : sum
    }
}

private func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }
