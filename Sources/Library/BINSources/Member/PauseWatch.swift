/// Notices that this process has not run for a while, as under load or after SIGSTOP. The packets of all nodes have then
/// waited, and are read in any order.
struct PauseWatch: Sendable {
    private var last: Duration?
    private var lateUntil: Duration?

    /// The normal time between two ticks, plus the delay at which a link counts as late.
    private static let limit = Duration.milliseconds(100 + 250)

    /// Returns whether a pause has ended within the last second.
    /// - Parameter now: the time on a clock that is never set.
    mutating func isLate(atTick now: Duration) -> Bool {
        if now - (last ?? now) > Self.limit { lateUntil = now + .seconds(1) }
        last = now
        return now < lateUntil ?? now
    }
}
