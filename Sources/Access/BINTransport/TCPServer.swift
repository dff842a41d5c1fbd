public import BINWire
public import Logging
public import NIOCore
public import NIOPosix
public import ServiceLifecycle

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
    private let registry: ConnectionRegistry
    private let ownsInbox: Bool
    private let logger: Logger

    private init(
        channel: any Channel, address: SocketAddress, transport: BINEndpoint.Transport, registry: ConnectionRegistry,
        inbox: PacketInbox, ownsInbox: Bool, counters: TransportCounters, logger: Logger
    ) {
        self.channel = channel
        self.transport = transport
        self.localAddress = address
        self.registry = registry
        self.packets = inbox
        self.ownsInbox = ownsInbox
        self.counters = counters
        self.logger = logger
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
        let security = try StreamSecurity(server: endpoint, configuration)
        let counters = TransportCounters(transport: endpoint.transport == .bins ? "tls" : "tcp")
        let registry = ConnectionRegistry(limits: configuration.limits)
        let packets = inbox ?? PacketInbox()
        let acceptor = Acceptor(
            transport: endpoint.transport, configuration: configuration, registry: registry,
            intake: PacketIntake(
                inbox: packets, limits: configuration.limits, counters: counters, logger: configuration.logger),
            security: security)
        let channel = try await ServerBootstrap(group: eventLoopGroup)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.autoRead, value: false)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try channel.throttleAccepts(counters, configuration.logger)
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
            .bind(to: .resolving(endpoint.host, port: endpoint.port))
            .get()
        guard let address = channel.localAddress else { throw ChannelError.inappropriateOperationForState }
        configuration.logger.info("listening", metadata: ["address": "\(address.logName)"])
        return TCPServer(
            channel: channel, address: address, transport: endpoint.transport, registry: registry, inbox: packets,
            ownsInbox: inbox == nil, counters: counters, logger: configuration.logger)
    }

    public var connectionCount: Int { registry.count }

    /// Accepts connections until the task is cancelled, ``close()`` is called or a graceful shutdown begins.
    /// - Throws: ``SendError/failed(_:)`` if closing has discarded answers, unless the task was cancelled.
    public func run() async throws {
        try await withClosing(close) { try await channel.readUntilClosed() }
        for connection in registry.close() {
            try? await connection.channel.closeFuture.get()
        }
        if ownsInbox { packets.finish() }
        logger.info("stopped listening", metadata: ["address": "\(localAddress.logName)"])
        let lost = counters.value(.packetsLost, reason: PacketLossReason.shutdown.rawValue)
        if lost > 0, !Task.isCancelled {
            throw SendError.failed("peers had not read \(lost) answers when their connections were closed")
        }
    }

    /// Stops listening. Each connection is closed after its queued answers, or after 2 s.
    public func close() {
        channel.close(promise: nil)
        registry.close()
    }
}

/// The reason why a transport could not be set up.
public enum TransportError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The endpoint has a transport that this client or server does not support.
    case wrongTransport(BINEndpoint)
    /// The 2.1 framing has no lengths, so it works only in datagrams.
    case wrongFraming
    /// `bins:` needs certificates and a build with the trait `TLS`.
    case tlsNotConfigured(BINEndpoint)
    case badCertificate(String)

    public var description: String {
        switch self {
        case .wrongTransport(let endpoint): "this transport cannot use \(endpoint)"
        case .wrongFraming: "the 2.1 framing works only over UDP"
        case .tlsNotConfigured(let endpoint): "\(endpoint) needs certificates and a build with the trait TLS"
        case .badCertificate(let reason): reason
        }
    }
}
