package import BINCapture
import BINManagement
import BINMember
import BINMessages
package import BINReplica
import BINWire
import Scheduling
import Synchronization

/// The files of a capture. They do not show the state before their beginning, so no node is a donor.
package final class CaptureSource: ClusterSource {
    /// Rebuilds the records of the nodes. That takes two passes of its own, and may block.
    package typealias Rebuild = @Sendable (ClusterRecord.Kind) throws -> [(node: SourceNode, copy: NodeCopy)]
    package typealias Progress = @Sendable (_ name: String, _ bytes: UInt64, _ total: UInt64?) -> Void

    private struct State: ~Copyable {
        var sink: Sink
        var files: CaptureFiles?
    }

    package let clusters: [Int32]
    /// A capture has no server that could check a doubtful change.
    package let order = ChangeOrder.trusted
    private let open: @Sendable () -> CaptureSet
    private let progress: Progress
    private let rebuild: Rebuild
    private let state: Mutex<State>
    private let copies = SharedValue<[SourceNode: NodeCopy]>([:])

    /// - Parameters:
    ///   - open: returns the capture. It may block.
    ///   - cluster: the only cluster whose changes count.
    package init(
        _ open: @escaping @Sendable () -> CaptureSet, cluster: Int32? = nil,
        progress: @escaping Progress = { _, _, _ in }, rebuild: @escaping Rebuild = { _ in [] }
    ) {
        (self.open, self.progress, self.rebuild) = (open, progress, rebuild)
        clusters = [cluster ?? 1]
        state = Mutex(State(sink: Sink(cluster: cluster)))
    }

    package var isLive: Bool { false }
    package var servers: [Int32] { [] }

    package func add(_ observer: any SourceObserver) {
        state.withLock { $0.sink.observers.add(observer) }
        observer.note(.gap(Self.beginning, ClusterRecord.Kind.allCases))
    }

    private static let beginning = ClusterGap("a capture does not show the state before its beginning")

    @Sendable package func run() {}
    package func reach(unless down: (@Sendable () -> Set<Int32>)?) -> Bool { true }

    package func advance(until isEnough: @escaping @Sendable () -> Bool) async throws -> Bool {
        try await BlockingWork.run { [self] work in
            try state.withLock { state in
                if state.files == nil { state.files = CaptureFiles(filtering: open()) }
                guard var files = state.files.take() else { return false }
                let result = Result { try read(&files, into: &state.sink) { work.isCancelled || isEnough() } }
                state.files = consume files
                return try result.get()
            }
        }
    }

    private func read(_ files: inout CaptureFiles, into sink: inout Sink, until isEnough: () -> Bool) throws -> Bool {
        // The next frame of a pipe may take long.
        let batch = files.totalBytes == nil ? 1 : 64
        // Each return costs two changes of the thread, so it gets rarer in a long file.
        let pause = batch == 1 ? 0 : sink.bytes + min(max(sink.bytes - (1 << 20), 0), 1 << 19)
        var former: Int
        repeat {
            former = sink.bytes
            for _ in 0..<batch where try !files.readFrame(into: &sink) {
                let end = files.totalBytes ?? files.bytesRead
                progress(files.name, end, end)
                if sink.observers.interests.contains(.gaps), sink.time.milliseconds == 0 {
                    throw ServerFailure("\(files.name): the capture has no BIN packets")
                }
                return false
            }
            progress(files.name, files.bytesRead, files.totalBytes)
        } while sink.bytes < pause && sink.bytes != former || !isEnough()
        return true
    }

    package func namedNodes(for kind: ClusterRecord.Kind) async throws -> [SourceNode] {
        let rebuilt = try await BlockingWork.run { [rebuild] _ in try rebuild(kind) }
        copies.act { for (node, copy) in rebuilt { $0[node] = copy } }
        return rebuilt.map(\.node)
    }

    package func donors(of kind: ClusterRecord.Kind) -> [SourceNode] { [] }

    package func sync(_ kind: ClusterRecord.Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) throws {
        throw ServerFailure(Self.beginning.reason)
    }

    package func read(_ question: RecordQuestion, on node: SourceNode, _ body: (Snapshot) -> Bool) {
        if let copy = copies.act({ $0[node] }) { _ = body(.copy(copy)) }
    }
}

private struct Sink: PacketSink {
    let cluster: Int32?
    var observers = SourceObservers()
    var time = ReplicaTime(milliseconds: 0)
    var copies = BroadcastCopies()
    /// The length of all packets so far.
    var bytes = 0

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        self.bytes += bytes.byteCount
        observers.receive(bytes, header, from: origin)
        guard observers.interests.contains(.changes) else { return }
        let now = ReplicaTime(milliseconds: UInt64(clamping: origin.time.nanosecondsSinceEpoch / 1_000_000))
        if now > time {
            time = now
            observers.note(.time(now))
        }
        guard Envelope.isEnvelope(header, bytes) else { return change(bytes, header, from: origin) }
        var opener = EnvelopeOpener()
        do throws(WireError) {
            try opener.open(bytes, header) { change($0, $1, from: origin) }
        } catch {
            noteLoss(origin)
        }
    }

    private mutating func change(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        guard let packet = try? OpenedPacket(bytes, header), cluster == nil || packet.cluster == cluster else { return }
        let receiver = packet.routing.map { Int($0.destination) } ?? origin.destination.hashValue
        guard copies.isFirst(bytes.extracting(droppingLast: packet.routing == nil ? 0 : 4), to: receiver) else {
            return
        }
        let address = origin.source.address
        observers.change(bytes, header, of: nil, by: packet.node ?? Int32(truncatingIfNeeded: address.low), at: address)
    }

    func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        observers.note(.notice(notice, origin))
        noteLoss(origin)
    }

    func refuse(
        _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
    ) { noteLoss(origin) }

    func ended(from origin: PacketOrigin) { observers.note(.ended(origin)) }

    func connection(_ event: ConnectionEvent, from origin: PacketOrigin) { observers.note(.connection(event, origin)) }

    private func noteLoss(_ origin: PacketOrigin) {
        guard observers.interests.contains(.gaps) else { return }
        let time = WallClock.local.text(secondsSinceEpoch: origin.time.nanosecondsSinceEpoch / 1_000_000_000)
        let gap = ClusterGap("the capture lacks packets from \(origin.source.address) at \(time)")
        observers.note(.gap(gap, ClusterRecord.Kind.allCases))
    }
}
