/// Relates the wall clock of a host to its uptime. So a `lastModified` of its server tells when a change was made (HE-5).
struct WallOffset: Sendable {
    /// The Unix time in milliseconds minus the uptime. Readings have whole seconds, so the greatest one is the best.
    private var offset: Int64 = 0

    /// The error of ``offset``, which is the time between two readings.
    private static let error: Int64 = 200
    /// The Unix times that can be counted in milliseconds.
    private static let seconds: ClosedRange<Int64> = 0...1 << 50

    mutating func note(_ unixSeconds: Int64, at uptime: Int64) {
        guard Self.seconds.contains(unixSeconds) else { return }
        let reading = unixSeconds * 1000 - uptime
        if reading > offset || reading < offset - 1000 { offset = reading }
    }

    /// Returns the uptimes of a Unix second within a period; the whole period if the clock has been set since its start.
    func uptimes(
        of second: Int64, within period: ClosedRange<Int64>, since start: (uptime: Int64, unixSeconds: Int64)
    ) -> ClosedRange<Int64> {
        guard Self.seconds.contains(second), Self.seconds.contains(start.unixSeconds),
            (-Self.error...2000 + Self.error).contains(start.uptime - (start.unixSeconds * 1000 - offset))
        else { return period }
        let uptimes = second * 1000 - offset - Self.error...second * 1000 - offset + 1000
        return uptimes.overlaps(period) ? uptimes.clamped(to: period) : period
    }
}
