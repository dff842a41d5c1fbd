import BINWire
import Logging
import NIOCore
import NIOPosix
import Synchronization

/// Opens and sets up the connections of a ``TCPClient``.
final class Connector: Sendable {
    let logger: Logger
    private let endpoint: BINEndpoint
    private let configuration: TCPClient.Configuration
    private let security: StreamSecurity
    private let outbox: Outbox
    private let intake: PacketIntake
    private let events: ClientEvents
    /// The id of the acknowledged stream.
    private let stream = (0..<StreamControl.streamSize).map { _ in UInt8.random(in: .min ... .max) }

    init(
        to endpoint: BINEndpoint, _ configuration: TCPClient.Configuration, outbox: Outbox, inbox: PacketInbox,
        events: ClientEvents, counters: TransportCounters
    ) throws {
        self.endpoint = endpoint
        self.configuration = configuration
        self.outbox = outbox
        self.events = events
        security = try StreamSecurity(client: endpoint, configuration)
        intake = PacketIntake(
            inbox: inbox, limits: configuration.limits, counters: counters, logger: configuration.logger)
        var logger = configuration.logger
        logger[metadataKey: "peer"] = "\(endpoint)"
        self.logger = logger
    }

    /// - Parameter abandoned: the local address to use again. Connecting from it ends the former connection at the peer,
    ///   so that none of its bytes can arrive after newer ones.
    /// - Parameter willConnect: called with the channel of each attempt, which it can refuse.
    func connect(
        on eventLoopGroup: any EventLoopGroup, from abandoned: SocketAddress?, _ closing: CloseReasonBox,
        willConnect: @escaping @Sendable (any Channel) throws -> Void
    ) async throws -> any Channel {
        let bootstrap = ClientBootstrap(group: eventLoopGroup)
            .connectTimeout(TimeAmount(configuration.connectTimeout))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.allowRemoteHalfClosure, value: true)
            .channelOption(.maxMessagesPerRead, value: 4)
            .channelOption(.recvAllocator, value: PooledReadAllocator())
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try willConnect(channel)
                    try self.security.addHandlers(to: channel)
                    try channel.pipeline.syncOperations.addHandler(ConnectedHandler { try self.set(up: $0, closing) })
                }
            }
        if let local = abandoned ?? configuration.localAddress {
            return try await bootstrap.bind(to: local).connect(host: endpoint.host, port: endpoint.port).get()
        }
        return try await bootstrap.connect(host: endpoint.host, port: endpoint.port).get()
    }

    /// Adds the handlers that need the addresses of an established connection.
    func set(up channel: any Channel, _ closing: CloseReasonBox) throws {
        guard let remote = channel.remoteAddress, let local = channel.localAddress else {
            throw ChannelError.inappropriateOperationForState
        }
        let connection = PacketConnection(transport: endpoint.transport, remote: remote, local: local, stream: channel)
        {
            [outbox] packet throws(SendError) in
            _ = try await outbox.send(packet, unpaced: false)
        } close: {
            channel.pipeline.fireUserInboundEventTriggered(PacketWriteHandler.Ending())
        }
        let opener =
            configuration.acknowledged
            ? StreamOpener(
                channel, outbox: outbox, timeout: configuration.connectTimeout, closing: closing, logger: logger) : nil
        let writer = PacketWriteHandler(
            outbox: outbox, configuration: configuration, awaitsHandshake: endpoint.transport == .bins,
            watch: PeerWatch(channel, writeTimeout: configuration.writeTimeout, logger: logger), opener: opener,
            closing: closing)
        opener?.onAck = { isFirst in
            if isFirst {
                closing.wasAcknowledged.store(true, ordering: .relaxed)
                self.noteConnected(channel)
            }
            writer.proceed()
        }
        try security.addIdentityHandler(to: channel, for: connection)
        try channel.pipeline.syncOperations.addHandlers([
            writer,
            PacketReadHandler(
                intake: intake, connection: connection, framing: configuration.framing, registry: nil, tap: opener,
                closing: closing, logger: logger),
            ErrorHandler.closing(closing) { [logger] in logger.info("connection broke", metadata: ["reason": "\($0)"])
            },
        ])
        opener?.open(stream: stream)
    }

    /// Reports a connection that can carry packets.
    func noteConnected(_ channel: any Channel) {
        intake.counters.add(.connectionsOpened)
        logger.info("connected", metadata: ["local": "\(channel.localAddress?.logName ?? "unknown")"])
        events.post(.connected(local: channel.localAddress, remote: channel.remoteAddress))
    }
}
