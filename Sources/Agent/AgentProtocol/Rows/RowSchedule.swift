package import BINHealing

/// Decides when a comparison needs all rows of one kind of data again. It does no I/O.
///
/// One snapshot serves the requests of all peers, and the pause after it grows with its cost. A list is then read at once.
/// A sync waits for the `SyncScheduler`, which joins it with those of other readers.
package struct RowSchedule: Sendable {
    /// The open request: its reason, the time at which it is due, and the earliest start of a snapshot that satisfies it.
    private var request: (reason: SyncReason, due: Duration, since: Duration)?
    private var latest: (end: Duration, cost: Duration)?
    /// The number of snapshots in a row that have failed, and of those that a difference has caused.
    private var failures = 0
    private var repetitions = 0
    private let isSynced: Bool

    /// - Parameter isSynced: whether the rows come from a sync, which the server logs. Otherwise they come from a list.
    package init(isSynced: Bool) { self.isSynced = isSynced }

    /// The time before which the server must not be asked.
    package var pausedUntil: Duration {
        guard let (end, cost) = latest else { return .zero }
        // A sync that breaks off burdens the server, and the next one would probably fail, too.
        let rest: Duration = failures == 0 ? .seconds(3) : .seconds(5 << min(failures, 10))
        // Even a series of faults takes at most a quarter of the time.
        return end + max(rest, min(cost, .seconds(60)) * 3)
    }

    package var hasFailed: Bool { failures > 0 }

    /// - Parameter delay: the time for further signs of the same fault.
    package mutating func ask(_ reason: SyncReason, since: Duration, delay: Duration = .zero) {
        request = (
            max(request?.reason ?? reason, reason), min(request?.due ?? since + delay, since + delay),
            max(request?.since ?? since, since)
        )
        if reason == .link { repetitions = 0 }
    }

    /// Returns the reason for a snapshot now, and the earliest start of those of the peers; nil if none is due.
    /// - Parameters:
    ///   - confirmation: the time at which a suspect can be confirmed.
    ///   - differs: whether the latest snapshots have shown a difference, or have left the result open.
    ///   - isDisputed: whether only the lists of a small server show one, which keys that have expired can cause.
    package mutating func begin(at now: Duration, confirmation: Duration?, differs: Bool, isDisputed: Bool) -> (
        reason: SyncReason, since: Duration
    )? {
        guard now >= pausedUntil else { return nil }
        if let open = request, open.due <= now {
            request = nil
            // A peer that asks has its snapshot already. So may one whose agent was ready a moment earlier.
            let since = open.reason == .difference ? open.since : now - .seconds(open.reason == .start ? 10 : 1)
            return (open.reason, since)
        }
        // A snapshot before an open request is due would not satisfy it.
        guard request == nil, let (end, cost) = latest else { return nil }
        if let confirmation, now >= confirmation + .seconds(1) { return (.difference, now) }
        // Routine takes at most a five-hundredth of the time.
        let routine = max(.seconds(isSynced ? 600 : 30), cost * 500)
        if !differs, !isDisputed { repetitions = 0 }
        let pause = Duration.seconds(10 << (differs ? min(repetitions / 3, 3) : min(repetitions, 6)))
        if differs || isDisputed, now - end >= max(pause, cost * 20) {
            repetitions += 1
            return (.difference, now)
        }
        return now - end >= routine || hasFailed ? (.routine, now) : nil
    }

    package mutating func noteEnd(at now: Duration, cost: Duration, hasFailed: Bool) {
        latest = (now, cost)
        failures = hasFailed ? failures + 1 : 0
    }

    /// Drops the open request if a snapshot that has begun at some time satisfies it.
    package mutating func noteStart(at time: Duration) {
        if let open = request, open.since <= time, open.due <= time { request = nil }
    }
}
