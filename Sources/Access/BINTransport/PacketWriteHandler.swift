import Logging
import NIOCore

/// Writes the packets of an ``Outbox`` to the connection: many per write, and only as fast as the peer reads.
final class PacketWriteHandler: ChannelInboundHandler {
    typealias InboundIn = Never
    typealias OutboundOut = ByteBuffer

    /// The minimum size of an immediate write, in bytes. Smaller writes wait until `gatheringTime` after the last
    /// write, so that one system call sends many packets.
    private static let worthAWrite = 65536
    private static let gatheringTime = TimeAmount.microseconds(50)

    private let outbox: Outbox
    private let closing: CloseReasonBox
    private let logger: Logger
    private var context: ChannelHandlerContext?
    private let writeTimer: StallTimer
    private var lastWrite = NIODeadline.uptimeNanoseconds(0)
    /// The number of chunks that are being written, and of those that the operating system has accepted.
    private var chunks = (begun: 0, written: 0)
    private var gathering = false
    private var draining = false
    private var ended = false

    init(outbox: Outbox, writeTimeout: Duration?, closing: CloseReasonBox, logger: Logger) {
        self.outbox = outbox
        self.writeTimer = StallTimer(limit: writeTimeout)
        self.closing = closing
        self.logger = logger
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        let eventLoop = context.eventLoop
        outbox.attach(
            wake: { eventLoop.execute { bound.value.pump() } },
            drain: { timeout in eventLoop.execute { bound.value.drain(timeout) } })
        eventLoop.execute { bound.value.pump() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        writeTimer.cancel()
        self.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        ended = true
        outbox.endWrites(chunks.written)
        context.fireChannelInactive()
    }

    /// Writes the queued packets, unless a write is in progress. After it, this method is called again.
    private func pump() {
        guard let context, !ended, chunks.written == chunks.begun else { return }
        let now = NIODeadline.now()
        let due = lastWrite + Self.gatheringTime
        let next = outbox.beginWrite(after: chunks.written, atLeast: now >= due ? 0 : Self.worthAWrite)
        chunks = (0, 0)
        switch next {
        case .chunks(let buffers):
            lastWrite = now
            chunks.begun = buffers.count
            for buffer in buffers {
                let promise = context.eventLoop.makePromise(of: Void.self)
                promise.futureResult.assumeIsolated().whenSuccess { self.wrote() }
                context.write(wrapOutboundOut(buffer), promise: promise)
            }
            writeTimer.start(on: context.eventLoop, isPending: { self.outbox.isWriting }, onTimeout: { self.timeOut() })
            context.flush()
        case .later: gather(until: due, context)
        case .nothing: endIfDrained()
        }
    }

    private func gather(until due: NIODeadline, _ context: ChannelHandlerContext) {
        guard !gathering else { return }
        gathering = true
        context.eventLoop.assumeIsolated().scheduleTask(deadline: due) {
            self.gathering = false
            self.pump()
        }
    }

    private func wrote() {
        writeTimer.reset()
        chunks.written += 1
        pump()
    }

    private func drain(_ timeout: Duration?) {
        guard let context, !ended else { return }
        guard let timeout else {
            closing.set(.shutdown)
            return context.close(promise: nil)
        }
        draining = true
        context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(timeout)) { self.drain(nil) }
        endIfDrained()
    }

    /// After the queue is sent, closes only the sending side and lets the peer close the other. Closing both sides
    /// while data from the peer is unread could discard packets that the peer has not read yet.
    private func endIfDrained() {
        guard draining, !ended, outbox.isEmpty, let context else { return }
        ended = true
        closing.set(.shutdown)
        context.close(mode: .output, promise: nil)
        let channel = context.channel
        context.eventLoop.scheduleTask(in: .milliseconds(500)) { channel.close(promise: nil) }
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
