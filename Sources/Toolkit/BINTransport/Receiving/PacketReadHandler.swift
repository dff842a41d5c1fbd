import BINWire
import Logging
import NIOCore

/// Splits the bytes of a connection into packets and delivers one batch per read to the inbox. If the inbox is full,
/// the handler stops reading, so that TCP slows down the sender.
final class PacketReadHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let intake: PacketIntake
    private let connection: PacketConnection
    private let address: IPAddress
    private let registry: ConnectionRegistry?
    private let closing: CloseReasonBox
    private var logger: Logger
    private let tap: (any BatchTap)?

    private var splitter: StreamSplitter
    /// Detects the framing; nil once it is known.
    private var probe: FramingProbe?
    private var context: ChannelHandlerContext?
    private var unreadFull = false
    private var rateExceeded = false
    private var gathering = ReadGathering()
    private var isGathering = false
    private var readHeldBack = false
    private let idleTimer: StallTimer
    private let packetTimer: StallTimer
    private var failed = false

    init(
        intake: PacketIntake, connection: PacketConnection, framing: Framing, detectsFraming: Bool = false,
        registry: ConnectionRegistry?, tap: (any BatchTap)?, closing: CloseReasonBox, logger: Logger
    ) {
        self.tap = tap
        self.intake = intake
        self.connection = connection
        self.address = IPAddress(connection.remoteAddress)
        self.registry = registry
        self.closing = closing
        self.logger = logger
        self.logger[metadataKey: "peer"] = "\(connection.peer)"
        self.splitter = StreamSplitter(framing: framing, maximumLength: intake.limits.maximumPacketLength)
        self.probe = detectsFraming ? FramingProbe() : nil
        self.idleTimer = StallTimer(limit: intake.limits.idleTimeout)
        self.packetTimer = StallTimer(limit: intake.limits.packetTimeout)
    }

    private var inbox: PacketInbox { intake.inbox }
    private var limits: TransportLimits { intake.limits }
    private var counters: TransportCounters { intake.counters }

    /// The number of buffered bytes of an incomplete packet.
    var pendingBytes: Int { probe?.pendingBytes ?? splitter.pendingBytes }

    var isInsideFirstPacket: Bool { pendingBytes > 0 && splitter.packetOffset == 0 }

    /// The framing of the peer; until it is detected, that of the configuration.
    var framing: Framing { splitter.framing }

    /// Whether a limit keeps the connection from being read.
    var isPaused: Bool { unreadFull || rateExceeded }

    /// Reads on, even if the consumer is slow, until the whole inbox is full.
    func readToEnd() { inbox.removeLimits(of: connection.id) }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        let eventLoop = context.eventLoop
        inbox.register(connection.id, limits: limits) {
            eventLoop.execute { bound.value.resumeUnread() }
        }
        watchIdle()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        inbox.wakeConsumers()
        inbox.unregister(connection.id)
        idleTimer.cancel()
        packetTimer.cancel()
        self.context = nil
    }

    func channelInactive(context: ChannelHandlerContext) {
        if !failed, pendingBytes > 0 {
            logger.info(
                "connection ended inside a packet",
                metadata: ["offset": "\(splitter.packetOffset)", "pending": "\(pendingBytes)"])
        }
        context.fireChannelInactive()
    }

    // MARK: Reading

    func read(context: ChannelHandlerContext) {
        if isPaused || isGathering { readHeldBack = true } else { context.read() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !failed else { return }
        idleTimer.reset()
        var buffer = unwrapInboundIn(data)
        let length = buffer.readableBytes
        if probe != nil {
            guard let found = probe?.take(buffer) else { return watchPacket(context) }
            probe = nil
            splitter = StreamSplitter(framing: found.framing, maximumLength: limits.maximumPacketLength)
            buffer = found.bytes
        }
        var (batch, refusal) = splitter.split(buffer.compacted, from: connection)
        gathering.note(packets: batch.count, bytes: length)
        if batch.count > 0 { tap?.inspect(&batch) }
        if batch.count > 0 {
            let (packets, hasRoom) = intake.deliver(batch)
            tap?.passed(packets)
            if !hasRoom {
                unreadFull = true
                counters.add(.readsPaused, reason: "unread")
            }
            charge(packets, context)
        }
        if pendingBytes > 0 { tap?.passedPartOfPacket() }
        if let refusal { refuse(refusal, context) } else { watchPacket(context) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        inbox.wakeConsumers()
        gather(context)
        context.fireChannelReadComplete()
    }

    private func refuse(_ error: WireError, _ context: ChannelHandlerContext) {
        failed = true
        counters.add(.packetsRefused, reason: error.code.metricName)
        logger.warning(
            "framing error, closing the connection",
            metadata: [
                "reason": "\(error.code)",
                "offset": "\(splitter.packetOffset + UInt64(error.offset))",
            ])
        closing.set(.framing, because: error)
        context.close(promise: nil)
    }

    // MARK: Pausing

    private func charge(_ packets: Int, _ context: ChannelHandlerContext) {
        guard let registry, !rateExceeded else { return }
        let wait = registry.charge(packets, address: address)
        guard wait > .zero else { return }
        rateExceeded = true
        if counters.add(.readsPaused, reason: "rate_limit").isWorthALine {
            logger.notice("the peer exceeds its packet rate, reading more slowly")
        }
        context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(wait)) {
            self.rateExceeded = false
            self.resume()
        }
    }

    private func gather(_ context: ChannelHandlerContext) {
        let now = NIODeadline.now()
        guard gathering.waits(at: now), !isGathering, pendingBytes == 0, inbox.gathers(at: now) else { return }
        isGathering = true
        context.eventLoop.assumeIsolated().scheduleTask(deadline: now + ReadGathering.pause) {
            self.isGathering = false
            self.resume()
        }
    }

    private func resumeUnread() {
        unreadFull = false
        resume()
    }

    private func resume() {
        guard !isPaused, !isGathering, readHeldBack, let context else { return }
        readHeldBack = false
        idleTimer.reset()
        // The rest of a packet could not arrive meanwhile, so its time begins anew.
        watchPacket(context)
        context.read()
    }

    // MARK: Timeouts

    private func watchIdle() {
        guard let context else { return }
        idleTimer.start(on: context.eventLoop) {
            // While reading is paused or the consumer lags behind, the connection only seems idle.
            if self.isPaused || self.tap?.isBusy == true { return self.watchIdle() }
            self.logger.info("closing an idle connection")
            self.closing.set(.idle)
            self.context?.close(promise: nil)
        }
    }

    /// Limits the time until the next byte of an incomplete packet.
    private func watchPacket(_ context: ChannelHandlerContext) {
        guard pendingBytes > 0 else { return }
        packetTimer.start(on: context.eventLoop, isPending: { !self.failed && self.pendingBytes > 0 && !self.isPaused })
        {
            self.logger.notice(
                "closing the connection: the rest of a packet has not arrived",
                metadata: ["offset": "\(self.splitter.packetOffset)", "pending": "\(self.pendingBytes)"])
            self.closing.set(.incompletePacket)
            self.context?.close(promise: nil)
        }
    }
}

extension StreamSplitter {
    /// Returns all packets that end in `buffer`, and the framing error that ended the search.
    ///
    /// One call per read is faster than one per packet: Swift checks at each access to a property of a class that no
    /// other access is in progress.
    fileprivate mutating func split(
        _ buffer: ByteBuffer, from connection: PacketConnection
    ) -> (InboundPackets, WireError?) {
        var entries: [InboundPackets.Entry] = []
        var gathered: [UInt8] = []
        var refusal: WireError?
        let bytes = buffer.readableBytesSpan
        var position = 0
        do throws(WireError) {
            while let frame = try next(in: bytes, at: &position) {
                if frame.chunkOffset == nil { gathered = takeGathered() }
                if entries.isEmpty { entries.reserveCapacity(bytes.byteCount / frame.header.length + 1) }
                entries.append(.init(header: frame.header, start: frame.chunkOffset ?? -1))
                skipWholePackets(in: bytes, at: &position) { entries.append(.init(header: $0, start: $1)) }
            }
        } catch {
            refusal = error
        }
        return (InboundPackets(connection: connection, buffer: buffer, gathered: gathered, entries: entries), refusal)
    }
}

extension WireError.Code {
    /// The name of the error in snake case, for metrics.
    var metricName: String {
        rawValue.reduce(into: "") { $0 += $1.isUppercase ? "_" + $1.lowercased() : String($1) }
    }
}
