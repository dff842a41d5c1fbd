import BINMessages

/// A moment on the monotonic clock of this process. Durations are milliseconds.
struct Uptime: Hashable, Comparable, Sendable {
    let milliseconds: Int64

    static let distantPast = Uptime(milliseconds: -(1 << 55))

    init(milliseconds: Int64) { self.milliseconds = milliseconds }

    init(_ instant: Instant) { milliseconds = instant.nanoseconds / 1_000_000 }

    static func < (left: Self, right: Self) -> Bool { left.milliseconds < right.milliseconds }
    static func + (time: Self, duration: Int64) -> Self { Self(milliseconds: time.milliseconds + duration) }
    static func - (later: Self, earlier: Self) -> Int64 { later.milliseconds - earlier.milliseconds }
}

/// Milliseconds on the common clock of the agents (HE-5).
package typealias ClusterTime = Int64

/// The durations that several parts of healing share, in milliseconds.
enum Periods {
    /// An agent asks for the next page within this time.
    static let betweenPages: Int64 = 250
    /// A peer's log is stale after this time without a complete reply.
    static let staleLog: Int64 = 3000
    /// Packets about a change may be on their way for this time, and a broken link may look intact for as long.
    static let transit: Int64 = 5000
    /// A server repeats each ping or probe within this time, with its default of 30 seconds.
    static let probingRound: Int64 = 40_000
    /// Removals are remembered for this time.
    static let retention: Int64 = 3_600_000
}
