import BINMember
import BINWire

/// Takes the packets of a sync as fast as they arrive, and applies them in another task.
///
/// A server does not wait for a slow receiver, but ends the connection (TR-12).
final class SyncBacklog: Sendable {
    private let receive: SyncReceiver
    private let queue: AsyncStream<(bytes: [UInt8], header: PacketHeader)>
    private let inlet: AsyncStream<(bytes: [UInt8], header: PacketHeader)>.Continuation
    private let state = SharedValue((bytes: 0, hasLoss: false))

    /// The number of bytes that are applied at once. The buffers of the sockets hold more, so these cannot delay the server.
    static let immediate = 1 << 20

    /// - Parameter limit: the largest number of waiting packets. By default, those of a server then take 512 MB.
    init(limit: Int = 16384, _ receive: @escaping SyncReceiver) {
        self.receive = receive
        (queue, inlet) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(limit))
    }

    func add(_ packet: [UInt8], _ header: PacketHeader) {
        let total = state.act { state in
            state.bytes += packet.count
            return state.bytes
        }
        guard total > Self.immediate else { return receive(packet.span.bytes, header) }
        if case .dropped = inlet.yield((packet, header)) { state.act { $0.hasLoss = true } }
    }

    var isLarge: Bool { state.act { $0.bytes } > 2 * Self.immediate }

    /// Call this after the last packet.
    func finish() { inlet.finish() }

    /// Applies the packets until the last one, or until the task is cancelled. Returns whether none was lost.
    func run() async -> Bool {
        for await (bytes, header) in queue {
            if Task.isCancelled || state.act({ $0.hasLoss }) { return false }
            receive(bytes.span.bytes, header)
            await Task.yield()
        }
        return !Task.isCancelled && !state.act { $0.hasLoss }
    }
}
