/// The snapshots that a healer needs of its server.
///
/// A snapshot judges only the changes before its *horizon*, a second before its start. Later ones may have been on their way.
struct SnapshotSchedule: Sendable {
    typealias Kind = RecordVersion.Kind

    /// For each kind, the earliest and the latest horizon that was asked for.
    private var due: [Kind: ClosedRange<ClusterTime>] = [:]
    /// For each kind, the most pressing reason of its requests, and the reason for the latest horizon.
    private var reasons: [Kind: (pressing: SyncReason, latest: SyncReason)] = [:]

    func isSettled(_ kinds: [Kind]) -> Bool { kinds.allSatisfy { due[$0] == nil } }

    /// Returns whether a snapshot that begins now would satisfy a request.
    func isDue(_ kind: Kind, at now: ClusterTime) -> Bool {
        due[kind].map { $0.lowerBound < now - LedgerEntry.tolerance } == true
    }

    /// Returns a kind whose snapshot has been due for more than a minute.
    func overdue(among kinds: [Kind], at now: ClusterTime) -> Kind? {
        kinds.first { now - (due[$0]?.lowerBound ?? now) > 60_000 }
    }

    /// Asks for a snapshot that begins from now on.
    mutating func request(_ kinds: [Kind] = Kind.allCases, for reason: SyncReason, at now: ClusterTime) {
        requestSettled(kinds, for: reason, after: now - LedgerEntry.tolerance)
    }

    /// Asks for a snapshot that can judge the changes up to a time.
    mutating func requestSettled(_ kinds: [Kind] = Kind.allCases, for reason: SyncReason, after time: ClusterTime) {
        for kind in kinds {
            let known = due[kind] ?? time...time
            due[kind] = min(known.lowerBound, time)...max(known.upperBound, time)
            let former = reasons[kind] ?? (reason, reason)
            reasons[kind] = (max(former.pressing, reason), time > known.upperBound ? reason : former.latest)
        }
    }

    /// Returns the open requests for the agent's scheduler.
    /// - Parameters:
    ///   - readable: the kinds of which the healer can take a snapshot at present.
    ///   - expectsMore: whether a further request will probably follow soon.
    func requests(among kinds: [Kind], readable: [Kind], expectsMore: Bool, at now: ClusterTime) -> [SyncScheduler
        .Request]
    {
        kinds.compactMap { kind in
            guard let horizons = due[kind], let reason = reasons[kind]?.pressing else { return nil }
            let isReady = readable.contains(kind) && isDue(kind, at: now)
            let horizon = expectsMore ? max(horizons.upperBound, now) : horizons.upperBound
            return SyncScheduler.Request(
                kind, reason, settlesIn: horizon + LedgerEntry.tolerance - now, isReady: isReady)
        }
    }

    /// Drops the requests that a compared snapshot has satisfied.
    mutating func noteSnapshot(of kinds: [Kind], horizon: ClusterTime) {
        for kind in kinds {
            due[kind] = due[kind].flatMap { $0.upperBound < horizon ? nil : $0.upperBound...$0.upperBound }
            reasons[kind] = due[kind] == nil ? nil : reasons[kind].map { ($0.latest, $0.latest) }
        }
    }
}
