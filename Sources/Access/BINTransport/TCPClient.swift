public import BINWire
public import Logging
public import NIOCore
public import NIOPosix
public import ServiceLifecycle
import Synchronization

/// A connection to a peer, and a queue of packets to send. After a failure, the client connects again.
///
/// ``events`` reports each queued packet that was not sent. Packets that the operating system has accepted can still be
/// lost with the connection: see ``ClientEvent/disconnected(_:writtenThrough:confirmedThrough:)``. Packets that were
/// being written when the connection broke are sent again, so the peer may receive them twice.
public final class TCPClient: Service {
    /// The policy for a full queue or pacing window.
    public enum Overflow: Hashable, Sendable {
        /// Callers wait while the queue is full. `window` also limits the number of unconfirmed packets.
        case wait(window: Int? = nil)
        /// The oldest queued packet is dropped and reported.
        case dropOldest
    }

    public struct Configuration: Sendable {
        /// The framing of the peer: 2.2, or 2.3 for all later releases.
        public var framing = Framing.v2_3
        /// Nil sends the packets as they are.
        public var compression: PacketCompression?
        /// Whether compression waits for ``TCPClient/peerAccepts(envelopesWith:)`` on each connection.
        package var negotiatesCompression = false
        /// The local address, with port 0. Use the IP address of this node's listener, because peers check the source
        /// address (TR-4).
        public var localAddress: SocketAddress?
        /// The maximum number of queued bytes, not counting writes in progress (up to 256 KiB).
        public var queuedBytes = 1 << 20
        public var queuedPackets = 65536
        /// What happens when the queue is full.
        public var overflow = Overflow.wait()
        /// Whether packets that were being written when a connection broke are sent again.
        public var resendsUncertain = true
        /// Whether to keep queued packets when the connection breaks or cannot be opened. Otherwise they are lost.
        public var keepsQueue = true
        public var backoff = Backoff()
        public var connectTimeout: Duration = .seconds(5)
        /// How long the peer may leave data unread before the connection is closed; nil for no limit.
        public var writeTimeout: Duration? = .seconds(30)
        /// The maximum time for connecting and sending the queue at a graceful shutdown.
        public var drainTimeout: Duration = .seconds(2)
        /// Limits on what the peer sends. By default there is no idle timeout.
        public var limits: TransportLimits
        public var logger = Logger(label: "bin.tcp.client")
        /// The clock for the waits between attempts to connect.
        public var clock: any Clock<Duration> = ContinuousClock()
        /// The random source for the waits between attempts to connect.
        public var random: any RandomNumberGenerator & Sendable = SystemRandomNumberGenerator()
        #if TLS
            /// The certificates for `bins:`.
            public var tls: TLSOptions?
        #endif

        public init() {
            limits = TransportLimits()
            limits.idleTimeout = nil
        }
    }

    public let endpoint: BINEndpoint
    /// The packets received from the peer.
    public let packets: PacketInbox
    /// The events of this client: connections, lost packets and requests for confirmations.
    public let events = ClientEvents()
    public let counters: TransportCounters
    let configuration: Configuration
    let outbox: Outbox
    private let security: StreamSecurity
    private let ownsInbox: Bool
    private let eventLoopGroup: any EventLoopGroup
    private let intake: PacketIntake
    /// Set when no further packets are accepted.
    private let stop = StopSignal()
    /// Set when no further packets are sent.
    private let end = StopSignal()
    private let isRunning = Atomic(false)
    /// The first break of a connection that may have lost packets.
    let firstLoss = Mutex<String?>(nil)
    /// The current connection, or the one being opened.
    private let current = Mutex<(any Channel)?>(nil)

    /// Creates a client, which connects when ``run()`` is called.
    /// - Parameters:
    ///   - endpoint: the endpoint of the peer: `bin:`, or `bins:` if the configuration has certificates.
    ///   - inbox: an existing inbox for received packets; nil creates a new one.
    public init(
        _ endpoint: BINEndpoint, configuration: Configuration = Configuration(), inbox: PacketInbox? = nil,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws {
        guard endpoint.transport != .udp else { throw TransportError.wrongTransport(endpoint) }
        guard configuration.framing != .v2_1 else { throw TransportError.wrongFraming }
        self.endpoint = endpoint
        self.configuration = configuration
        self.packets = inbox ?? PacketInbox()
        self.ownsInbox = inbox == nil
        self.eventLoopGroup = eventLoopGroup
        self.security = try StreamSecurity(client: endpoint, configuration)
        self.counters = TransportCounters(transport: endpoint.transport == .bins ? "tls" : "tcp")
        self.outbox = Outbox(configuration, events: events, counters: counters)
        self.intake = PacketIntake(
            inbox: packets, limits: configuration.limits, counters: counters, logger: configuration.logger)
    }

    /// Queues one packet or, without pacing, several that follow each other. If the queue is full, waits or drops the oldest
    /// packets, as ``Configuration/overflow`` says.
    /// - Parameter unpaced: whether to queue the packet at once, even if the queue or the pacing window is full and
    ///   other callers wait. Use this for PINGs that request a confirmation.
    /// - Returns: the number of the last packet, counted from 1.
    @discardableResult
    public nonisolated(nonsending) func send(
        _ packets: [UInt8], unpaced: Bool = false
    ) async throws(SendError) -> UInt64 {
        try await outbox.send(packets, unpaced: unpaced)
    }

    /// Queues one packet or, without pacing, several that follow each other: either all or none. Does not wait.
    ///
    /// One call for many packets is much faster than one call for each.
    /// - Throws: ``SendError/queueFull`` if ``send(_:unpaced:)`` would have to wait.
    @discardableResult
    public func offer(_ packets: RawSpan) throws(SendError) -> UInt64 {
        try outbox.offer(packets)
    }

    /// Call this when the peer has confirmed all packets up to `number`. This makes room in the pacing window.
    public func confirm(through number: UInt64) { outbox.confirm(through: number) }

    /// The number of packets in the queue, and their size.
    public var queued: (packets: Int, bytes: Int) { outbox.queued }

    /// Every packet up to this number was accepted by the operating system or reported as lost.
    public var writtenThrough: UInt64 { outbox.writtenThrough }

    /// Connects, sends and receives until the task is cancelled. A graceful shutdown first sends the queue, for at most
    /// ``Configuration/drainTimeout``.
    /// - Throws: ``SendError/failed(_:)`` if a shutdown could not send all packets. Cancellation discards them without an error.
    public func run() async throws {
        isRunning.store(true, ordering: .sequentiallyConsistent)
        if stop.isSet { limitDraining() }
        let (failure, loss) = await withTaskCancellationHandler {
            await withGracefulShutdownHandler {
                await keepConnected()
            } onGracefulShutdown: {
                self.shutdown()
            }
        } onCancel: {
            abort()
        }
        let unsent = outbox.finish()
        events.finish()
        if ownsInbox { packets.finish() }
        guard !Task.isCancelled else { return }
        if unsent > 0 {
            throw SendError.failed(
                "\(unsent) of the packets for \(endpoint) stayed in the queue: \(failure ?? "the peer did not take them in time")"
            )
        }
        if let loss { throw SendError.failed(loss) }
    }

    /// Refuses further packets. ``run()`` sends the queue, connecting first if necessary, and then ends. Wait for it.
    public func shutdown() {
        outbox.stop()
        stop.set()
        if isRunning.load(ordering: .sequentiallyConsistent) { limitDraining() }
    }

    private func limitDraining() {
        eventLoopGroup.any().scheduleTask(in: TimeAmount(configuration.drainTimeout)) { [weak self] in self?.abort() }
    }

    /// Ends ``run()`` without sending the queue.
    func abort() {
        end.set()
        stop.set()
        current.withLock { $0 }?.close(promise: nil)
        outbox.stop()
    }

    /// Says whether the peer of the present connection accepts envelopes.
    /// - Parameter routing: the trailer of the envelopes; nil if the peer accepts none.
    package func peerAccepts(envelopesWith routing: Routing?) { outbox.changePermission { $0.negotiated(routing) } }

    /// Call this for each disconnection, after forgetting whether the peer accepts envelopes.
    package func acknowledgeBreak() { outbox.changePermission { $0.acknowledgeBreak() } }

    package var isConnected: Bool { current.withLock { $0?.isActive == true } }

    /// Returns the state of the connection, and replaces one that is stalled.
    package func renewIfStalled() async -> TCPPath {
        guard let channel = current.withLock({ $0 }) else { return .unknown }
        let path = await TCPPath(of: channel)
        if path == .stalled { await channel.abort() }
        return path
    }

    private var hasWork: Bool { !end.isSet && !(stop.isSet && outbox.isEmpty) }

    /// - Returns: why the last attempt to connect failed, and why a connection broke during the shutdown.
    private func keepConnected() async -> (failure: String?, loss: String?) {
        var (failure, loss): (String?, String?)
        var backoff = configuration.backoff
        var random = configuration.random
        func pause(_ time: Duration) async {
            guard hasWork else { return }
            // A shutdown ends the pause, and begins again with short ones, because little time is left.
            let wasStopped = stop.isSet
            await (wasStopped ? end : stop).sleep(for: time, clock: configuration.clock)
            if stop.isSet, !wasStopped { backoff.reset() }
        }
        while hasWork {
            var logger = configuration.logger
            logger[metadataKey: "peer"] = "\(endpoint)"
            let closing = CloseReasonBox()
            do {
                let channel = try await connect(closing, logger)
                counters.add(.connectionsOpened)
                logger.info("connected", metadata: ["local": "\(channel.localAddress?.logName ?? "unknown")"])
                events.post(.connected(local: channel.localAddress, remote: channel.remoteAddress))
                let began = ContinuousClock.now
                try? await channel.closeFuture.get()
                let reason = stop.isSet && closing.value == .peer ? .shutdown : closing.value
                failure = closing.loss(to: endpoint)
                firstLoss.withLock { $0 = $0 ?? failure }
                if stop.isSet { loss = loss ?? failure }
                outbox.disconnected(reason)
                counters.add(.connectionsClosed, reason: reason.rawValue)
                logger.info("disconnected", metadata: ["reason": "\(reason.rawValue)"])
                if ContinuousClock.now - began >= backoff.resetAfter { backoff.reset() }
                await pause(backoff.next(using: &random))
            } catch {
                outbox.detached()
                guard hasWork else { break }
                var wait = backoff.next(using: &random)
                // An attempt that has timed out was a pause itself.
                if case ChannelError.connectTimeout = error { wait = max(.zero, wait - configuration.connectTimeout) }
                let reason = SocketFailure(error).description
                failure = reason
                if counters.add(.connectsFailed).isWorthALine {
                    logger.notice("cannot connect", metadata: ["reason": "\(reason)"])
                }
                events.post(.connectFailed(reason: reason, retryIn: wait))
                await pause(wait)
            }
        }
        return (failure, loss)
    }

    private func connect(_ closing: CloseReasonBox, _ logger: Logger) async throws -> any Channel {
        let bootstrap = ClientBootstrap(group: eventLoopGroup)
            .connectTimeout(TimeAmount(configuration.connectTimeout))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.maxMessagesPerRead, value: 4)
            .channelOption(.recvAllocator, value: PooledReadAllocator())
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    self.current.withLock { $0 = channel }
                    if !self.hasWork { throw CancellationError() }
                    try self.security.addHandlers(to: channel)
                    try channel.pipeline.syncOperations.addHandler(
                        ConnectedHandler { try self.set(up: $0, closing, logger) })
                }
            }
        if let local = configuration.localAddress {
            return try await bootstrap.bind(to: local).connect(host: endpoint.host, port: endpoint.port).get()
        }
        return try await bootstrap.connect(host: endpoint.host, port: endpoint.port).get()
    }

    /// Adds the handlers that need the addresses of an established connection.
    private func set(up channel: any Channel, _ closing: CloseReasonBox, _ logger: Logger) throws {
        guard let remote = channel.remoteAddress, let local = channel.localAddress else {
            throw ChannelError.inappropriateOperationForState
        }
        let connection = PacketConnection(transport: endpoint.transport, remote: remote, local: local, stream: channel)
        {
            [outbox] packet throws(SendError) in
            _ = try await outbox.send(packet, unpaced: false)
        } close: {
            closing.set(.shutdown)
            channel.close(promise: nil)
        }
        try security.addIdentityHandler(to: channel, for: connection)
        try channel.pipeline.syncOperations.addHandlers([
            PacketReadHandler(
                intake: intake, connection: connection, framing: configuration.framing, registry: nil, closing: closing,
                logger: logger),
            PacketWriteHandler(
                outbox: outbox, configuration: configuration, closing: closing, logger: logger),
            ErrorHandler.closing(closing) { logger.info("connection broke", metadata: ["reason": "\($0)"]) },
        ])
    }
}
