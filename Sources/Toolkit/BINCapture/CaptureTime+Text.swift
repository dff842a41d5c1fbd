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
        let isNegative = text.hasPrefix("-")
        let parts = text.dropFirst(isNegative ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
        guard (1...2).contains(parts.count), parts.allSatisfy({ !$0.isEmpty && $0.utf8.allSatisfy(isDigit) }),
            let seconds = Int64(parts[0])
        else { return nil }
        let fraction = parts.count == 2 ? parts[1].prefix(9) : "0"
        guard let digits = Int64(fraction) else { return nil }
        let nanoseconds = (fraction.count..<9).reduce(digits) { value, _ in value * 10 }
        let (product, overflow) = seconds.multipliedReportingOverflow(by: 1_000_000_000)
        let (sum, sumOverflow) = product.addingReportingOverflow(nanoseconds)
        guard !overflow, !sumOverflow else { return nil }
        self.init(nanosecondsSinceEpoch: isNegative ? -sum : sum)
    }
}

private func isDigit(_ byte: UInt8) -> Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) }
