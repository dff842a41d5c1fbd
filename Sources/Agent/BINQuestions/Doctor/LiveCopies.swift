package import BINAnalysis
package import BINCapture
import BINManagement
import BINMember
import BINMessages
package import BINReplica
package import BINSources
import BINTransport
package import BINWire
import Scheduling

/// Keeps the records of each node of a live cluster: its latest sync, with all changes since.
package final class LiveCopies: SourceObserver {
    /// A place that keeps the copies between two readings, such as the history of a console.
    package struct Keeper: Sendable {
        let take: @Sendable (RawSpan, PacketHeader, IPAddress) -> Void
        /// Applies a change to the copies that a running reading will replace. ``take`` gets it after that reading.
        let anticipate: @Sendable (RawSpan, PacketHeader, IPAddress) -> Void
        let data: @Sendable () -> ClusterData

        package init(
            take: @escaping @Sendable (RawSpan, PacketHeader, IPAddress) -> Void,
            anticipate: @escaping @Sendable (RawSpan, PacketHeader, IPAddress) -> Void,
            data: @escaping @Sendable () -> ClusterData
        ) { (self.take, self.anticipate, self.data) = (take, anticipate, data) }
    }

    private struct State {
        /// The copies of the running reading, if there is no keeper.
        var copies: NodeCopies?
        /// The changes that wait for the new copy; nil if none need to.
        var held: [(bytes: [UInt8], header: PacketHeader, address: IPAddress)]?
        /// The kind of records that servers give at present.
        var heldKind: ClusterRecord.Kind?
        var heldBytes = 0
        var rest = Duration.zero
        /// The server whose traffic is read.
        var local: Int32?
        var shortfall = ContactShortfall()
        var behindAt: TimePoint?

        mutating func take(_ bytes: RawSpan, _ header: PacketHeader, _ address: IPAddress, _ keeper: Keeper?) {
            keeper?.take(bytes, header, address)
            copies?.take(bytes, header, from: address, at: .now)
        }
    }

    private static let heldLimit = 64 << 20
    package static let kinds: [ClusterRecord.Kind] = [.contact, .dialog]

    let keeper: Keeper?
    private let cluster: Int32
    private let release: Release?
    private let isMember: Bool
    private let state = SharedValue(State())
    /// A follower without records. It decides whether the copies are current, and when to read them again.
    private let schedule = LiveFollower(Follower(release: nil, seed: 0))

    init(of cluster: Int32, in source: any ClusterSource, release: Release?, keeper: Keeper?) {
        (self.cluster, self.release, self.keeper, isMember) = (cluster, release, keeper, source.member != nil)
        schedule.act { $0.follow(Self.kinds) }
    }

    /// Why the copies may be stale; nil if they are current.
    package var gap: ClusterGap? { schedule.act { $0.gap(in: Self.kinds) } }

    /// Whether a reading would make the copies current.
    package var isDue: Bool { schedule.act { !$0.due.isEmpty } }

    /// Whether the source gets more than it can process. A reading would then only add to that, and to the work of the server.
    package var isBehind: Bool { state.act { $0.behindAt }.map { .now - $0 < .seconds(1) } ?? false }

    /// The pause that servers need after a reading. Lists may take a twentieth of their time.
    package var rest: Duration { state.act { $0.rest } }

    /// The pause before another reading if a node did not give its records.
    package static let retryPause = Duration.seconds(60)

    // MARK: Observing

    package var interests: Interests { keeper == nil ? [.traffic, .changes] : [.traffic, .changes, .gaps] }

    private var isKeeping: Bool { keeper != nil || state.act { $0.copies != nil } }

    package func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard isKeeping, let packet = try? OpenedPacket(bytes, header), packet.cluster ?? cluster == cluster else {
            return
        }
        // Changes arrive through `change`. The syncs in the traffic of a server are not ours.
        let isChange = ClusterRecord.Kind(capability: packet.capability) != nil
        if packet.belongsToCluster ? isMember : !isChange { take(bytes, header, origin.source.address) }
    }

    package func change(
        _ bytes: RawSpan, _ header: PacketHeader, of kind: ClusterRecord.Kind?, by node: Int32, at address: IPAddress
    ) {
        guard isKeeping, let packet = try? OpenedPacket(bytes, header),
            packet.cluster ?? cluster == cluster,
            let kind, ClusterRecord.Kind(capability: packet.capability) == kind
        else { return }
        state.act { state in
            guard state.held != nil, kind == state.heldKind else { return state.take(bytes, header, address, keeper) }
            keeper?.anticipate(bytes, header, address)
            state.heldBytes += bytes.byteCount
            if state.heldBytes <= Self.heldLimit { state.held?.append((bytes.array, header, address)) }
        }
    }

    package func note(_ event: SourceEvent) {
        // The copy of a server that has not synced is still accurate, so `unsynced` is no gap here.
        switch event {
        case .gap, .unproved: schedule.note(event)
        case .tick:
            schedule.note(event)
            schedule.tick()
        case .behind: state.act { $0.behindAt = .now }
        case .local(let id, _): state.act { $0.local = id }
        case .server(let server, let contacts?): if let id = server.id { compare(contacts, withCopyOf: id) }
        default: break
        }
    }

    /// Checks the copy of the local server by the server's own count. The traffic also has contacts that the server drops.
    private func compare(_ count: Int, withCopyOf id: Int32) {
        guard let keeper, state.act({ $0.local }) == id else { return }
        let isCurrent = schedule.act { $0.gap(in: [.contact]) == nil }
        let copy = isCurrent ? keeper.data().nodes.first { $0.id == id }?.contacts : nil
        let gap = state.act { $0.shortfall.check(copy, against: count, of: id, at: CaptureTime.now.secondsSinceEpoch) }
        if let gap { schedule.act { $0.note(gap, in: [.contact]) } }
    }

    private func take(_ bytes: RawSpan, _ header: PacketHeader, _ address: IPAddress) {
        state.act { $0.take(bytes, header, address, keeper) }
    }

    // MARK: Reading

    /// Reads the records of nodes anew.
    /// - Returns: the copies, and the reason for each node whose copy is not complete.
    func read(
        _ nodes: [ClusterRecord.Kind: [SourceNode]], from source: any ClusterSource
    ) async throws -> (data: ClusterData, failures: [ClusterRecord.Kind: [SourceNode: String]]) {
        state.act { if keeper == nil { $0.copies = NodeCopies(release: release) } }
        defer { state.act { $0.copies = nil } }
        // A reading that is not due cannot make the copies current. A server that has just linked is due in a moment.
        if keeper != nil, !isMember, nodes[.contact]?.contains(where: { !$0.isListed }) == true {
            for _ in 0..<20 where schedule.act({ !$0.hasRead(.contact) && !$0.due.contains(.contact) }) {
                try await Task.wait(for: .milliseconds(100))
            }
        }
        schedule.act { for kind in $0.due { $0.beginReading(kind) } }
        var failures: [ClusterRecord.Kind: [SourceNode: String]] = [:]
        let start = TimePoint.now
        for kind in Self.kinds {
            let nodes = nodes[kind] ?? []
            // A list may be older than the changes that arrive before it.
            if !isMember, !nodes.isEmpty { state.act { ($0.held, $0.heldKind, $0.heldBytes) = ([], kind, 0) } }
            let reasons = try await nodes.reading { await self.read(kind, of: $0, from: source) }
            releaseHeld()
            state.act { $0.heldKind = nil }
            let copies = data.nodes
            for (node, reason) in zip(nodes, reasons) {
                let loss = kind.subject.flatMap { subject in copies.first { $0.id == node.id }?.losses[subject] }
                guard let reason = reason ?? loss.map({ "\(node.phrase): \($0)" }) else { continue }
                failures[kind, default: [:]][node] = reason
            }
            let failure = failures[kind]?.min { $0.key.name < $1.key.name }
            let gap = failure.map { ClusterGap($0.value, node: $0.key.id) }
            schedule.act { $0.endReading(kind, failure: gap) }
            try Task.checkCancellation()
        }
        if !isMember || nodes.values.allSatisfy(\.isEmpty) {
            let (duration, isListed) = (TimePoint.now - start, nodes.values.joined().contains(where: \.isListed))
            let (share, count) = (duration * 20, data.nodes.map { $0.contacts.count + $0.dialogs.count }.max() ?? 0)
            // A short list that took long has waited for something else, such as a pause of this process. A sync
            // occupies only one worker of the server, so its pause is shorter.
            let limit = Duration.seconds(10) + min(.milliseconds(50) * count, isListed ? share : duration)
            // The rest of a failed sync must not count as a part of the next one.
            let afterFailure = isListed ? max(share, Self.retryPause) : .seconds(MemberHistory.syncTimeout + 1)
            state.act { $0.rest = max(min(share, limit), failures.isEmpty ? .zero : afterFailure) }
        } else {
            // Changes from the last moment may still be on their way.
            try await Task.wait(for: Survey.settling)
        }
        return (data, failures)
    }

    private var data: ClusterData {
        keeper?.data() ?? state.act { $0.copies?.data(at: .now) } ?? ClusterData([], at: .now)
    }

    private func read(_ kind: ClusterRecord.Kind, of node: SourceNode, from source: any ClusterSource) async -> String?
    {
        do {
            let done: Void? = try await within(node.isListed ? .seconds(1 << 30) : MemberSource.syncLimit) {
                try await self.sync(kind, of: node, from: source)
            }
            return done == nil ? "\(node.phrase): its sync takes more than a minute" : nil
        } catch {
            return "\(node.phrase): \(error)"
        }
    }

    private func sync(_ kind: ClusterRecord.Kind, of node: SourceNode, from source: any ClusterSource) async throws {
        // The syncs of a member are in its traffic.
        let receive: SyncReceiver = { if !self.isMember { self.take($0, $1, .unspecified) } }
        guard node.isListed || isMember else {
            let clock = SharedValue<(last: TimePoint?, silence: Duration)>((nil, .zero))
            let timed: SyncReceiver = { bytes, header in
                receive(bytes, header)
                // The new copy exists from the first packet on, and takes the changes of contacts in any order.
                if kind == .contact, self.keeper != nil, clock.act({ $0.last == nil }) { self.releaseHeld() }
                clock.act { $0 = (.now, max($0.silence, .now - ($0.last ?? .now))) }
            }
            try await source.sync(kind, from: node, timed)
            // After a longer pause, the copies would treat the remaining packets as a new sync.
            guard clock.act({ max($0.silence, .now - ($0.last ?? .now)) }) < .seconds(MemberHistory.syncTimeout - 0.5)
            else { throw ServerFailure("its sync has paused for too long") }
            return try end(kind, of: node, receive)
        }
        guard node.isListed, let known = keeper?.data().nodes.first(where: { $0.id == node.id })
        else { return try await source.sync(kind, from: node, receive) }
        func complete(_ record: ClusterRecord) -> ClusterRecord {
            switch record {
            case .contact(let contact): .contact(known.contacts.completing(contact))
            case .dialog(let dialog): .dialog(known.dialogs.completing(dialog, of: node.release))
            case .profile, .pipe: record
            }
        }
        try await source.sync(kind, from: node, completing: complete, receive)
    }

    /// Passes the last packet of a sync, which a source keeps to itself. It makes the records replace the copy.
    private func end(_ kind: ClusterRecord.Kind, of node: SourceNode, _ receive: SyncReceiver) throws {
        var packer = try SyncPacker(
            kind.capability, dataVersion: 0, for: Release.known.last { $0 <= node.release ?? .newest } ?? .newest,
            routing: Routing(cluster: node.cluster ?? cluster, source: node.id ?? 1, destination: .max))
        try packer.end { if let header = try? PacketHeader(datagram: $0, framing: .v2_3) { receive($0, header) } }
    }

    private func releaseHeld() {
        let isComplete = state.act { state in
            for change in state.held.take() ?? [] {
                state.take(change.bytes.span.bytes, change.header, change.address, keeper)
            }
            return exchange(&state.heldBytes, with: 0) <= Self.heldLimit
        }
        if !isComplete { schedule.act { $0.note(ClusterGap("too much changed while the state was read")) } }
    }
}
