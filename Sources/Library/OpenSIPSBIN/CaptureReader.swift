package import BINCapture
import BINManagement
package import BINMessages
package import BINReplica
import BINWire
import Synchronization

/// Feeds a follower from a capture, no faster than the changes are read.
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
        var files: CaptureFiles?
        var name = ""
        var isAtEnd = false
        var failure: ClusterError?

        mutating func readFrames(of open: () -> CaptureSet, _ progress: CaptureSet.ProgressHandler) throws(CaptureSet
            .Failure)
        {
            if self.files == nil { self.files = CaptureFiles(open()) }
            guard var files = self.files.take() else { return }
            name = files.name
            // The next frame of a pipe may take long.
            for _ in 0..<(files.totalBytes == nil ? 1 : 64) where !isAtEnd {
                isAtEnd = try !files.readFrame(into: &sink)
            }
            progress(name, files.bytesRead, files.totalBytes)
            self.files = consume files
        }
    }

    private let open: @Sendable () -> CaptureSet
    private let progress: @Sendable (String, UInt64, UInt64?) -> Void
    private let number: Int
    private let state: Mutex<State>

    /// - Parameter open: returns the capture. It may block.
    init(
        _ open: @escaping @Sendable () -> CaptureSet, _ kinds: [ClusterRecord.Kind], cluster: Int32?,
        _ follower: consuming Follower, progress: @escaping @Sendable (String, UInt64, UInt64?) -> Void
    ) {
        self.open = open
        self.progress = progress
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
                    if state.isAtEnd {
                        throw ClusterError(.unavailable, "\(state.name): the capture has no BIN packets")
                    }
                    do { try state.readFrames(of: open, progress) } catch {
                        state.failure = ClusterError(.unavailable, "\(error)")
                    }
                }
                return nil
            }
        }
    }
}

extension Cluster {
    /// Returns the changes in a capture of any number of files.
    /// - Parameter open: returns the capture. It may block.
    package static func changes(
        in open: @escaping @Sendable () -> CaptureSet, of kinds: [ClusterRecord.Kind], cluster: Int32?,
        release: Release?, progress: @escaping @Sendable (String, UInt64, UInt64?) -> Void = { _, _, _ in }
    ) -> ClusterChanges {
        ClusterChanges {
            CaptureReader(open, kinds.orAll, cluster: cluster, Options(release: release).follower, progress: progress)
        }
    }
}
