public import BINWire
public import Logging
public import NIOCore
public import NIOPosix
public import ServiceLifecycle
import Synchronization

/// Accepts connections from peers and delivers their packets.
///
/// ```swift
/// let server = try await TCPServer.bind(to: BINEndpoint(parsing: "bin:127.0.0.1:5555"))
/// try await withThrowingTaskGroup(of: Void.self) { group in
///     group.addTask { try await server.run() }
///     for await batch in server.packets {
///         batch.forEach { bytes, header in print(header.type, bytes.byteCount) }
///     }
/// }
/// ```
///
/// A framing error closes only the connection on which it occurs. The reason is logged and counted in ``counters``.
public final class TCPServer: Service {
    public struct Configuration: Sendable {
        /// The framing of all peers: 2.2, or 2.3 for all later releases.
        public var framing = Framing.v2_3
        /// Whether to detect the framing of each peer from its first bytes. Answers always use ``framing``.
        public var detectsFraming = false
        public var limits = TransportLimits()
        /// Whether senders learn what the consumer has handled, with or without acknowledged delivery. The consumer must then
        /// call ``InboundPackets/acknowledge(first:)`` for each batch. A ``PacketListener`` does both by itself.
        public var acknowledges = false
        /// The maximum time after ``TCPServer/close()`` for reading what peers have written, and for sending answers.
        public var drainTimeout: Duration = .seconds(5)
        /// Whether ``TCPServer/close()`` reads what peers have written. A member that stops has no use for it.
        package var readsToEnd = true
        /// Whether a socket at `[::]` leaves IPv4 to another one; nil for the setting of the system.
        package var isIPv6Only: Bool?
        public var logger = Logger(label: "bin.tcp.server")
        #if TLS
            /// The certificates for `bins:`.
            public var tls: TLSOptions?
        #endif

        public init() {}
    }

    public let packets: PacketInbox
    public let counters: TransportCounters
    /// The local address. If the endpoint has port 0, this contains the port that the system chose.
    public let localAddress: SocketAddress
    public let transport: BINEndpoint.Transport
    private let channel: any Channel
    private let acceptor: Acceptor
    private let ownsInbox: Bool
    private let configuration: Configuration

    private init(
        channel: any Channel, address: SocketAddress, transport: BINEndpoint.Transport, acceptor: Acceptor,
        ownsInbox: Bool, configuration: Configuration
    ) {
        self.channel = channel
        self.transport = transport
        self.localAddress = address
        self.acceptor = acceptor
        self.packets = acceptor.intake.inbox
        self.counters = acceptor.intake.counters
        self.ownsInbox = ownsInbox
        self.configuration = configuration
    }

    /// Starts listening. Connections are accepted after ``run()`` is called.
    /// - Parameters:
    ///   - endpoint: the local endpoint: `bin:`, or `bins:` if the configuration has certificates.
    ///   - inbox: an existing inbox for received packets; nil creates a new one, which ends with ``run()``.
    public static func bind(
        to endpoint: BINEndpoint, configuration: Configuration = Configuration(), inbox: PacketInbox? = nil,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) async throws -> TCPServer {
        guard endpoint.transport != .udp else { throw TransportError.wrongTransport(endpoint) }
        guard configuration.framing != .v2_1 else { throw TransportError.wrongFraming }
        let acceptor = try Acceptor(on: endpoint, configuration, inbox: inbox ?? PacketInbox())
        let channel = try await ServerBootstrap(group: eventLoopGroup)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.autoRead, value: false)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try channel.setIPv6Only(configuration.isIPv6Only)
                    try channel.pauseAtShortage(acceptor.intake.counters, configuration.logger)
                    try channel.pipeline.syncOperations.addHandler(
                        AcceptQueue(
                            inbox: acceptor.intake.inbox,
                            timeout: configuration.drainTimeout
                        ) {
                            acceptor.registry.hasCutOff.store(true, ordering: .relaxed)
                        })
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.maxMessagesPerRead, value: 4)
            .childChannelOption(.recvAllocator, value: PooledReadAllocator())
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try acceptor.accept(channel)
                }
            }
            .bind(to: .listening(on: endpoint))
            .flatMapErrorThrowing { throw TransportError($0) }
            .get()
        guard let address = channel.localAddress else { throw ChannelError.inappropriateOperationForState }
        configuration.logger.info("listening", metadata: ["address": "\(address.logName)"])
        return TCPServer(
            channel: channel, address: address, transport: endpoint.transport, acceptor: acceptor,
            ownsInbox: inbox == nil, configuration: configuration)
    }

    public var connectionCount: Int { acceptor.registry.count }

    /// Accepts connections until the task is cancelled, ``close()`` is called or a graceful shutdown begins.
    /// Cancellation discards what peers have written.
    /// - Throws: ``TransportError`` if closing has lost packets or answers, unless the task was cancelled.
    public func run() async throws {
        try await withGracefulShutdownHandler(operation: serve, onGracefulShutdown: close)
    }

    /// Like ``run()``, but a graceful shutdown has no effect.
    func serve() async throws {
        try await withTaskCancellationHandler {
            try await channel.readUntilClosed()
            for connection in acceptor.registry.close(Task.isCancelled ? .abandoning : orderlyClose) {
                try? await connection.channel.closeFuture.get()
            }
        } onCancel: {
            channel.close(promise: nil)
            acceptor.registry.close(.abandoning)
        }
        if ownsInbox { packets.finish() }
        configuration.logger.debug("stopped listening", metadata: ["address": "\(localAddress.logName)"])
        guard !Task.isCancelled else { return }
        if acceptor.registry.hasCutOff.load(ordering: .relaxed) {
            throw TransportError(
                .packetsLost, "packets were still arriving when the listener on \(localAddress.logName) closed")
        }
        let lost = counters.value(.packetsLost, reason: PacketLossReason.shutdown.rawValue)
        guard lost > 0 else { return }
        throw TransportError(.packetsLost, "peers had not read \(lost) answers when their connections were closed")
    }

    private var orderlyClose: CloseRequest { configuration.readsToEnd ? .afterPackets : .afterAnswers }

    /// Stops listening. Each connection sends its queued answers, and reads what the peer has written, for at most
    /// ``Configuration/drainTimeout``. ``run()`` ends after that, and the packets stay in ``packets``.
    public func close() {
        guard configuration.readsToEnd else {
            channel.close(promise: nil)
            acceptor.registry.close(.afterAnswers)
            return
        }
        channel.pipeline.fireUserInboundEventTriggered(AcceptQueue.Closing())
        channel.closeFuture.whenComplete { [acceptor] _ in acceptor.registry.close(.afterPackets) }
    }
}
