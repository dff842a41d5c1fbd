import BINWire
import Logging
import NIOCore

/// Checks datagrams, and delivers successive ones from the same peer as one batch.
final class DatagramHandler: ChannelDuplexHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias OutboundIn = AddressedEnvelope<ByteBuffer>

    private let inbox: PacketInbox
    private let intake: PacketIntake
    private let configuration: UDPTransport.Configuration
    private let sender: DatagramSender
    private let counters: TransportCounters

    private var peers: [SocketAddress: PacketConnection] = [:]
    private var rates: [IPAddress: PacketRate] = [:]
    private var current: PacketConnection?
    private var buffer = BufferPool.received.take()
    private var entries: [InboundPackets.Entry] = []
    private var source: PacketConnection?
    private var paused = false
    private var readHeldBack = false
    private var context: ChannelHandlerContext?
    /// The number of datagrams received since the last ``read(context:)``.
    private var received = 0
    /// The kernel's count of dropped datagrams at the last look.
    private var dropped: UInt32 = 0
    private var nextLook: Scheduled<Void>?
    #if os(Linux)
        /// While at least `manyDatagrams` arrive together, the socket is read only once per `gatheringTime`, because waking
        /// the threads for each small group takes longer than reading it.
        private static let manyDatagrams = 8
        private static let gatheringTime = TimeAmount.microseconds(200)
        private var nextRead: Scheduled<Void>?
        /// Nil unless the socket is open.
        private var reader: DatagramReader?
    #endif

    init(
        inbox: PacketInbox, configuration: UDPTransport.Configuration, sender: DatagramSender,
        counters: TransportCounters
    ) {
        self.inbox = inbox
        intake = PacketIntake(
            inbox: inbox, limits: configuration.limits, counters: counters, logger: configuration.logger)
        self.configuration = configuration
        self.sender = sender
        self.counters = counters
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        inbox.wakeConsumers()
        nextLook?.cancel()
        if let source { inbox.unregister(source.accountID) }
        self.context = nil
    }

    #if os(Linux)
        func channelActive(context: ChannelHandlerContext) {
            reader = try? context.pipeline.syncOperations.withUnsafeTransportIfAvailable { DatagramReader($0) } ?? nil
            context.fireChannelActive()
        }

        func channelInactive(context: ChannelHandlerContext) {
            reader = nil
            context.fireChannelInactive()
        }

        /// Reads the datagrams that wait in the socket.
        private func readWaiting(_ context: ChannelHandlerContext) {
            guard let reader else { return }
            var left = configuration.datagramsARead - 1
            while left > 0, !paused {
                let wanted = min(left, DatagramReader.datagramsPerCall)
                guard reader.read(wanted, { receive($0, from: $1, context) }) == wanted else { return }
                left -= wanted
            }
        }

        /// Reads the datagrams that have arrived, even if the inbox is full. Stops after about one receive buffer.
        func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
            var bytes = 0
            // The kernel grants twice the requested buffer, and charges each datagram with some hundred further bytes.
            while let reader, bytes / 2 <= max(configuration.receiveBuffer, 1 << 20) {
                let count = reader.read(DatagramReader.datagramsPerCall) {
                    bytes += $0.byteCount + 256
                    receive($0, from: $1, context)
                }
                if count == 0 { break }
            }
            flush(context)
            countDropped(context)
            context.close(mode: mode, promise: promise)
        }

        /// Whether many datagrams arrived together, and none of them is left in the socket.
        private var isGathering: Bool {
            reader != nil && received >= Self.manyDatagrams && received < configuration.datagramsARead - 1
        }

        /// Reads the socket after `gatheringTime`, without waiting for SwiftNIO to report it as readable.
        private func readLater(_ context: ChannelHandlerContext) {
            nextRead = context.eventLoop.assumeIsolated().scheduleTask(in: Self.gatheringTime) {
                self.nextRead = nil
                guard let context = self.context else { return }
                self.deliverWaiting(context)
                self.read(context: context)
            }
        }
    #endif

    func read(context: ChannelHandlerContext) {
        defer { received = 0 }
        #if os(Linux)
            nextRead?.cancel()
            nextRead = nil
            if !paused, isGathering { return readLater(context) }
        #endif
        if paused { readHeldBack = true } else { context.read() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        receive(envelope.data.readableBytesSpan, from: envelope.remoteAddress, context)
    }

    private func receive(_ datagram: RawSpan, from peer: SocketAddress, _ context: ChannelHandlerContext) {
        received += 1
        // Senders use an empty datagram to learn at which address of a name a receiver listens.
        guard !datagram.isEmpty else { return }
        let header: PacketHeader
        do throws(WireError) {
            header = try PacketHeader(datagram: datagram, framing: framing(of: datagram))
            guard header.length <= configuration.limits.maximumPacketLength else {
                throw WireError(.packetTooLong, at: 4)
            }
        } catch {
            return drop(peer, error.code.metricName, offset: error.offset)
        }
        guard isWithinRate(datagram, header, from: peer) else { return drop(peer, "rate_limit", offset: 0) }
        if current?.remoteAddress != peer {
            flush(context)
            current = connection(to: peer, context)
        }
        if buffer.writableBytes < datagram.byteCount { flush(context) }
        entries.append(.init(header: header, start: buffer.readableBytes))
        buffer.writeBytes(datagram)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        deliverWaiting(context)
        context.fireChannelReadComplete()
    }

    /// Delivers the datagrams that were received, and those that wait in the socket.
    private func deliverWaiting(_ context: ChannelHandlerContext) {
        #if os(Linux)
            readWaiting(context)
        #endif
        flush(context)
        countDropped(context)
        inbox.wakeConsumers()
    }

    /// Counts the datagrams that the kernel has dropped, and goes on doing so while reading is paused.
    private func countDropped(_ context: ChannelHandlerContext) {
        guard let total = context.channel.droppedDatagrams else { return }
        let count = Int(total &- exchange(&dropped, with: total))
        if count > 0 {
            let lost = counters.add(.packetsLost, count, reason: "receive_buffer")
            // Logs only when the number has doubled, so that a flood cannot fill the log.
            if lost.leadingZeroBitCount < (lost - count).leadingZeroBitCount {
                configuration.logger.warning(
                    "the system has dropped datagrams, because they were not read in time",
                    metadata: ["lost": "\(lost)"])
            }
        }
        guard paused, nextLook == nil else { return }
        nextLook = context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(100)) {
            self.nextLook = nil
            if let context = self.context { self.countDropped(context) }
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The error may concern a single peer, such as an unreachable one, so it is only logged.
        configuration.logger.debug("socket error", metadata: ["reason": "\(error)"])
    }

    private func framing(of datagram: RawSpan) -> Framing {
        guard configuration.detectsFraming, case .packet(let framing) = Framing.detect(datagram: datagram) else {
            return configuration.framing
        }
        return framing
    }

    private func flush(_ context: ChannelHandlerContext) {
        guard let current, !entries.isEmpty else { return }
        let bytes = buffer.compacted
        let batch = InboundPackets(connection: current, buffer: bytes, entries: entries)
        entries = []
        // A small batch was copied, so the buffer can serve again.
        if bytes.storageCapacity < buffer.storageCapacity {
            buffer.clear()
        } else {
            buffer = BufferPool.received.take()
        }
        if !intake.deliver(batch).hasRoom {
            paused = true
            counters.add(.readsPaused, reason: "unread")
        }
    }

    private func resume() {
        paused = false
        guard readHeldBack, let context else { return }
        readHeldBack = false
        context.read()
    }

    private func connection(to peer: SocketAddress, _ context: ChannelHandlerContext) -> PacketConnection? {
        if let known = peers[peer] { return known }
        guard let local = context.channel.localAddress else { return nil }
        if peers.count >= configuration.trackedAddresses { peers.removeAll() }
        let connection = PacketConnection(
            transport: .udp, remote: peer, local: local, accountID: source?.accountID
        ) { [sender] packet throws(SendError) in
            try await sender.send([packet], to: peer)
        }
        if source == nil {
            source = connection
            let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
            let eventLoop = context.eventLoop
            inbox.register(connection.accountID, limits: configuration.limits) {
                eventLoop.execute { bound.value.resume() }
            }
        }
        peers[peer] = connection
        return connection
    }

    private func isWithinRate(_ datagram: RawSpan, _ header: PacketHeader, from peer: SocketAddress) -> Bool {
        guard let perSecond = configuration.limits.packetsPerSecond else { return true }
        let now = ContinuousClock.now
        let key = IPAddress(peer).hostPrefix
        if rates.count >= configuration.trackedAddresses, rates[key] == nil { rates.removeAll() }
        let packets = Envelope.statedContent(datagram, header)?.packets ?? 1
        return rates[key, default: PacketRate(perSecond: perSecond, now: now)].takeOne(of: packets, now: now)
    }

    private func drop(_ peer: SocketAddress, _ reason: String, offset: UInt32) {
        let metadata: Logger.Metadata = ["peer": "\(peer.logName)", "reason": "\(reason)", "offset": "\(offset)"]
        if counters.add(.packetsRefused, reason: reason).isWorthALine {
            configuration.logger.notice("datagram dropped", metadata: metadata)
        } else {
            configuration.logger.trace("datagram dropped", metadata: metadata)
        }
    }
}
