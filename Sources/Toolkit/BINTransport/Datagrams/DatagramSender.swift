import BINWire
import NIOCore
import Synchronization

/// Checks and sends the packets of a UDP socket. With compression, the packets for each peer first wait for others.
final class DatagramSender: Sendable {
    private typealias Write = EventLoopFuture<Void>

    private struct Batch {
        var bytes: [UInt8] = []
        var packets = 0
    }

    private struct State: ~Copyable {
        var writer: DatagramWriter?
        var compressor: PacketCompressor?
        var batches: [SocketAddress: Batch] = [:]
        var isTimerRunning = false
        /// The writes of the timer and of `close`, which no caller has waited for yet.
        var unreported: Write?
    }

    /// An envelope of this size fits into one Ethernet frame. Firewalls often drop the fragments of larger datagrams.
    private static let unfragmented = 1400
    /// The number of bytes that usually fit into such an envelope.
    private static let batchSize = 4 * unfragmented

    private let framing: Framing
    private let maximum: Int
    private let unsentBytes: Int
    private let delay: TimeAmount?
    private let counters: TransportCounters
    private let state = Mutex(State())

    init(_ configuration: UDPTransport.Configuration, counters: TransportCounters) {
        framing = configuration.framing
        maximum = Swift.min(configuration.maximumDatagram, Framing.maximumDatagram)
        unsentBytes = configuration.unsentBytes
        self.counters = counters
        let compression = framing == .v2_3 ? configuration.compression : nil
        delay = compression.map { TimeAmount($0.delay) }
        guard let compression else { return }
        state.withLock {
            $0.compressor = PacketCompressor(compression, maximumLength: maximum, sharedLength: Self.unfragmented)
        }
    }

    /// Must run on the event loop of `channel`.
    func attach(_ channel: any Channel) {
        state.withLock { $0.writer = DatagramWriter(channel) }
        channel.closeFuture.whenComplete { _ in self.detach() }
    }

    nonisolated(nonsending) func send(_ packets: [[UInt8]], to peer: SocketAddress) async throws(SendError) {
        var count = 0
        for packet in packets {
            try PacketCheck.check(packet.span.bytes, framing: framing, maximum: maximum)
            count += packet.count
        }
        guard !packets.isEmpty else { return }
        let write = try state.withLock { state throws(SendError) -> Write? in
            guard let writer = state.writer else { throw .closed }
            guard writer.unsentBytes + count <= unsentBytes else { throw .queueFull }
            if let delay { return gather(packets, for: peer, delay, &state) }
            let write = packets.reduce(nil) { Self.both($0, writer.write($1.span.bytes, to: peer)) }
            return counting(write, packets: packets.count, bytes: count)
        }
        try await wait(for: write)
    }

    /// Sends the packets that wait for others. Also throws the error of a delayed write.
    nonisolated(nonsending) func flush() async throws(SendError) {
        try await wait(
            for: state.withLock { state in
                writeBatches(&state)
                return state.unreported.take()
            })
    }

    /// Writes the waiting packets, and refuses further ones. Returns those writes that have not succeeded yet.
    @discardableResult
    func detach() -> EventLoopFuture<Void>? {
        state.withLock { state in
            writeBatches(&state)
            state.writer = nil
            return state.unreported
        }
    }

    private nonisolated(nonsending) func wait(for write: Write?) async throws(SendError) {
        do {
            try await write?.get()
        } catch ChannelError.ioOnClosedChannel, ChannelError.alreadyClosed {
            throw .closed
        } catch {
            throw .failed(TransportError(error))
        }
    }

    // MARK: Called with the lock held

    private func gather(_ packets: [[UInt8]], for peer: SocketAddress, _ delay: TimeAmount, _ state: inout State)
        -> Write?
    {
        var (batch, writes) = (state.batches.removeValue(forKey: peer) ?? Batch(), state.unreported.take())
        func end() { writes = Self.both(writes, write(exchange(&batch, with: Batch()), to: peer, &state)) }
        for packet in packets {
            if batch.bytes.count + packet.count > Self.batchSize { end() }
            batch.bytes += packet
            batch.packets += 1
            if PacketCompressor.isUrgent(packet.span.bytes) { end() }
        }
        if delay <= .zero { end() }
        guard batch.packets > 0 else { return writes }
        state.batches[peer] = batch
        guard !exchange(&state.isTimerRunning, with: true) else { return writes }
        state.writer?.channel.eventLoop.scheduleTask(in: delay) {
            self.state.withLock { state in
                state.isTimerRunning = false
                self.writeBatches(&state)
            }
        }
        return writes
    }

    private func writeBatches(_ state: inout State) {
        for (peer, batch) in exchange(&state.batches, with: [:]) {
            let write = write(batch, to: peer, &state)
            state.unreported = Self.both(state.unreported, write)
        }
    }

    private func write(_ batch: Batch, to peer: SocketAddress, _ state: inout State) -> Write? {
        guard let writer = state.writer, batch.packets > 0 else { return nil }
        var (writes, count): (Write?, Int) = (nil, 0)
        state.compressor?.compress(batch.bytes.span.bytes) {
            writes = Self.both(writes, writer.write($0, to: peer))
            count = count + $0.byteCount
        }
        return counting(writes, packets: batch.packets, bytes: count)
    }

    private func counting(_ write: Write?, packets: Int, bytes: Int) -> Write? {
        if let write { return write.map { _ = self.counting(nil, packets: packets, bytes: bytes) } }
        counters.add(.packetsSent, packets)
        counters.add(.bytesSent, bytes)
        return nil
    }

    private static func both(_ first: Write?, _ second: Write?) -> Write? {
        guard let first, let second else { return first ?? second }
        return first.and(second).map { _ in }
    }
}
