public import BINCapture
public import BINMessages
import BINReplica
public import BINWire

/// The recent past of a live cluster, as one of its members sees it.
///
/// The memory is limited: the oldest packets are forgotten first.
public struct MemberHistory: Sendable {
    /// A change of a contact or dialog that a node reported.
    public struct Change: Sendable {
        public var time: CaptureTime
        /// The node that reported the change.
        public var node: Int32
        public var kind: MessageKind
        public var fields: [FieldNode]
        /// The bytes of the packet. The texts in ``fields`` are ranges of these bytes.
        public var bytes: [UInt8]
    }

    public private(set) var rates = TrafficRates()
    private var log = PacketLog()
    private var current: MemberData
    private var states = SinkHistory<MemberData>()
    /// The pictures of the cluster, oldest first.
    private var pictures: [ClusterPicture] = []
    /// The segment of the log for which ``keepState()`` was called last.
    private var lastSegment = -1
    /// Whether packets that leave the memory are kept for ``takeForgotten()``.
    public var keepsForgotten = false
    private var forgotten: [PacketLog.Segment] = []
    private let address: IPEndpoint
    private let begin: CaptureTime
    private let memoryLimit: Int

    private static let pictureLimit = 2048
    private static let forgottenLimit = 1024
    /// The silence in seconds after which a member gives up a sync. Later packets belong to another sync.
    package static let syncTimeout = 5.0

    /// - Parameters:
    ///   - address: the address of the member.
    ///   - release: the release of all nodes; nil to detect it.
    ///   - memory: the maximum number of bytes for packets and earlier states.
    public init(at address: IPEndpoint, release: Release? = nil, memory: Int = 1 << 30, since time: CaptureTime) {
        self.address = address
        current = MemberData(release: release)
        begin = time
        memoryLimit = memory
    }

    /// The time from which the state of the cluster is known.
    public var start: CaptureTime { max(begin, log.removed > 0 ? log.segments.first?.start ?? begin : begin) }

    /// The approximate memory of packets and earlier states, in bytes. States share what did not change.
    var memory: Int { log.bytes + states.states.reduce(0) { $0 + $1.sink.size } }

    // MARK: Recording

    /// Records a packet that the member received.
    /// - Parameter source: the address from which it came.
    public mutating func receive(
        _ bytes: RawSpan, _ header: PacketHeader, from source: IPAddress, at time: CaptureTime
    ) {
        let origin = PacketOrigin(
            time: time, transport: .tcp, source: IPEndpoint(source, port: 0), destination: address)
        log.receive(bytes, header, from: origin)
        if lastSegment != log.lastSegment {
            lastSegment = log.lastSegment
            keepState()
        }
        current.receive(bytes, header, from: origin)
        // The syncs of the member are not traffic of the cluster.
        if ![.syncPacket, .syncEnd].contains(current.nodes.description.candidate?.kind) {
            rates.receive(bytes, header, from: origin)
        }
    }

    /// Keeps the current state if the packets since the last one take more than half as much memory.
    private mutating func keepState() {
        let size = current.size
        let packets = log.segments.count - (states.states.last.map { $0.segment - log.removed } ?? 0)
        guard states.states.isEmpty || packets << 20 > size / 2 else { return }
        states.append(current, before: log.lastSegment)
        var memory = memory
        while memory > memoryLimit, let oldest = states.states.first?.sink.size, let next = states.removeFirst() {
            let before = log.bytes
            if keepsForgotten {
                forgotten += log.segments.prefix(max(0, next - log.removed))
                forgotten.removeFirst(max(0, forgotten.count - MemberHistory.forgottenLimit))
            }
            log.removeSegments(before: next)
            memory -= before - log.bytes + oldest
        }
    }

    /// Records the nodes, links and findings.
    public mutating func note(_ picture: ClusterPicture) {
        // Keeps the whole period with a lower resolution.
        if pictures.count == MemberHistory.pictureLimit {
            pictures = stride(from: 0, to: pictures.count, by: 2).map { pictures[$0] }
        }
        pictures.append(picture)
        current.removeNodes(except: Set(picture.nodes.filter(\.isRunning).map(\.id)))
    }

    /// Whether changes of contacts and dialogs are kept for ``takeChanges()``.
    public var recordsChanges: Bool {
        get { current.recordsChanges }
        set { current.recordsChanges = newValue }
    }

    /// Returns the changes since the last call.
    public mutating func takeChanges() -> [Change] {
        defer { current.changes.removeAll() }
        return current.changes
    }

    /// Returns the packets that have left the memory since the last call.
    public mutating func takeForgotten() -> [ForgottenPackets] {
        defer { forgotten.removeAll() }
        return forgotten.map { ForgottenPackets(segment: $0) }
    }

    // MARK: State at a time

    /// Returns the nodes, links and findings at a time; by default the latest ones.
    public func picture(at time: CaptureTime?) -> ClusterPicture {
        let known = time.map { time in pictures.last { $0.time <= time } ?? pictures.first } ?? pictures.last
        return known ?? ClusterPicture(at: time ?? begin)
    }

    /// Returns the contacts, dialogs and counters at a time.
    /// - Parameter now: the current time, if the latest state is wanted.
    public func data(at time: CaptureTime?, now: CaptureTime) -> ClusterData {
        guard let time else { return current.data(at: now) }
        return (states.state(at: time, in: log) ?? current).data(at: time)
    }

    /// Returns an empty state, to be filled with packets that have left the memory.
    public func forgottenData() -> ForgottenData {
        ForgottenData(release: current.nodes.interpreter.forcedRelease, at: address)
    }

    /// Returns the history of a user or call, without the syncs that the member received.
    /// - Parameter forEachForgotten: passes on the ``ForgottenPackets/bytes`` of the time before ``start``, oldest first.
    public func story<Failure>(
        of subject: Timeline.Subject, _ forEachForgotten: (_ body: ([UInt8]) -> Void) throws(Failure) -> Void
    ) throws(Failure) -> ClusterStory {
        let end = log.end ?? begin
        return try ClusterStory(of: subject, in: current.nodes, until: end, hidesOwnSyncs: true) {
            (sink) throws(Failure) in
            try forEachForgotten { ForgottenPackets.replay($0, at: address, to: end, into: &sink) }
            log.replay(from: log.removed, to: end, into: &sink)
        }
    }
}

/// The data of all nodes of a live cluster: what each node sent in its latest sync, with all changes since.
struct MemberData: CollectingSink, Sendable {
    private struct Source: Hashable {
        var node: Int32
        var subject: ReplicaChunks.Subject
    }

    private struct Sync {
        var replica: Replica
        /// The time of the latest packet.
        var latest: CaptureTime
    }

    var problems = CaptureProblems()
    private(set) var nodes: CaptureNodes
    private var replicas: [Source: Replica] = [:]
    /// The syncs that have not ended.
    private var incoming: [Source: Sync] = [:]
    /// The counters of all nodes.
    private var counters: Replica
    private var ignored = ReplicaChanges()
    private var cleanedMinute: UInt64 = 0
    var recordsChanges = false
    var changes: [MemberHistory.Change] = []

    private static let nodeLimit = 64
    private static let changeLimit = 4096

    init(release: Release?) {
        nodes = CaptureNodes(release: release, listsFields: true)
        counters = Replica(MemberData.rules(release ?? .newest))
    }

    private static func rules(_ release: Release) -> ReplicaConfiguration {
        var rules = ReplicaConfiguration(release: release, seed: MemberData.seed)
        rules.hasStrictContacts = true
        rules.refusesOtherVersions = false
        return rules
    }

    /// The stores of all nodes have the same seed, so that their records have the same order.
    private static let seed = UInt64.random(in: 0 ... .max)

    /// The memory of all data, in bytes.
    var size: Int {
        (Array(replicas.values) + incoming.values.map(\.replica)).reduce(0) {
            $0 + $1.contacts.reservedBytes + $1.dialogs.bytes
        }
    }

    mutating func apply(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        nodes.receive(bytes, header, from: origin)
        guard !nodes.description.hasFailure, let kind = nodes.description.candidate?.kind,
            case .node(_, let sender) = nodes.description.sender
        else { return }
        let release = nodes.interpreter.forcedRelease ?? nodes.description.releases.newest ?? .newest
        let now = ReplicaTime(origin.time)
        defer { ignored.removeAll() }
        switch kind {
        case .syncPacket, .syncEnd:
            let name = nodes.description.nodes.first { $0.name.description == "capability" }?.text
            guard let name = name?.string(in: bytes), let subject = ReplicaChunks.Subject(rawValue: name) else {
                return
            }
            let source = Source(node: sender, subject: subject)
            // Takes the data out of the dictionary, so that they are not copied.
            var sync = incoming.removeValue(forKey: source)
            if let latest = sync?.latest, origin.time > latest.adding(seconds: MemberHistory.syncTimeout) { sync = nil }
            if kind == .syncEnd {
                guard replicas[source] != nil || replicas.count < 2 * MemberData.nodeLimit else { return }
                replicas[source] = sync?.replica ?? Replica(MemberData.rules(release))
            } else if incoming.count < MemberData.nodeLimit {
                if sync == nil { sync = Sync(replica: Replica(MemberData.rules(release)), latest: origin.time) }
                sync?.replica.apply(bytes, header, from: sender, release: release, at: now, into: &ignored)
                sync?.latest = origin.time
                incoming[source] = sync
            }
        case .aorInsert, .aorDelete, .contactInsert, .contactUpdate, .contactDelete:
            applyToAll(.contacts, bytes, header, sender, release, now)
            note(kind, sender, bytes, origin.time)
        case .dialogCreated, .dialogUpdated, .dialogDeleted, .dialogCSeqUpdate, .dialogValue:
            applyToAll(.dialogs, bytes, header, sender, release, now)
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

    /// Removes the data of stopped nodes, and of senders that do not belong to the cluster.
    mutating func removeNodes(except running: Set<Int32>) {
        for source in Array(replicas.keys) where !running.contains(source.node) { replicas[source] = nil }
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
        guard recordsChanges, changes.count < MemberData.changeLimit else { return }
        changes.append(
            MemberHistory.Change(
                time: time, node: sender, kind: kind, fields: nodes.description.nodes.filter(\.isField),
                bytes: bytes.array))
    }

    func data(at time: CaptureTime) -> ClusterData {
        let now = ReplicaTime(time)
        var ignored = ReplicaChanges()
        var counters = counters
        counters.advance(to: now, into: &ignored)
        let ids = Set(replicas.keys.map(\.node)).sorted()
        let empty = Replica(MemberData.rules(.newest))
        return ClusterData(
            ids.map { id in
                ClusterData.Node(
                    id: id, name: "\(id)",
                    contacts: (replicas[Source(node: id, subject: .contacts)] ?? empty).contacts,
                    dialogs: (replicas[Source(node: id, subject: .dialogs)] ?? empty).dialogs)
            }, counters: [counters], at: time)
    }
}
