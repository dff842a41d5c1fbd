import AgentProtocol
import BINAnalysis
import BINCapture
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINServices
import BINSources
import BINWire
import OpenSIPSBIN
import Scheduling

/// The agent's one copy of the records of its server. Page, digests, programs and mirror read it.
///
/// It takes the release and the matching mode from the server. The ``SnapshotTaker`` decides when it is read again.
final class ServerReplica: SourceObserver, LiveRecords {
    typealias Kind = ClusterRecord.Kind

    /// The times and results of the snapshots of one kind.
    private struct Snapshots {
        /// The start of the latest complete one.
        var completeAt: TimePoint?
        /// The end of the latest attempt, and why it has failed.
        var attempt: (end: TimePoint, failure: ClusterGap?)?
        var staleSince: TimePoint?
        /// Whether another one must confirm a difference.
        var needsCheck = false
    }

    private struct State {
        var snapshots: [Kind: Snapshots] = [:]
        var release: Release?
        var keepsTwins: Bool?
        var shortfall = ContactShortfall()
        /// The latest ticks at which the source was behind, and the server had not synced.
        var behindAt: TimePoint?
        var unsyncedAt: TimePoint?
        var version = 0
    }

    let node: Int32
    let follower: LiveFollower
    let progress = ReadingProgress()
    /// Learn of each tick at which a snapshot may be needed.
    let needs = Subscribers()
    private let source: ServerSource
    private let past: ConsolePast
    private let hasMirror: Bool
    private let statedMatchingMode: Int32?
    private let state = SharedValue(State())
    private let start = TimePoint.now

    /// Becomes an observer of a source that does not run yet.
    /// - Parameter matchingMode: that of the server if the operator has stated it.
    init(of node: Int32, in source: ServerSource, _ past: ConsolePast, matchingMode: Int32?, hasMirror: Bool) {
        var rules = ReplicaConfiguration(release: .newest, seed: .random(in: 0 ... .max))
        rules.keepsHashes = true
        rules.keepsDialogTwins = true
        let follower = LiveFollower(Follower(rules))
        self.follower = follower
        self.node = node
        self.source = source
        self.past = past
        self.hasMirror = hasMirror
        statedMatchingMode = matchingMode
        follower.act { $0.follow(Kind.allCases) }
        follower.serve(from: source)
        past.history.act { $0.follow(node: node) { follower.act { $0.replica } } }
        source.add(self)
    }

    // MARK: Reading the copy

    var latest: ClusterData {
        let replica = follower.act { $0.replica }
        let hasRecords = state.act { $0.snapshots.values.contains { $0.attempt != nil } }
        let records = ClusterData.Node(id: node, name: "\(node)", contacts: replica.contacts, dialogs: replica.dialogs)
        return ClusterData(hasRecords ? [records] : [], counters: [replica], at: .now)
    }

    var staleness: String? { follower.act { $0.gap(in: LiveCopies.kinds) }?.reason }

    /// Returns why the records of a kind may be wrong; nil if they are current.
    func gap(in kind: Kind) -> ClusterGap? {
        let (gap, isDue) = follower.act { ($0.gap(in: [kind]), $0.canRead(kind)) }
        guard let gap, isDue, state.act({ $0.snapshots[kind]?.attempt?.failure == nil }) else { return gap }
        return ClusterGap("it waits for a new reading after a gap (\(gap.reason))", node: gap.node)
    }

    /// The snapshots that have failed, as phrases after "not checked".
    var blindSpots: [String] {
        let failures = state.act { $0.snapshots.compactMapValues { $0.attempt?.failure } }
        return failures.filter { $1.node != nil }.map { "the \($0)s one by one: \($1.reason)" }.sorted()
    }

    /// The time since which all kinds have been read anew (AG-20).
    var readAt: TimePoint {
        state.act { state in LiveCopies.kinds.map { state.snapshots[$0]?.completeAt ?? start }.min() } ?? start
    }

    /// A number that changes whenever contacts or calls may have changed, other than by expiring.
    var version: Int { state.act { $0.version } }

    /// Whether the source gets more than it can process. A snapshot would then only add to that, and to the work of the server.
    var isBehind: Bool { state.act { $0.behindAt }.map { .now - $0 < .seconds(1) } ?? false }

    /// Lets the records be read again soon. They stay current meanwhile.
    func requestCheck() {
        state.act { for kind in LiveCopies.kinds { $0.snapshots[kind, default: Snapshots()].needsCheck = true } }
    }

    // MARK: Observing

    var interests: Interests { [.traffic, .changes, .gaps, .health] }

    func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        // The history counts the packets of other modules, too. Changes arrive once through `change`.
        guard let packet = try? OpenedPacket(bytes, header), !packet.belongsToCluster,
            Kind(capability: packet.capability) == nil
        else { return }
        past.record(bytes, header, from: origin.source.address)
    }

    func change(_ bytes: RawSpan, _ header: PacketHeader, of kind: Kind?, by _: Int32, at address: IPAddress) {
        if kind?.subject != nil { state.act { $0.version &+= 1 } }
        past.record(bytes, header, from: address)
    }

    /// Applies the latest change of a contact, which the agent has written to its server.
    /// - Parameter isNews: false if the write only repeats a change that the history has.
    func apply(written packet: [UInt8], by origin: Int32, at address: IPAddress, isNews: Bool) {
        guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { return }
        // A translated packet says nothing about the release of its origin.
        let layout = ReplicationLayouts.contact(ofVersion: Int32(header.version))
        let release = ReplicationLayouts.release(withFlagBits: layout?.hasFlagNames == false)
        follower.act { $0.receive(packet.span.bytes, header, of: .contact, from: origin, in: release) }
        state.act { $0.version &+= 1 }
        if isNews { past.record(packet.span.bytes, header, from: address) }
    }

    func note(_ event: SourceEvent) {
        switch event {
        case .tick: tick()
        case .behind: state.act { $0.behindAt = .now }
        case .unsynced: state.act { $0.unsyncedAt = .now }
        case .server(let server, let contacts):
            adoptRules { $0.release = server.release }
            if let contacts { compare(with: contacts) }
        case .examined(_, let examination): adoptRules { $0.keepsTwins = ServerTraits(examination).keepsTwins }
        // The next run of the server may have another configuration.
        case .silent(_, let error) where error.isDown: adoptRules { $0.keepsTwins = nil }
        default: break
        }
    }

    private func adoptRules(_ change: (inout State) -> Void) {
        let (release, keepsTwins) = state.act { state in
            change(&state)
            return (state.release, statedMatchingMode.map { $0 == 1 } ?? state.keepsTwins)
        }
        follower.act { follower in
            follower.releases.note(named: release, by: node)
            follower.adoptRules(of: release, matching: keepsTwins.map { $0 ? .uriAndCallID : .uri })
        }
    }

    /// Checks the copy by the server's own count. The traffic also has contacts that the server drops.
    private func compare(with count: Int) {
        let copy = follower.act { $0.gap(in: [.contact]) == nil ? $0.replica.contacts : nil }
        let gap = state.act {
            $0.shortfall.check(copy, against: count, of: node, at: CaptureTime.now.secondsSinceEpoch)
        }
        if let gap { follower.act { $0.note(gap, in: [.contact]) } }
    }

    private func tick() {
        follower.tick()
        // No sync has counters, or a kind that the server does not share.
        for kind in follower.act({ $0.due }) where kind.subject == nil || donor(of: kind) == nil {
            follower.readNothing(of: kind)
            if kind.subject != nil { noteEnd(of: kind, begunAt: .now, failure: nil) }
        }
        let stale = follower.act { follower in LiveCopies.kinds.filter { !follower.hasRead($0) } }
        state.act { state in
            for kind in LiveCopies.kinds {
                let since = state.snapshots[kind]?.staleSince ?? .now
                state.snapshots[kind, default: Snapshots()].staleSince = stale.contains(kind) ? since : nil
            }
        }
        if !requests.isEmpty { needs.ring() }
    }

    // MARK: Snapshots

    /// Returns the server if it can give the records of a kind at present.
    func donor(of kind: Kind) -> SourceNode? { source.donors(of: kind).first }

    /// The snapshots that the copy needs.
    var requests: [SyncScheduler.Request] {
        LiveCopies.kinds.compactMap { kind in
            let known = state.act { $0.snapshots[kind] } ?? Snapshots()
            guard let reason = reason(toRead: kind, known), let donor = donor(of: kind) else { return nil }
            prepare(for: kind)
            let isReady = follower.act { $0.canRead(kind) } || needsProvisionalRecords(of: kind, from: donor)
            // Other readers wait for this one only while its gap may be about to end.
            guard isReady || .now - (known.staleSince ?? .now) < .seconds(5) else { return nil }
            return SyncScheduler.Request(kind.healed, reason, isReady: isReady)
        }
    }

    private func reason(toRead kind: Kind, _ known: Snapshots) -> SyncReason? {
        let (hasRead, hasDoubts, count) = follower.act {
            ($0.hasRead(kind), $0.hasDoubtedRecords, $0.replica.contacts.count)
        }
        guard hasRead, let completeAt = known.completeAt else { return known.attempt == nil ? .start : .staleReplica }
        if known.needsCheck { return .difference }
        if kind == .contact, hasDoubts { return .conflict }
        return .now - completeAt > SyncScheduler.routinePause(contacts: count) ? .routine : nil
    }

    /// Lets the copy keep the latest changes, without which it could not use a snapshot.
    func prepare(for kind: Kind) { follower.act { $0.check(kind) } }

    /// Returns whether to read records during a gap that lasts, so that the page has recent ones.
    ///
    /// Mirror and programs keep their last proved records instead, because the server may have lost its own.
    private func needsProvisionalRecords(of kind: Kind, from donor: SourceNode) -> Bool {
        let (known, unsyncedAt) = state.act { ($0.snapshots[kind], $0.unsyncedAt) }
        guard let since = known?.staleSince else { return false }
        guard let attempt = known?.attempt else { return .now - since > .seconds(donor.isListed ? 1 : 10) }
        let (hasReaders, count) = follower.act { ($0.hasReaders(of: kind), $0.replica.contacts.count) }
        let isSynced = unsyncedAt.map { .now - $0 > .seconds(1) } ?? true
        guard !hasReaders || !hasMirror && donor.isListed && isSynced else { return false }
        // Servers log each sync.
        let pause = donor.isListed ? .seconds(10) : SyncScheduler.routinePause(contacts: count) / 10
        return .now - max(attempt.end, since) > pause
    }

    /// Replaces the records of a kind by a snapshot. Returns nil, and does not ask the server, if the copy cannot use one now.
    /// - Parameter share: also gets the packets of a sync.
    func read(_ kind: Kind, from donor: SourceNode, share: SyncReceiver?) async -> SyncScheduler.Outcome? {
        let isDue = follower.act { $0.canRead(kind) }
        guard isDue || needsProvisionalRecords(of: kind, from: donor) else { return nil }
        if (try? await source.longList(of: kind, on: [donor], settles: true)) != nil {
            let remedy = "; an agent with a working loopback node needs no list, see 'agent check'"
            let refusal = ClusterGap(ManagementClient.longListReason + remedy)
            follower.act { $0.note(refusal, in: [kind]) }
            noteEnd(of: kind, begunAt: nil, failure: refusal)
            return .failedList
        }
        let begin = TimePoint.now
        state.act { $0.snapshots[kind]?.needsCheck = false }
        follower.act { follower in
            follower.unshared.remove(kind)
            follower.beginReading(kind, isProvisional: !follower.canRead(kind))
        }
        let failure = await follower.read(kind, from: donor, of: source, share: share)
        noteEnd(of: kind, begunAt: follower.act { $0.hasRead(kind) } ? begin : nil, failure: failure)
        past.history.act { $0.noteSnapshot(at: .now) }
        if donor.isListed { return failure == nil ? .listed : .failedList }
        return failure == nil ? .synced : .failedSync
    }

    /// - Parameter begin: nil unless the snapshot has made the copy current.
    private func noteEnd(of kind: Kind, begunAt begin: TimePoint?, failure: ClusterGap?) {
        state.act { state in
            state.version &+= 1
            state.snapshots[kind, default: Snapshots()].attempt = (.now, failure)
            if let begin { state.snapshots[kind]?.completeAt = begin }
        }
    }
}

extension ClusterRecord.Kind {
    /// The same kind in a ledger, for contacts and dialogs.
    var healed: RecordVersion.Kind { self == .contact ? .contact : .dialog }

    /// Returns nil for gateways and the cache, which a replica does not keep.
    init?(_ kind: RecordVersion.Kind) {
        guard kind == .contact || kind == .dialog else { return nil }
        self = kind == .contact ? .contact : .dialog
    }
}
