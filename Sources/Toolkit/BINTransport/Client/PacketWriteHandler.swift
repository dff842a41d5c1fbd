import BINWire
import NIOCore
import Synchronization

/// Writes the packets of an ``Outbox`` to the connection: many per write, and only as fast as the peer reads.
///
/// The connection ends in order only if the peer has closed its half, and its host has acknowledged all bytes (AK-15). Any
/// other end counts as a loss, unless the peer acknowledges the packets themselves.
final class PacketWriteHandler: ChannelDuplexHandler {
    typealias InboundIn = Never
    typealias OutboundIn = Never
    typealias OutboundOut = ByteBuffer

    /// The event that ends the connection in order. Queued packets wait for the next one.
    struct Ending: Sendable {}

    private enum Phase {
        /// Packets stay in the queue until the TLS handshake has succeeded, and until the first ACK.
        case opening
        case writing
        /// The written bytes are on their way to the peer's host.
        case ending
        /// This half is closed, and the peer's consumer handles the last packets.
        case awaitingPeer
        case ended
    }

    private let outbox: Outbox
    private let closing: CloseReasonBox
    private let watch: PeerWatch
    /// Nil without acknowledgements.
    private let opener: StreamOpener?
    private var context: ChannelHandlerContext?
    private var compressor: PacketCompressor?
    /// The number of chunks that are being written.
    private var begun = 0
    /// The part of them that the operating system has accepted.
    private var written = (chunks: 0, bytes: 0)
    private var nextPump: (time: NIODeadline, task: Scheduled<Void>)?
    private var phase: Phase
    private var hasWritten = false
    private var peerHasClosed = false
    /// Whether the peer's host had all bytes when the connection began to close.
    private var isSettled = false
    /// Whether the end waits for the peer to close its half. A member repairs losses by itself, and must stop at once.
    private var awaitsPeer: Bool
    private let endTimer: StallTimer
    /// The number in the latest ACK of a peer that has got no OPEN.
    private var handled: UInt64 = 0
    /// Called after the TLS handshake, unless the stream is acknowledged.
    var onHandshake: () -> Void = {}
    /// Returns whether the peer has sent bytes, but no whole packet.
    var isInsideFirstAnswer: () -> Bool = { false }

    init(
        outbox: Outbox, configuration: TCPClient.Configuration, awaitsHandshake: Bool, watch: PeerWatch,
        opener: StreamOpener?, closing: CloseReasonBox
    ) {
        self.outbox = outbox
        self.watch = watch
        self.opener = opener
        self.closing = closing
        awaitsPeer = opener == nil && configuration.mode != .perConnection
        endTimer = StallTimer(limit: configuration.drainTimeout)
        phase = opener == nil && !awaitsHandshake ? .writing : .opening
        if let compression = configuration.compression {
            compressor = PacketCompressor(compression, maximumLength: configuration.limits.maximumPacketLength)
        }
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        watch.isWriting = { self.written.chunks < self.begun || self.phase == .opening }
        watch.report = { self.take($0) }
        if opener == nil, phase == .opening { watch.start() }
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        let eventLoop = context.eventLoop
        outbox.attach { eventLoop.execute { bound.value.wake() } }
        eventLoop.execute { bound.value.wake() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        watch.stop()
        opener?.stop()
        endTimer.cancel()
        isInsideFirstAnswer = { false }
        nextPump.take()?.task.cancel()
        self.context = nil
    }

    /// Call this after the handshake and after each ACK, which may allow further writes.
    func proceed() {
        if phase == .opening { phase = .writing }
        wake()
    }

    private func wake() {
        if phase == .opening, outbox.read({ $0.phase != .open && $0.queue.isEmpty }) {
            context?.channel.close(promise: nil)
        }
        pump()
        // The drain timeout counts from the peer's latest progress, so the watch must report it promptly.
        if opener == nil, phase == .writing, outbox.read({ $0.phase != .open }) { watch.hurry() }
    }

    // MARK: Ending

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event {
            peerHasClosed = true
            if isInsideFirstAnswer() { closing.set(.framing) }
            if phase == .awaitingPeer { phase = .ended }
            // A listener that closes in order goes on reading, so the written bytes can still arrive.
            if opener == nil, phase == .writing || phase == .ending { end() } else { context.close(promise: nil) }
        } else if event is Ending {
            closing.set(.shutdown)
            awaitsPeer = false
            end()
        } else {
            if opener == nil, StreamSecurity.endsHandshake(event) {
                onHandshake()
                context.eventLoop.assumeIsolated().execute(proceed)
            }
            context.fireUserInboundEventTriggered(event)
        }
    }

    /// Takes a packet of ext-ack from the peer; nil stands for an invalid one.
    func take(_ control: StreamControl?) {
        switch control {
        case .stop(reason: "")?: if opener == nil { end() }
        case .stop(let reason)?:
            closing.set(.broken, because: PeerRefusal(reason))
            context?.channel.close(promise: nil)
        case .ack(let number)? where opener == nil:
            guard number > handled else { return }
            handled = number
            endTimer.reset()
            take(.progress)
        default: opener?.take(control)
        }
    }

    private func end() {
        guard phase != .ended, phase != .awaitingPeer else { return }
        phase = .ending
        if opener == nil { watch.hurry() } else { take(.settled) }
    }

    private func take(_ finding: PeerWatch.Finding) {
        guard let channel = context?.channel else { return }
        switch finding {
        case .progress: if opener == nil { outbox.handle { sender, _ in sender.lastProgress = .now() } }
        case .settled where phase == .ending:
            phase = .ended
            isSettled = true
            guard peerHasClosed else { return awaitsPeer && hasWritten ? awaitPeer(channel) : channel.closeGently() }
            closing.set(.peer)
            channel.close(promise: nil)
        case .settled: break
        case .dead:
            closing.set(.writeTimeout)
            channel.close(promise: nil)
        }
    }

    private func awaitPeer(_ channel: any Channel) {
        // With TLS, closing this half is a write. If that meets a reset, the channel ends without reporting an error.
        isSettled = false
        channel.close(mode: .output, promise: nil)
        guard channel.isActive else { return }
        phase = .awaitingPeer
        endTimer.start(on: channel.eventLoop) {
            self.closing.set(.shutdown)
            channel.close(promise: nil)
        }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode == .all, phase != .ended {
            isSettled = exchange(&phase, with: .ended) != .awaitingPeer && watch.isSettled
            // Bytes that the system still holds could arrive after those of the next connection.
            // After a shutdown, no connection follows.
            if hasWritten, !isSettled, closing.value != .shutdown { context.channel.reset() }
        }
        context.close(mode: mode, promise: promise)
    }

    func channelInactive(context: ChannelHandlerContext) {
        // After this half is closed, SwiftNIO reports the end of the other one only here. A reset has set a reason.
        if exchange(&phase, with: .ended) == .awaitingPeer {
            isSettled = !isInsideFirstAnswer() && closing.error == nil
            if isInsideFirstAnswer() { closing.set(.framing) }
        }
        outbox.endWrites(written)
        let mayHaveLost = hasWritten && (!isSettled || closing.value == .broken)
        if opener == nil, mayHaveLost || closing.value == .framing {
            closing.set(.broken)
            closing.isLossy.store(true, ordering: .relaxed)
        }
        context.fireChannelInactive()
    }

    // MARK: Writing

    /// Writes the queued packets, unless a write is in progress. After it, this method is called again.
    private func pump() {
        guard let context, phase == .writing, written.chunks == begun else { return }
        let next = outbox.beginWrite(after: written, at: context.eventLoop.now)
        begun = 0
        written = (0, 0)
        switch next {
        case .chunks(let chunks, let envelopes):
            begun = chunks.count
            hasWritten = true
            for chunk in chunks {
                let buffer = envelopes.isGranted ? compressed(chunk, envelopes) : chunk
                let (promise, size) = (context.eventLoop.makePromise(of: Void.self), buffer.readableBytes)
                promise.futureResult.assumeIsolated().whenSuccess { self.wrote(size, compressed: envelopes.isGranted) }
                context.write(wrapOutboundOut(buffer), promise: promise)
            }
            if let opener { opener.expectAck() } else { watch.start() }
            context.flush()
        case .later(let time): pump(at: time)
        case .nothing: break
        case .end: end()
        }
    }

    private func compressed(_ chunk: ByteBuffer, _ envelopes: EnvelopePermission) -> ByteBuffer {
        var buffer = ByteBuffer()
        compressor?.compress(chunk.readableBytesSpan, routing: envelopes.routing) { buffer.writeBytes($0) }
        return buffer.readableBytes > 0 ? buffer : chunk
    }

    private func pump(at time: NIODeadline) {
        guard let context, time < nextPump?.time ?? .distantFuture else { return }
        nextPump?.task.cancel()
        let task = context.eventLoop.assumeIsolated().scheduleTask(deadline: time) {
            self.nextPump = nil
            self.pump()
        }
        nextPump = (time, task)
    }

    private func wrote(_ bytes: Int, compressed: Bool) {
        written = (written.chunks + 1, written.bytes + bytes)
        // Compressing is so slow that the socket may never fill up. The other sockets of the event loop need a turn.
        if compressed, let now = context?.eventLoop.now { pump(at: now + SenderState.gatheringTime) } else { pump() }
    }
}

/// Runs `setUp` after the connection is established and before later handlers are notified.
final class ConnectedHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = NIOAny

    private let setUp: (any Channel) throws -> Void

    init(setUp: @escaping (any Channel) throws -> Void) {
        self.setUp = setUp
    }

    func channelActive(context: ChannelHandlerContext) {
        do {
            try setUp(context.channel)
        } catch {
            context.fireErrorCaught(error)
            context.close(promise: nil)
        }
        context.fireChannelActive()
        context.pipeline.syncOperations.removeHandler(self, promise: nil)
    }
}
