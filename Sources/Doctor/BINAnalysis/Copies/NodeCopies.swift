package import BINCapture
package import BINMessages
import BINReplica
package import BINWire

/// The data of all nodes of a live cluster: what each node sent in its latest sync, with all changes since.
package struct NodeCopies: CollectingSink, Sendable {
    private struct Source: Hashable {
        var node: Int32
        var subject: ReplicaChunks.Subject
    }

    private struct Sync {
        var replica: Replica
        /// The time of the latest packet.
        var latest: CaptureTime
        var loss: ReplicaChange.Reason?
    }

    var problems = CaptureProblems()
    private(set) var nodes: CaptureNodes
    private var replicas: [Source: Replica] = [:]
    private var losses: [Source: ReplicaChange.Reason] = [:]
    /// The syncs that have not ended.
    private var incoming: [Source: Sync] = [:]
    /// The counters of all nodes.
    private var counters: Replica
    private var ignored = ReplicaChanges()
    private var cleanedMinute: UInt64 = 0
    private let isWatched: Bool
    var recordsChanges: Bool {
        get { nodes.listsFields }
        set { nodes.listsFields = newValue }
    }
    var changes: [MemberHistory.Change] = []
    /// Whether packets change the records. Otherwise they only show the nodes and the changes.
    var keepsRecords = true

    private static let nodeLimit = 64
    private static let changeLimit = 4096

    /// - Parameter isWatched: whether the copies are read again and again.
    package init(release: Release?, isWatched: Bool = false) {
        (nodes, self.isWatched) = (CaptureNodes(release: release), isWatched)
        counters = Replica(.exact(release ?? .newest))
        counters.pipes.followsLimits = true
    }

    /// The memory of all data, in bytes.
    var size: Int { Self.size(of: replicas.values) + Self.size(of: incoming.values.map(\.replica)) }

    /// The memory that remains after the running syncs have replaced their copies, in bytes.
    var lastingSize: Int { max(Self.size(of: replicas.values), Self.size(of: incoming.values.map(\.replica))) }

    private static func size(of replicas: some Sequence<Replica>) -> Int {
        replicas.reduce(0) { $0 + $1.contacts.reservedBytes + $1.dialogs.bytes }
    }

    /// Returns copies that begin with the records of one node.
    func holding(_ replica: Replica, of node: Int32) -> NodeCopies {
        var copies = self
        copies.keepsRecords = true
        copies.changes = []
        func part(_ kinds: ClusterRecord.Kind...) -> Replica {
            var part = Replica(replica.configuration)
            for kind in kinds { part.adopt(kind, of: replica) }
            return part
        }
        copies.replicas[Source(node: node, subject: .contacts)] = part(.contact)
        copies.replicas[Source(node: node, subject: .dialogs)] = part(.dialog)
        copies.counters = part(.profile, .pipe)
        return copies
    }

    /// Applies a packet of a sync, or a change.
    package mutating func take(_ bytes: RawSpan, _ header: PacketHeader, from address: IPAddress, at time: CaptureTime)
    {
        let source = IPEndpoint(address, port: 0)
        receive(bytes, header, from: PacketOrigin(time: time, transport: .tcp, source: source, destination: source))
    }

    /// Applies a change only to the present copies. Take it again after the running syncs, which may be older.
    package mutating func anticipate(
        _ bytes: RawSpan, _ header: PacketHeader, from address: IPAddress, at time: CaptureTime
    ) {
        guard !replicas.isEmpty else { return }
        let (syncs, known) = (exchange(&incoming, with: [:]), changes.count)
        take(bytes, header, from: address, at: time)
        incoming = syncs
        changes.removeLast(changes.count - known)
    }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        nodes.receive(bytes, header, from: origin)
        // A sync packet with an unreadable chunk is applied, so that its loss is known.
        guard let kind = nodes.description.candidate?.kind, kind == .syncPacket || !nodes.description.hasFailure,
            case .node(_, let sender) = nodes.description.sender
        else { return }
        guard keepsRecords else {
            if kind.recordKind?.subject != nil { note(kind, sender, bytes, origin.time) }
            return
        }
        let release = nodes.interpreter.forcedRelease ?? nodes.description.releases.newest ?? .newest
        let now = ReplicaTime(origin.time)
        defer { ignored.removeAll() }
        switch kind {
        case .syncPacket, .syncEnd:
            guard let subject = NodeCopies.subject(of: bytes, header, isEnd: kind == .syncEnd, release) else { return }
            let source = Source(node: sender, subject: subject)
            if let latest = incoming[source]?.latest, origin.time > latest.adding(seconds: MemberHistory.syncTimeout) {
                incoming[source] = nil
            }
            if kind == .syncEnd {
                endSync(of: subject, from: sender, release)
            } else if incoming[source] != nil || incoming.count < NodeCopies.nodeLimit {
                if incoming[source] == nil { incoming[source] = Sync(replica: empty(release), latest: origin.time) }
                incoming[source]?.latest = origin.time
                incoming[source]?.replica.apply(bytes, header, from: sender, release: release, at: now, into: &ignored)
                if let loss = ignored.loss { incoming[source]?.loss = loss }
            }
        case _ where kind.recordKind?.subject != nil:
            applyToAll(kind.recordKind == .contact ? .contacts : .dialogs, bytes, header, sender, release, now)
            note(kind, sender, bytes, origin.time)
        default: counters.apply(bytes, header, from: sender, release: release, at: now, into: &ignored)
        }
        // Like a server, removes expired records at intervals.
        if now.seconds / 60 > cleanedMinute {
            cleanedMinute = now.seconds / 60
            for source in Array(replicas.keys) { replicas[source]?.advance(to: now, into: &ignored) }
            counters.advance(to: now, into: &ignored)
        }
    }

    private func empty(_ release: Release) -> Replica {
        var rules = ReplicaConfiguration.exact(release)
        (rules.keepsHashes, rules.restoresContacts) = (isWatched, true)
        return Replica(rules)
    }

    private static func subject(
        of bytes: RawSpan, _ header: PacketHeader, isEnd: Bool, _ release: Release
    ) -> ReplicaChunks.Subject? {
        guard let packet = try? OpenedPacket(bytes, header),
            let layout = ClustererLayout.allCases.first(where: { $0.releases.contains(release) })
        else { return nil }
        let name =
            isEnd
            ? try? SyncEnd(decoding: packet, in: layout).capability
            : try? SyncPacket(decoding: packet, in: layout).capability
        return name?.string(in: bytes).flatMap(ReplicaChunks.Subject.init)
    }

    /// Replaces the records of a node by those of its sync.
    private mutating func endSync(of subject: ReplicaChunks.Subject, from node: Int32, _ release: Release) {
        let source = Source(node: node, subject: subject)
        let sync = incoming.removeValue(forKey: source)
        guard replicas[source] != nil || replicas.count < 2 * NodeCopies.nodeLimit else { return }
        (replicas[source], losses[source]) = (sync?.replica ?? empty(release), sync?.loss)
    }

    /// Removes the data of stopped nodes, and of senders that do not belong to the cluster.
    mutating func removeNodes(except running: Set<Int32>) {
        for source in Array(replicas.keys) where !running.contains(source.node) {
            (replicas[source], losses[source]) = (nil, nil)
        }
        for source in Array(incoming.keys) where !running.contains(source.node) { incoming[source] = nil }
    }

    /// Applies a packet to the data of all nodes. Its sender sends it to every node, so it counts as received there.
    private mutating func applyToAll(
        _ subject: ReplicaChunks.Subject, _ bytes: RawSpan, _ header: PacketHeader, _ sender: Int32, _ release: Release,
        _ now: ReplicaTime
    ) {
        // Copies the keys, because their collection would share the replicas and cause copies of them.
        for source in Array(replicas.keys) where source.subject == subject {
            replicas[source]?.apply(bytes, header, from: sender, release: release, at: now, into: &ignored)
        }
        for source in Array(incoming.keys) where source.subject == subject {
            incoming[source]?.replica.apply(bytes, header, from: sender, release: release, at: now, into: &ignored)
        }
    }

    private mutating func note(_ kind: MessageKind, _ sender: Int32, _ bytes: RawSpan, _ time: CaptureTime) {
        guard recordsChanges, changes.count < NodeCopies.changeLimit else { return }
        changes.append(
            MemberHistory.Change(
                time: time, node: sender, kind: kind, fields: nodes.description.nodes.filter(\.isField),
                bytes: bytes.array))
    }

    package func data(at time: CaptureTime) -> ClusterData {
        let now = ReplicaTime(time)
        var ignored = ReplicaChanges()
        var counters = counters
        counters.advance(to: now, into: &ignored)
        let ids = Set(replicas.keys.map(\.node)).sorted()
        let empty = Replica(.exact(.newest))
        return ClusterData(
            ids.map { id in
                var node = ClusterData.Node(
                    id: id, name: "\(id)",
                    contacts: (replicas[Source(node: id, subject: .contacts)] ?? empty).contacts,
                    dialogs: (replicas[Source(node: id, subject: .dialogs)] ?? empty).dialogs)
                for (source, loss) in losses where source.node == id { node.losses[source.subject] = loss }
                return node
            }, counters: [counters], at: time)
    }
}
