/// The reason why a server is asked for a sync. A later case is more pressing than an earlier one.
package enum SyncReason: Int, CaseIterable, Comparable, Sendable {
    /// No sync has checked the replica for a long time.
    case routine
    /// A link between servers has changed.
    case link
    /// Changes of one record may have overtaken each other.
    case conflict
    /// The agent has written to its server.
    case repair
    /// The digests of two servers differ.
    case difference
    /// The server has ended a sync of its own.
    case serverSync
    /// A sharing tag or a gateway has changed.
    case takeover
    /// The replica may have missed changes.
    case staleReplica
    /// A program needs records that the agent does not keep.
    case program
    /// A log has missed changes, as when an agent or a server starts.
    case logGap
    /// The server has lost a sharing tag, so the ended calls that it kept as their owner can go.
    case lostTag
    /// Changes have arrived long after they were made, as at the end of a partition.
    case lateChanges
    /// A write of some agent waits for the present state of this server.
    case claim
    /// The replica has not been read yet.
    case start
    case `operator`

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// Decides when an agent asks its server for a sync. All readers share each sync. It does no I/O, and its times are milliseconds.
///
/// One fault shows in many signs within a second or two. So a sync waits until it can satisfy all requests, or for a short time at most.
package struct SyncScheduler: Sendable {
    package typealias Kind = RecordVersion.Kind

    /// One reader's request for a snapshot.
    package struct Request: Hashable, Sendable {
        package let kind: Kind
        package let reason: SyncReason
        /// The time until a snapshot satisfies the whole request; negative if that time has passed.
        package let settlesIn: Int64
        /// Whether the reader can take a snapshot at present.
        package let isReady: Bool

        package init(_ kind: Kind, _ reason: SyncReason, settlesIn: Int64 = -1000, isReady: Bool = true) {
            self.kind = kind
            self.reason = reason
            self.settlesIn = settlesIn
            self.isReady = isReady
        }
    }

    package enum Outcome: Sendable {
        case synced
        /// The server has listed its records, which blocks its management interface.
        case listed
        case failedSync
        case failedList
    }

    private struct History {
        /// The time since which a reader that was ready has asked for a sync.
        var askedSince: Int64?
        /// The time before which the server must not be asked.
        var pausedUntil = Int64.min
        var failures = 0
        /// The ends of the latest syncs, oldest first.
        var ends: [Int64] = []
        /// The same for a claim, which holds up a write.
        var restedAt = Int64.min
        /// Whether the planned sync serves only a claim. It must not make the next comparison wait.
        var isForClaim = false
    }

    private var histories: [Kind: History] = [:]

    /// The time for further signs of the same fault, and the longest wait for them. Keep both short: if a peer is dead and this
    /// server restarts, the agent restores only records that a sync has confirmed since the link broke.
    private static let gathering: (usual: Int64, longest: Int64) = (200, 3000)
    /// The longest wait if repairs depend on the sync.
    private static let urgentGathering: Int64 = 2000
    /// The time for which earlier syncs make the next one wait longer.
    private static let memory: Int64 = 20_000

    package init() {}

    /// Returns the pause between two syncs without a cause. A million contacts are read every six hours.
    package static func routinePause(contacts: Int) -> Duration { max(.seconds(600), .microseconds(21_600) * contacts) }

    /// Returns the kinds to read now with their reasons, and the time at which the next other one is due.
    /// - Parameter requests: all that are open. A reader repeats its request until a snapshot has satisfied it.
    package mutating func plan(_ requests: [Request], at now: Int64) -> (
        due: [Kind: SyncReason], next: Int64?
    ) {
        var due: [Kind: SyncReason] = [:]
        var next: Int64?
        for kind in Kind.allCases {
            let own = requests.filter { $0.kind == kind }
            guard let start = Self.start(for: own, &histories[kind, default: History()], at: now) else {
                continue
            }
            if start <= now {
                due[kind] = own.filter(\.isReady).map(\.reason).max()
                histories[kind]?.isForClaim = own.allSatisfy { $0.reason == .claim || !$0.isReady }
            } else {
                next = min(next ?? start, start)
            }
        }
        return (due, next)
    }

    /// Call this after each planned sync.
    /// - Parameter cost: the time that it has taken.
    package mutating func noteEnd(of kind: Kind, _ outcome: Outcome, cost: Int64, at now: Int64) {
        var history = histories[kind] ?? History()
        history.failures = outcome == .failedSync ? history.failures + 1 : 0
        history.askedSince = nil
        if !history.isForClaim { history.ends = history.ends.suffix(3) + [now] }
        // Syncs may take a third of the time of one worker, and lists a twentieth of that of the management interface.
        let pause: Int64 =
            switch outcome {
            case .synced, .failedSync: max(2 * min(cost, 600_000), 500 << min(max(history.failures - 3, 0), 9))
            case .listed: max(20 * min(cost, 10_000), 500)
            case .failedList: 60_000
            }
        history.pausedUntil = now + pause
        history.restedAt = outcome == .synced ? now + max(2 * min(cost, 600_000), 200) : history.pausedUntil
        histories[kind] = history
    }

    /// Returns the time at which a sync of one kind should begin; nil if no reader can take one.
    private static func start(for requests: [Request], _ history: inout History, at now: Int64)
        -> Int64?
    {
        history.askedSince = requests.contains(where: \.isReady) ? history.askedSince ?? now : nil
        guard let since = history.askedSince else { return nil }
        if requests.contains(where: { $0.reason == .claim }) { return max(now, history.restedAt) }
        let isUrgent = requests.contains { $0.isReady && $0.reason >= .logGap }
        var start = since + (isUrgent ? urgentGathering : gathering.longest)
        if requests.allSatisfy(\.isReady), let settled = requests.map(\.settlesIn).max() {
            start = min(start, now + min(max(settled, -gathering.longest), gathering.longest) + gathering.usual)
        }
        let recent = history.ends.filter { now - $0 < Self.memory }
        if let latest = recent.last, !isUrgent {
            start = max(start, latest + (500 << recent.count))
        }
        return max(start, history.pausedUntil)
    }
}
