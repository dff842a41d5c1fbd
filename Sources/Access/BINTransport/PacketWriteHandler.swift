import Logging
import NIOCore

/// Writes the packets of an ``Outbox`` to the connection: many per write, and only as fast as the peer reads.
final class PacketWriteHandler: ChannelInboundHandler {
    typealias InboundIn = Never
    typealias OutboundOut = ByteBuffer

    private let outbox: Outbox
    private let closing: CloseReasonBox
    private let logger: Logger
    private var context: ChannelHandlerContext?
    private let writeTimer: StallTimer
    private var compressor: PacketCompressor?
    /// The number of chunks that are being written.
    private var begun = 0
    /// The part of them that the operating system has accepted.
    private var written = (chunks: 0, bytes: 0)
    private var nextPump: (time: NIODeadline, task: Scheduled<Void>)?
    private var ended = false

    init(outbox: Outbox, configuration: TCPClient.Configuration, closing: CloseReasonBox, logger: Logger) {
        self.outbox = outbox
        self.writeTimer = StallTimer(limit: configuration.writeTimeout)
        self.closing = closing
        self.logger = logger
        if let compression = configuration.compression {
            compressor = PacketCompressor(compression, maximumLength: configuration.limits.maximumPacketLength)
        }
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        let eventLoop = context.eventLoop
        outbox.attach { eventLoop.execute { bound.value.pump() } }
        eventLoop.execute { bound.value.pump() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        writeTimer.cancel()
        nextPump.take()?.task.cancel()
        self.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        ended = true
        outbox.endWrites(written)
        context.fireChannelInactive()
    }

    /// Writes the queued packets, unless a write is in progress. After it, this method is called again.
    private func pump() {
        guard let context, !ended, written.chunks == begun else { return }
        let next = outbox.beginWrite(after: written, at: .now())
        (begun, written) = (0, (0, 0))
        switch next {
        case .chunks(let chunks, let envelopes):
            begun = chunks.count
            for chunk in chunks {
                let buffer = envelopes.isGranted ? compressed(chunk, envelopes) : chunk
                let (promise, size) = (context.eventLoop.makePromise(of: Void.self), buffer.readableBytes)
                promise.futureResult.assumeIsolated().whenSuccess { self.wrote(size, compressed: envelopes.isGranted) }
                context.write(wrapOutboundOut(buffer), promise: promise)
            }
            writeTimer.start(on: context.eventLoop, isPending: { self.outbox.isWriting }, onTimeout: { self.timeOut() })
            context.flush()
        case .later(let time): pump(at: time)
        case .nothing: break
        case .end:
            ended = true
            context.channel.closeGently()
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
        writeTimer.reset()
        written = (written.chunks + 1, written.bytes + bytes)
        // Compressing is so slow that the socket may never fill up. The other sockets of the event loop need a turn.
        if compressed { pump(at: .now() + Outbox.gatheringTime) } else { pump() }
    }

    private func timeOut() {
        logger.notice("closing the connection: the peer does not read")
        closing.set(.writeTimeout)
        context?.close(promise: nil)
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
