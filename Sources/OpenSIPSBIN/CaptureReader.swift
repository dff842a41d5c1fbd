import BINCapture
import BINManagement
import BINMessages
import BINReplica
import BINWire
import Synchronization

/// Feeds a follower from a capture file, no faster than the changes are read.
final class CaptureReader: ChangeReader {
    private struct Sink: PacketSink {
        var follower: Follower
        let cluster: Int32?
        var copies = BroadcastCopies()

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            let time = ReplicaTime(milliseconds: UInt64(clamping: origin.time.nanosecondsSinceEpoch / 1_000_000))
            if time > follower.replica.time { follower.advance(to: time, uptime: .zero) }
            guard let packet = try? OpenedPacket(bytes, header), cluster == nil || packet.cluster == cluster else {
                return
            }
            let receiver = packet.routing.map { Int($0.destination) } ?? origin.destination.hashValue
            guard copies.isFirst(bytes.extracting(droppingLast: packet.routing == nil ? 0 : 4), to: receiver) else {
                return
            }
            follower.receive(
                bytes, header, of: nil, from: packet.node ?? Int32(truncatingIfNeeded: origin.source.address.low))
        }

        mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) { noteLoss(origin) }

        mutating func refuse(
            _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
        ) { noteLoss(origin) }

        private mutating func noteLoss(_ origin: PacketOrigin) {
            let time = WallClock.local.text(secondsSinceEpoch: origin.time.nanosecondsSinceEpoch / 1_000_000_000)
            follower.note(ClusterGap("the capture lacks packets from \(origin.source.address) at \(time)"))
        }
    }

    private struct State: ~Copyable {
        var sink: Sink
        var file: CaptureFileReader?
        var assembler = PacketAssembler()
        var isAtEnd = false
        var failure: ClusterError?

        mutating func readFrames(of path: String) throws(CaptureError) {
            if self.file == nil { self.file = try CaptureFileReader(ByteInput(path: path)) }
            guard var file = self.file.take() else { return }
            // The next frame of a pipe may take long.
            for _ in 0..<(file.totalBytes == nil ? 1 : 64) {
                guard let frame = try file.next() else {
                    isAtEnd = true
                    return assembler.finish(into: &sink)
                }
                assembler.receive(
                    frame: file.bytes(of: frame), linkType: frame.linkType, originalLength: frame.originalLength,
                    at: frame.time, into: &sink)
            }
            self.file = consume file
        }
    }

    private let path: String
    private let number: Int
    private let state: Mutex<State>

    init(_ path: String, _ kinds: [ClusterRecord.Kind], cluster: Int32?, _ follower: consuming Follower) {
        self.path = path
        number = follower.addReader(of: kinds, silence: .zero)
        follower.note(ClusterGap("a capture does not show the state before its beginning"))
        _ = follower.take(for: number)
        state = Mutex(State(sink: Sink(follower: follower, cluster: cluster)))
    }

    func next() async throws(ClusterError) -> ChangeQueue.Batch? {
        try await BlockingWork.run { [self] work throws(ClusterError) in
            try state.withLock { state throws(ClusterError) in
                while !work.isCancelled {
                    let hasPackets = state.sink.follower.replica.time.milliseconds > 0
                    if hasPackets, let batch = state.sink.follower.take(for: number) { return batch }
                    if let failure = state.failure { throw failure }
                    if state.isAtEnd, hasPackets { break }
                    if state.isAtEnd { throw ClusterError(.unavailable, "\(path): the capture has no BIN packets") }
                    do { try state.readFrames(of: path) } catch {
                        state.failure = ClusterError(.unavailable, "\(error)")
                    }
                }
                return nil
            }
        }
    }
}
