package import BINCapture
package import BINMessages
package import BINReplica
package import BINWire

/// The recent past of a live cluster, as one of its members sees it.
///
/// The memory is limited: the oldest packets are forgotten first. If the records alone need more, only the latest ones are known.
package struct MemberHistory: Sendable {
    /// A change of a contact or dialog that a node reported.
    package struct Change: Sendable {
        package var time: CaptureTime
        /// The node that reported the change.
        package var node: Int32
        package var kind: MessageKind
        package var fields: [FieldNode]
        /// The bytes of the packet. The texts in ``fields`` are ranges of these bytes.
        package var bytes: [UInt8]
    }

    package private(set) var rates = TrafficRates()
    private var log = PacketLog()
    private var current: NodeCopies
    private var states = SinkHistory<NodeCopies>()
    /// The pictures of the cluster, oldest first.
    private var pictures: [ClusterPicture] = []
    /// The segment of the log for which ``keepState(isNew:)`` was called last.
    private var lastSegment = -1
    /// Whether packets that leave the memory are kept for ``takeForgotten()``.
    package var keepsForgotten = false
    /// The time before which the records were too large to keep; the distant future while they are.
    private var recordsSince: CaptureTime?
    private var forgotten: [PacketLog.Segment] = []
    private let address: IPEndpoint
    private let begin: CaptureTime
    private let memoryLimit: Int
    /// The node whose replica another type keeps, and a function that returns it; nil if the history applies the packets itself.
    private var external: (node: Int32, replica: @Sendable () -> Replica)?

    private static let pictureLimit = 2048
    private static let forgottenLimit = 1024
    /// The silence in seconds after which a member gives up a sync. Later packets belong to another sync.
    package static let syncTimeout = 5.0

    /// - Parameters:
    ///   - address: the address of the member.
    ///   - release: the release of all nodes; nil to detect it.
    ///   - memory: the maximum number of bytes for packets and earlier states.
    package init(at address: IPEndpoint, release: Release? = nil, memory: Int = 1 << 30, since time: CaptureTime) {
        self.address = address
        current = NodeCopies(release: release, isWatched: true)
        begin = time
        memoryLimit = memory
    }

    /// The time from which the state of the cluster is known.
    package var start: CaptureTime { max(begin, log.removed > 0 ? log.segments.first?.start ?? begin : begin) }

    /// The approximate memory of packets and earlier states, in bytes. States share what did not change.
    var memory: Int { log.bytes + states.states.reduce(0) { $0 + $1.sink.size } }

    // MARK: Recording

    /// Takes the present records from the replica of one node, so that the history has no table of its own.
    package mutating func follow(node: Int32, replica: @escaping @Sendable () -> Replica) {
        external = (node, replica)
        current.keepsRecords = false
    }

    /// Notes that a sync, which the history does not get, has replaced the records of the followed replica.
    package mutating func noteSnapshot(at time: CaptureTime) {
        log.beginSegment(at: time)
        lastSegment = log.lastSegment
        if keepsStates { keepStateIfItFits(isNew: true) } else { trimLog(at: time) }
    }

    private var keepsStates: Bool { !states.states.isEmpty || recordsSince == nil }

    /// The latest state with its records.
    private var present: NodeCopies { external.map { current.holding($0.replica(), of: $0.node) } ?? current }

    /// Records a packet that the member received.
    /// - Parameter source: the address from which it came.
    package mutating func receive(
        _ bytes: RawSpan, _ header: PacketHeader, from source: IPAddress, at time: CaptureTime
    ) {
        let origin = PacketOrigin(
            time: time, transport: .tcp, source: IPEndpoint(source, port: 0), destination: address)
        // A state precedes the packet that begins its segment.
        let keepsStates = keepsStates
        if keepsStates, beginsSegment(logging: bytes, header, origin) { keepStateIfItFits() }
        current.receive(bytes, header, from: origin)
        // The syncs of the member are not traffic of the cluster.
        guard ![.syncPacket, .syncEnd].contains(current.nodes.description.candidate?.kind) else { return }
        rates.receive(bytes, header, from: origin)
        if !keepsStates, beginsSegment(logging: bytes, header, origin) { trimLog(at: time) }
    }

    /// Applies a change to the latest state without logging it. Pass it to ``receive(_:_:from:at:)`` later.
    package mutating func anticipate(
        _ bytes: RawSpan, _ header: PacketHeader, from source: IPAddress, at time: CaptureTime
    ) { current.anticipate(bytes, header, from: source, at: time) }

    private mutating func beginsSegment(logging bytes: RawSpan, _ header: PacketHeader, _ origin: PacketOrigin) -> Bool
    {
        log.receive(bytes, header, from: origin)
        return exchange(&lastSegment, with: log.lastSegment) != lastSegment
    }

    private mutating func keepStateIfItFits(isNew: Bool = false) {
        guard areRecordsTooLarge else { return keepState(isNew: isNew) }
        (states, recordsSince) = (SinkHistory(), CaptureTime(nanosecondsSinceEpoch: .max))
    }

    /// Whether one state and the packets up to the next one would exceed the memory.
    ///
    /// Those packets take half the size of the state. A history with a file always keeps its states.
    private var areRecordsTooLarge: Bool {
        !keepsForgotten && present.lastingSize > max(memoryLimit / 3 * 2, 16 << 20)
    }

    /// Limits the packets while no state is kept, and keeps states again once the records fit.
    private mutating func trimLog(at time: CaptureTime) {
        while log.bytes > memoryLimit, log.segments.count > 1 { log.removeSegments(before: log.removed + 1) }
        guard !areRecordsTooLarge else { return }
        // Applying the first packet of the segment once more changes nothing.
        states.append(present, before: log.lastSegment)
        recordsSince = time
    }

    /// Keeps the current state if the packets since the last one take more than half as much memory.
    private mutating func keepState(isNew: Bool) {
        let present = present
        let size = present.size
        let packets = log.segments.count - (states.states.last.map { $0.segment - log.removed } ?? 0)
        guard isNew || states.states.isEmpty || packets << 20 > size / 2 else { return }
        states.append(present, before: log.lastSegment, isNew: isNew)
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
    package mutating func note(_ picture: ClusterPicture) {
        // Keeps the whole period with a lower resolution.
        if pictures.count == MemberHistory.pictureLimit {
            pictures = stride(from: 0, to: pictures.count, by: 2).map { pictures[$0] }
        }
        // A ledger grows with the square of the nodes, so only the latest one is kept.
        if !pictures.isEmpty {
            (pictures[pictures.count - 1].verdict, pictures[pictures.count - 1].destinations) = (Verdict(), [:])
            pictures[pictures.count - 1].takeovers = []
        }
        pictures.append(picture)
        current.removeNodes(except: Set(picture.nodes.filter(\.isRunning).map(\.id)))
    }

    /// Whether changes of contacts and dialogs are kept for ``takeChanges()``.
    package var recordsChanges: Bool {
        get { current.recordsChanges }
        set { current.recordsChanges = newValue }
    }

    /// Returns the changes since the last call.
    package mutating func takeChanges() -> [Change] { exchange(&current.changes, with: []) }

    /// Returns the packets that have left the memory since the last call.
    package mutating func takeForgotten() -> [ForgottenPackets] {
        exchange(&forgotten, with: []).map { ForgottenPackets(segment: $0) }
    }

    /// The packets in memory, oldest first.
    var packets: [ForgottenPackets] { log.segments.map { ForgottenPackets(segment: $0) } }
    package var hasForgotten: Bool { log.removed > 0 }

    // MARK: State at a time

    /// Returns the nodes, links and findings at a time; by default the latest ones.
    package func picture(at time: CaptureTime?) -> ClusterPicture {
        let known = time.map { time in pictures.last { $0.time <= time } ?? pictures.first } ?? pictures.last
        return known ?? ClusterPicture(at: time ?? begin)
    }

    /// Returns false if the records of a time were too large to keep.
    package func hasRecords(at time: CaptureTime) -> Bool { time >= recordsSince ?? time }

    /// Returns the contacts, dialogs and counters at a time; no nodes if their records were too large to keep.
    /// - Parameter now: the current time, if the latest state is wanted.
    package func data(at time: CaptureTime?, now: CaptureTime) -> ClusterData {
        guard let time else { return present.data(at: now) }
        guard hasRecords(at: time) else { return ClusterData([], at: time) }
        return (states.state(at: time, in: log) ?? present).data(at: time)
    }

    /// Returns an empty state, to be filled with packets that have left the memory.
    package func forgottenData() -> ForgottenData {
        ForgottenData(release: current.nodes.interpreter.forcedRelease, at: address)
    }

    /// Returns the history of a user or call, without the syncs that the member received.
    /// - Parameter forEachForgotten: passes on the ``ForgottenPackets/bytes`` of the time before ``start``, oldest first.
    package func story<Failure>(
        of subject: Timeline.Subject, _ forEachForgotten: (_ body: ([UInt8]) -> Void) throws(Failure) -> Void
    ) throws(Failure) -> ClusterStory {
        // Records also expire while no packet arrives.
        let end = max(log.end ?? begin, picture(at: nil).time)
        return try ClusterStory(of: subject, in: current.nodes, until: end, isFromMember: true) {
            (sink) throws(Failure) in
            try forEachForgotten { ForgottenPackets.replay($0, at: address, to: end, into: &sink) }
            log.replay(from: log.removed, to: end, into: &sink)
        }
    }
}
