import LibC

/// A time on a clock that is never set. Use it instead of `ContinuousClock`, which tests cannot replace.
package struct TimePoint: Hashable, Comparable, Sendable {
    private let instant: ContinuousClock.Instant

    /// The time of the current runtime.
    package static var now: TimePoint { Current.runtime?.now ?? system }

    /// The real time, also in a simulation.
    package static var system: TimePoint { TimePoint(instant: .now) }

    package static func < (left: TimePoint, right: TimePoint) -> Bool { left.instant < right.instant }
    package static func + (moment: TimePoint, span: Duration) -> TimePoint { TimePoint(instant: moment.instant + span) }
    package static func - (moment: TimePoint, span: Duration) -> TimePoint { TimePoint(instant: moment.instant - span) }
    package static func - (later: TimePoint, earlier: TimePoint) -> Duration { later.instant - earlier.instant }
    package static func += (moment: inout TimePoint, span: Duration) { moment = moment + span }

    /// The real time until this moment, for the timers of libraries. It is at least 0, and at most about 30 years.
    package var remainingNanoseconds: Int64 {
        let (seconds, attoseconds) = min(max(self - .system, .zero), .seconds(1 << 30)).components
        return seconds * 1_000_000_000 + attoseconds / 1_000_000_000 + 1
    }
}

var systemUnixNanoseconds: Int64 {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
}
