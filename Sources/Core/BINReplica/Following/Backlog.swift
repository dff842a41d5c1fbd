/// Tells whether a reader gets more than it can process. One pause or one loss does not count. It reads no clock.
package struct Backlog: Sendable {
    /// The first and the latest sign of a run of signs.
    private var signs: ClosedRange<Duration>?
    /// The time at which that run ends without a further sign.
    private var end = Duration.zero

    /// The longest delay that is no sign, and the shortest run that counts.
    private static let patience = Duration.seconds(2)

    package init() {}

    /// Notes how long an item has waited for the reader.
    /// - Parameter now: the time on a clock that is never set.
    package mutating func note(delay: Duration, at now: Duration) {
        if delay > Self.patience { noteSign(lasting: .seconds(3), at: now) }
    }

    /// Notes that a full buffer was dropped. The next one takes a while to fill.
    package mutating func noteLoss(at now: Duration) { noteSign(lasting: .seconds(10), at: now) }

    private mutating func noteSign(lasting time: Duration, at now: Duration) {
        signs = (now < end ? min(signs?.lowerBound ?? now, now) : now)...now
        end = max(end, now + time)
    }

    package func isBehind(at now: Duration) -> Bool {
        now < end && signs.map { $0.upperBound - $0.lowerBound >= Self.patience } == true
    }
}
