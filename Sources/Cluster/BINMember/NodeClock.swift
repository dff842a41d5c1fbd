public import BINMessages
package import Scheduling

/// The time for a cluster or gossip member: a monotonic clock and the Unix time.
public struct NodeClock: Sendable {
    private let origin = TimePoint.now

    public init() {}

    public var now: Instant {
        Instant(
            nanoseconds: (TimePoint.now - origin).wholeNanoseconds,
            unixSeconds: Int64(NodeClock.unixMilliseconds / 1000))
    }

    package static var unixMilliseconds: UInt64 { UInt64(clamping: Current.unixNanoseconds / 1_000_000) }

    /// Converts the nanoseconds of ``now`` to an instant that a task can sleep until.
    package func moment(_ nanoseconds: Int64) -> TimePoint { origin + .nanoseconds(nanoseconds) }
}
