/// Tells whether a reader gets more than it can process. The caller passes the time.
///
/// A *sign* is a long delay or a dropped buffer. The reader is behind only if such signs repeat.
package struct Backlog: Sendable {
    /// The times of the first and the latest sign of the present series.
    private var signs: ClosedRange<Duration>?
    /// The time at which the series ends, unless another sign follows.
    private var end = Duration.zero

    /// A longer delay counts as a sign. A series must also last this long.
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
