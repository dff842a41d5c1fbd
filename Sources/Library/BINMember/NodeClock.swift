public import BINMessages
import LibC

/// The time for a cluster or gossip member: a monotonic clock and the Unix time.
public struct NodeClock: Sendable {
    private let origin = ContinuousClock.now

    public init() {}

    public var now: Instant {
        Instant(
            nanoseconds: (ContinuousClock.now - origin).wholeNanoseconds,
            unixSeconds: Int64(NodeClock.unixMilliseconds / 1000))
    }

    package static var unixMilliseconds: UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return UInt64(max(0, time.tv_sec)) * 1000 + UInt64(time.tv_nsec) / 1_000_000
    }

    /// Converts the nanoseconds of ``now`` to an instant that a task can sleep until.
    package func moment(_ nanoseconds: Int64) -> ContinuousClock.Instant { origin + .nanoseconds(nanoseconds) }
}
