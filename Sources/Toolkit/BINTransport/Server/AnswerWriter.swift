import Logging
import NIOCore
import Synchronization

/// Sends answers on an accepted connection. Buffers them up to a limit and never waits, because a peer that does not
/// read must not block answers to other peers.
final class AnswerWriter: Sendable {
    let channel: any Channel
    private let peer: String
    private let configuration: TCPServer.Configuration
    private let counters: TransportCounters
    private let closing: CloseReasonBox
    private let pending = Atomic<Int>(0)
    private let isClosing = Atomic(false)
    private let timer: NIOLoopBound<StallTimer>

    /// Must run on the event loop of the connection.
    init(
        channel: any Channel, peer: String, configuration: TCPServer.Configuration, counters: TransportCounters,
        closing: CloseReasonBox
    ) {
        self.channel = channel
        self.peer = peer
        self.configuration = configuration
        self.counters = counters
        self.closing = closing
        timer = NIOLoopBound(StallTimer(limit: configuration.limits.writeTimeout), eventLoop: channel.eventLoop)
        channel.closeFuture.whenComplete { [timer] _ in timer.value.cancel() }
    }

    func send(_ packet: [UInt8]) throws(SendError) {
        try PacketCheck.check(
            packet.span.bytes, framing: configuration.framing, maximum: configuration.limits.maximumPacketLength)
        guard channel.isActive, !isClosing.load(ordering: .relaxed) else { throw .closed }
        let count = packet.count
        guard pending.wrappingAdd(count, ordering: .relaxed).newValue <= configuration.limits.unsentBytes else {
            pending.wrappingSubtract(count, ordering: .relaxed)
            throw .queueFull
        }
        let bytes = channel.allocator.buffer(bytes: packet)
        channel.eventLoop.execute { self.write(bytes) }
    }

    var hasUnsentAnswers: Bool { pending.load(ordering: .relaxed) > 0 }

    /// Refuses further answers, and has the ``ConnectionCloser`` end the connection after the queued ones.
    func close(_ request: CloseRequest) {
        isClosing.store(true, ordering: .relaxed)
        closing.set(.shutdown)
        channel.eventLoop.execute { [channel] in channel.pipeline.fireUserInboundEventTriggered(request) }
    }

    private func write(_ bytes: ByteBuffer) {
        timer.value.start(
            on: channel.eventLoop,
            isPending: { self.channel.isActive && self.hasUnsentAnswers },
            onTimeout: { self.timeOut() })
        let count = bytes.readableBytes
        channel.writeAndFlush(bytes).whenComplete { result in
            self.pending.wrappingSubtract(count, ordering: .relaxed)
            self.timer.value.reset()
            switch result {
            case .success:
                self.counters.add(.packetsSent)
                self.counters.add(.bytesSent, count)
            case .failure:
                let reason: PacketLossReason = self.isClosing.load(ordering: .relaxed) ? .shutdown : .uncertain
                self.counters.add(.packetsLost, reason: reason.rawValue)
            }
        }
    }

    private func timeOut() {
        configuration.logger.notice(
            "closing the connection: the peer does not read", metadata: ["peer": "\(peer)"])
        closing.set(.writeTimeout)
        channel.close(promise: nil)
    }
}
