import BINCapture
import BINMember
package import BINReplica
package import BINSources
public import BINStore
import Metrics
public import OpenSIPSBIN
package import Scheduling

/// Keeps a database equal to the contacts, calls and counters of a cluster, and knows whether it is.
///
/// After a gap, it reads all records again and writes the difference. It retries what the store could not write.
public final class ClusterMirror: Sendable {
    package typealias Kind = ClusterRecord.Kind

    private struct State {
        /// The follower's number of gaps when the store last had all its records of a kind.
        var written: [Kind: Int] = [:]
        /// The number of gaps before the latest difference. The next one after a further gap comes from a sync.
        var compared: [Kind: Int] = [:]
        /// The start of the running call of the store.
        var busySince: TimePoint?
        var isRunning = false
        var isRewriting = false
        var maintained: TimePoint?
        var keptCheck = TimePoint.now
        var losses = ContactLosses()
        var warnings: Set<String> = []
        var storeProblem: String?
        /// The records of earlier runs, until the first list is read. They have fields that lists lack.
        var stored: [Kind: [ClusterRecord]] = [:]
        /// The latest note for the readers of the store.
        var note: (time: TimePoint, isCurrent: Bool)?
    }

    /// The longest call of a store that still counts as prompt.
    private static let longestCall = Duration.seconds(2)
    private static let maintenancePause = Duration.seconds(1)
    private static let batchLimit = 25_000

    private let follower: LiveFollower
    /// Nil for a cluster behind agents, which cannot be mirrored.
    private let source: (any ClusterSource)?
    private let store: any MirrorStore
    private let replaces: Bool
    private let restoration: Restoration?
    private let say: @Sendable (MirrorNotice) -> Void
    private let readers: [(kind: Kind, number: Int)]
    /// Learn when ``problem`` may have changed, at least once a second while the store answers.
    package let subscribers = Subscribers()
    private let writer = BatchWriter(batchLimit: batchLimit)
    private let pending = PendingRecords()
    private let state = SharedValue(State())

    /// Creates a mirror to an `SQLiteStore`, a `RedisStore`, or a `RecordSink` of your own.
    /// - Parameter replaces: whether the first sync deletes the stored records that the cluster lacks in any case.
    ///   Otherwise, if it lacks more than half of the contacts, all are kept, because the servers have probably lost them.
    public convenience init(of cluster: Cluster, to store: any RecordSink, replaces: Bool = false) {
        self.init(
            cluster.copy?.follower ?? LiveFollower(Cluster.Options().follower), of: cluster.copy?.source,
            to: store as? any MirrorStore ?? PlainStore(store), replaces: replaces
        )
    }

    /// - Parameter restoration: gives the cluster the stored records that the first sync lacks.
    package init(
        _ follower: LiveFollower, of source: (any ClusterSource)?, to store: any MirrorStore, replaces: Bool = false,
        restoration: Restoration? = nil, say: @escaping @Sendable (MirrorNotice) -> Void = { _ in }
    ) {
        (self.follower, self.source, self.store) = (follower, source, store)
        (self.replaces, self.restoration, self.say) = (replaces, restoration, say)
        readers = follower.act { follower in
            // A full queue costs a comparison of all records, so it holds a burst of some seconds.
            follower.queueLimit = max(follower.queueLimit, 256 << 20)
            // Changes are written also while no server can give a sync.
            return Kind.allCases.map { ($0, follower.addReader(of: [$0], silence: .zero)) }
        }
    }

    deinit {
        for reader in readers { follower.wake(nil, for: reader.number) }
        follower.act { for reader in readers { $0.removeReader(reader.number) } }
    }

    package var status: MirrorStatus {
        var status = writer.status
        status.waiting += pending.count
        return status
    }

    /// The number of contacts that the servers seem to have lost lately.
    package var lostContacts: Int { status.kept[.contacts] ?? state.act { $0.losses.count(at: .now) } }

    /// Why the store may differ from the servers, as a sentence; nil if it is current.
    public var problem: String? {
        problem(remedyForLoss: "start again with 'replaces' to delete the others")?.sentence
    }

    /// - Returns: `isFailure` is false if the mirror only waits for the cluster, or has work left.
    package func problem(remedyForLoss: String) -> (sentence: String, isFailure: Bool)? {
        guard state.act({ $0.isRunning }), !follower.isEnded else { return ("the mirror does not run", true) }
        let (status, state) = (status, state.act { ($0.written, $0.busySince, $0.isRewriting, $0.storeProblem) })
        if let failure = status.failure { return ("cannot write to the store: \(failure)", true) }
        let (gap, counts) = follower.act { ($0.gap(in: Kind.allCases), Kind.allCases.map($0.gapCount)) }
        if let gap { return (gap.reason, false) }
        if let count = status.kept[.contacts] {
            return ("the cluster has less than half of the \(count) stored contacts; \(remedyForLoss)", true)
        }
        if let (kind, _) = zip(Kind.allCases, counts).first(where: { state.0[$0] != $1 }) {
            return ("the \(kind)s of the latest sync are not written yet", false)
        }
        if let problem = state.3 { return (problem, true) }
        if state.2 { return ("the store may have lost records, which are being written again", false) }
        return state.1.map { .now - $0 > Self.longestCall } == true ? ("the store does not answer in time", true) : nil
    }

    /// Writes changes until the task is cancelled or the cluster is left, then tries once more to write the remaining ones.
    /// - Throws: the reason why the store cannot be used at the start, such as that another mirror writes the file.
    public func run() async throws(StoreFailure) {
        guard let source else {
            throw StoreFailure(
                "a mirror needs Cluster.join or Cluster.observe; an agent keeps one with its key 'mirror'")
        }
        try await withBlockingThread { () async throws(StoreFailure) in
            try await store.claim(cluster: source.clusters.first ?? 1)
            state.act { $0.isRunning = true }
            if await writer.insist(on: store.beginResync) != nil {
                if source.isLive { await recall() }
                await copyUntilEnd()
            }
            state.act { ($0.isRunning, $0.note) = (false, nil) }
            await tellReaders()
            await store.release()
        }
    }

    private func copyUntilEnd() async {
        let changes = Alarm()
        for reader in readers { follower.wake(changes, for: reader.number) }
        while case let due = TimePoint.now + Self.maintenancePause, (try? await changes.wait(until: due)) != nil,
            !follower.isEnded
        {
            let hasChanges = TimePoint.now < due
            await copy()
            subscribers.ring()
            // A steady stream of changes is written in batches.
            if hasChanges { try? await Task.wait(for: .milliseconds(20)) }
        }
        await copy()
    }

    private func recall() async {
        let now = CaptureTime.now.secondsSinceEpoch
        guard source?.member == nil else {
            // A sync lacks only sockets, so the mirror starts without them if the store cannot be read.
            let found = try? await store.recoverable(.contacts, at: now)
            return state.act { $0.stored[.contact] = found?.records }
        }
        for kind in RecordKind.allCases {
            let found = await writer.insist { () throws(StoreFailure) in try await store.recoverable(kind, at: now) }
            state.act { $0.stored[kind.followed] = found?.records }
        }
    }

    /// Brings the store up to the present state of the follower.
    private func copy() async {
        await restoreIfDue()
        await maintain()
        var complete: [(kind: Kind, gaps: Int)] = []
        for (kind, reader) in readers where restoration?.isPending(kind) != true {
            let stored = state.act { $0.stored[kind] }
            let (batches, hasRead, isCurrent, gaps) = follower.act { follower in
                if let stored, follower.hasRead(kind) { follower.complete(kind, by: stored) }
                return (
                    follower.takeAll(for: reader), follower.hasRead(kind), follower.gap(in: [kind]) == nil,
                    follower.gapCount(of: kind)
                )
            }
            if hasRead { state.act { $0.stored[kind] = nil } }
            for batch in batches {
                switch batch {
                case .changes(let changes, _): pending.append(changes.compactMap(RecordChange.init))
                case .difference(let difference): await write(difference, of: kind, afterGaps: gaps)
                }
            }
            if isCurrent { complete.append((kind, gaps)) }
        }
        await flush(repairs: false)
        for (kind, gaps) in complete where !Task.isCancelled { await settle(kind, afterGaps: gaps) }
        await tellReaders()
    }

    private func restoreIfDue() async {
        guard let restoration else { return }
        for kind in RecordKind.allCases where restoration.isPending(kind.followed) {
            guard follower.act({ $0.gap(in: [kind.followed]) == nil }) else { continue }
            let now = follower.act { $0.replica.time.seconds }
            guard
                let stored = await writer.insist(on: { () throws(StoreFailure) in
                    try await store.recoverable(kind, at: now)
                })
            else { return }
            for line in await restoration.restore(kind.followed, from: stored) { say(.remark(line)) }
        }
        for line in RecordKind.allCases.flatMap({ restoration.takeResult(of: $0.followed) }) { say(.remark(line)) }
    }

    private func write(_ difference: ReplicaDifference, of kind: Kind, afterGaps gaps: Int) async {
        await flush(repairs: false)
        let isOfSync = state.act { state in
            state.written[kind] = nil
            return state.compared.updateValue(gaps, forKey: kind) != gaps
        }
        if kind == .dialog { await adaptTables() }
        var (difference, removed, added) = (difference, 0, 0)
        while let changes = difference.next(), !Task.isCancelled {
            removed += changes.count { $0.name == .removed }
            added += changes.count { $0.name == .added }
            pending.append(changes.compactMap(RecordChange.init))
            guard pending.count >= Self.batchLimit else { continue }
            await flush(repairs: isOfSync)
            await maintain()
        }
        await flush(repairs: isOfSync)
        guard isOfSync, let kind = RecordKind(kind) else { return }
        await noteSweep(of: removed, kind, survivors: follower.act { $0.replica.count(of: kind) } - added)
    }

    /// Notes that the store has all records of a kind. After the first sync, it sweeps those of earlier runs.
    private func settle(_ kind: Kind, afterGaps gaps: Int) async {
        if state.act({ $0.written[kind] != gaps }) {
            // Another mirror may have taken over the share of this one during the gap.
            if kind.subject != nil { await maintain(atOnce: true) }
            if let kind = RecordKind(kind), !status.synced.contains(kind) { await endFirstSync(of: kind) }
            state.act { $0.written[kind] = gaps }
        } else if kind == .contact, status.kept[.contacts] != nil, state.act({ .now - $0.keptCheck > .seconds(10) }) {
            await endFirstSync(of: .contacts)
        }
    }

    private func endFirstSync(of kind: RecordKind) async {
        guard follower.act({ !$0.unshared.contains(kind.followed) }) else { return }
        let replica = follower.act { $0.replica }
        let result = await writer.insist { () throws(StoreFailure) -> (kept: Int?, swept: Int) in
            let kept = replaces ? nil : try await store.outnumbering(kind, of: replica)
            // Calls are set aside all the same: they are too short for their number to prove a loss.
            if kind == .contacts, let kept { return (kept, 0) }
            let valid = try await store.count(of: kind, at: replica.time.seconds)
            _ = try await store.endResync(of: kind, replica)
            if replaces { try await store.discardSwept(kind, at: .max, oldestCall: 0) }
            return (kept, replaces ? 0 : try await max(0, valid - store.count(of: kind, at: replica.time.seconds)))
        }
        guard let result else { return }
        state.act { $0.keptCheck = .now }
        await noteSweep(of: result.swept, kind, survivors: replica.count(of: kind))
        writer.update { status in
            status.kept[kind] = result.kept
            status.synced.insert(kind)
        }
    }

    private func noteSweep(of count: Int, _ kind: RecordKind, survivors: Int) async {
        guard count > 0 else { return }
        let (now, oldest) = follower.act {
            ($0.replica.time.seconds, kind == .dialogs ? $0.replica.dialogs.oldestStart : 0)
        }
        await writer.insist { () throws(StoreFailure) in try await store.discardSwept(kind, at: now, oldestCall: oldest)
        }
        Counter(label: "bin_mirror_records_swept", dimensions: [("kind", kind.rawValue)]).increment(by: count)
        if kind == .contacts { state.act { $0.losses.note(swept: count, survivors: survivors, at: .now) } }
        say(.swept(count, kind))
    }

    // MARK: The store

    /// Runs the maintenance of the store about once a second, and writes the records that it may have lost.
    ///
    /// A mirror that may be stale skips it. It then loses its share of a Redis store, and overwrites nothing.
    private func maintain(atOnce: Bool = false) async {
        await tellReaders(onlyOfProblems: true)
        let isCurrent = follower.act { $0.gap(in: [$0.unshared.contains(.contact) ? .dialog : .contact]) == nil }
        let mayLackRecords = await store.mayLackRecords
        if mayLackRecords { state.act { $0.isRewriting = true } }
        guard isCurrent, restoration?.isPending(.contact) != true, !Task.isCancelled,
            atOnce || mayLackRecords || state.act({ $0.maintained.map { .now - $0 >= Self.maintenancePause } ?? true })
        else { return }
        await flush(repairs: false)
        // One attempt, because the follower may be stale by the time of another one.
        do throws(StoreFailure) {
            let records = try await timed { [follower] () throws(StoreFailure) in
                try await store.maintain { follower.act { $0.replica } }
            }
            let storeProblem = await store.problem
            state.act { state in
                state.storeProblem = storeProblem
                if records.contains(where: \.isContactOrDialog) { state.isRewriting = true }
            }
            writer.update { $0.failure = nil }
            await tellReaders(onlyOfProblems: true)
            pending.append(records.map(\.renumbered))
            await flush(repairs: true)
            state.act { ($0.isRewriting, $0.maintained) = (false, .now) }
        } catch {
            writer.note(error)
            try? await Task.wait(for: .milliseconds(500))
            return
        }
        await adaptTables()
        for warning in await store.warnings where state.act({ $0.warnings.insert(warning).inserted }) {
            say(.remark(warning))
        }
    }

    /// Leaves a note in the store when it becomes stale or current, and repeats it.
    ///
    /// Readers call a store without a recent note stale. So a note that cannot be written needs no second attempt.
    private func tellReaders(onlyOfProblems: Bool = false) async {
        let problem = problem(remedyForLoss: "its mirror must restore or replace them")?.sentence
        guard status.failure == nil, problem != nil || !onlyOfProblems else { return }
        if let note = state.act({ $0.note }), note.isCurrent == (problem == nil),
            .now - note.time < StoreCurrency.noteInterval
        {
            return
        }
        try? await timed { () throws(StoreFailure) in try await store.report(problem: problem) }
        state.act { $0.note = (.now, problem == nil) }
    }

    private func adaptTables() async {
        let ids = source?.servers ?? []
        let (releases, buckets) = follower.act { (ids.map($0.releases.possible), $0.dialogBuckets) }
        await writer.insist { () throws(StoreFailure) in try await store.adapt(to: releases, dialogBuckets: buckets) }
    }

    private func flush(repairs: Bool) async {
        await writer.write(pending) { changes throws(StoreFailure) in
            try await timed { () throws(StoreFailure) in
                if repairs { try await store.repair(changes) } else { try await store.write(changes) }
            }
            if await store.mayLackRecords { state.act { $0.isRewriting = true } }
        }
    }

    private func timed<Result>(_ call: () async throws(StoreFailure) -> Result) async throws(StoreFailure) -> Result {
        state.act { $0.busySince = .now }
        defer { state.act { $0.busySince = nil } }
        return try await call()
    }
}

/// Something that the operator of a mirror must know.
package enum MirrorNotice: Hashable, Sendable {
    /// A sync lacked stored records that have not expired.
    case swept(Int, RecordKind)
    case remark(String)
}
