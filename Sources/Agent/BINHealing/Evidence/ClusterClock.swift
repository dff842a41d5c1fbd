import BINMessages

/// The common clock of the agents, and the suspensions of this process (HE-5).
struct ClusterClock: Sendable {
    /// A correction of a clock that stood still while no agent ran on this host.
    struct Step {
        /// The time from which this host has used the wrong clock.
        let start: ClusterTime
        let length: Int64

        func correct(_ time: inout ClusterTime) {
            if time > start { time = min(time + length, LedgerEntry.numbers.upperBound - 1) }
        }
    }

    /// One moment on the common clock and on the wall clock.
    struct Mark: Hashable, Sendable {
        var time: ClusterTime = 0
        var unixSeconds: Int64 = 0
    }

    private(set) var uptime: Uptime
    private(set) var unixSeconds: Int64
    /// The time at which this process began, until the clock has been compared with that of each peer.
    private(set) var provisionalSince: ClusterTime? = 0
    /// The common clock minus the uptime. It only grows.
    private var offset: Int64
    private var wall = WallOffset()
    /// The period in which packets may have waited for this process.
    private var pause = Uptime.distantPast..<Uptime.distantPast
    /// The Unix time at the start of that pause, and the uptime after which the next waiting packet was sent.
    private var backlog = (unixSeconds: Int64(0), sentAfter: Int64(0))
    /// The start of the latest series of pauses. A series ends after some seconds without a pause.
    private var firstPause = (uptime: Uptime.distantPast, unixSeconds: Int64(0))

    init(at instant: Instant) {
        uptime = Uptime(instant)
        unixSeconds = instant.unixSeconds
        offset = -uptime.milliseconds
    }

    var now: ClusterTime { time(of: uptime) }
    var isPaused: Bool { pause.contains(uptime) }
    private var wasPaused: Bool { uptime - pause.upperBound < Periods.transit }

    func time(of moment: Uptime) -> ClusterTime {
        min(max(moment.milliseconds + offset, 0), LedgerEntry.numbers.upperBound - 1)
    }

    func times(of period: ClosedRange<Uptime>) -> ClosedRange<ClusterTime> {
        time(of: period.lowerBound)...time(of: period.upperBound)
    }

    /// The present time, or the start of recent pauses. A server gives up a suspended member, which notices that only afterwards.
    var heardUntil: Mark {
        guard wasPaused else { return Mark(time: now, unixSeconds: unixSeconds) }
        return Mark(time: time(of: firstPause.uptime), unixSeconds: min(firstPause.unixSeconds, unixSeconds))
    }

    /// Advances the clock, and returns whether the process was suspended: more than a second has passed without a call.
    mutating func advance(to instant: Instant) -> Bool {
        let time = max(Uptime(instant), uptime)
        let wasSuspended = time - uptime > 1000
        if wasSuspended {
            if !wasPaused { firstPause = (uptime, unixSeconds) }
            if !isPaused { backlog = (unixSeconds, uptime.milliseconds) }
            pause = (isPaused ? pause.lowerBound : uptime)..<time + 1000
        }
        uptime = time
        unixSeconds = instant.unixSeconds
        wall.note(unixSeconds, at: uptime.milliseconds)
        return wasSuspended
    }

    /// Returns the period in which the server has sent the packet that has just arrived.
    mutating func sendingTime(of version: RecordVersion) -> ClosedRange<ClusterTime> {
        guard isPaused else { return now...now }
        let sent = wall.uptimes(
            of: version.modified, within: backlog.sentAfter...uptime.milliseconds,
            since: (pause.lowerBound.milliseconds, backlog.unixSeconds))
        backlog.sentAfter = sent.lowerBound
        return times(of: Uptime(milliseconds: sent.lowerBound)...Uptime(milliseconds: sent.upperBound))
    }

    /// Follows a clock that is ahead. Returns the correction that the earlier times of this process need.
    mutating func follow(_ time: ClusterTime, hasMetAllPeers: Bool) -> Step? {
        // Rounding makes equal clocks differ by a millisecond. If agents followed such steps, their clocks would keep gaining.
        let length = time - now > 1 ? time - now : 0
        offset += length
        guard let start = provisionalSince else { return nil }
        if hasMetAllPeers { provisionalSince = nil }
        return length > LedgerEntry.tolerance / 10 ? Step(start: start, length: length) : nil
    }

    /// Continues the clock of an earlier process.
    mutating func resume(at time: ClusterTime, provisionalSince start: ClusterTime) {
        offset = time - uptime.milliseconds
        provisionalSince = start
    }
}
