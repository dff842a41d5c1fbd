import BINWire
import LibC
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
                    try channel.pipeline.syncOperations.addHandler(
                        ConnectedHandler { channel in
                            guard channel.localAddress == channel.remoteAddress else {
                                return try self.set(up: channel, closing)
                            }
                            closing.set(.broken, because: OwnConnection())
                            channel.reset()
                        })
                }
            }
        let bound = (abandoned ?? configuration.localAddress).map(bootstrap.bind) ?? bootstrap
        let channel = try await bound.connect(host: endpoint.host, port: endpoint.port).get()
        // The handlers of a new connection are told after its future.
        try await channel.eventLoop.submit {}.get()
        guard !(closing.error is OwnConnection) else { throw IOError(errnoCode: ECONNREFUSED, reason: "connect") }
        return channel
    }

    /// If nothing listens on a local port, the system can give that port to the socket, which then connects to itself.
    private struct OwnConnection: Error {}

    /// Whether a connection counts as open only after the first ACK, or after the TLS handshake.
    var awaitsOpening: Bool {
        configuration.acknowledged || (endpoint.transport == .bins && configuration.mode == .failingAtLoss)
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
            if isFirst { self.noteOpened(channel, closing) }
            writer.proceed()
        }
        if awaitsOpening { writer.onHandshake = { [weak channel] in channel.map { self.noteOpened($0, closing) } } }
        let reader = PacketReadHandler(
            intake: intake, connection: connection, framing: configuration.framing, registry: nil,
            tap: ControlTap(writer.take), closing: closing, logger: logger)
        writer.isInsideFirstAnswer = { reader.isInsideFirstPacket }
        try security.addIdentityHandler(to: channel, for: connection)
        try channel.pipeline.syncOperations.addHandlers([
            writer, reader,
            ErrorHandler.closing(closing) { [logger] in logger.info("connection broke", metadata: ["reason": "\($0)"])
            },
        ])
        opener?.open(stream: stream)
    }

    private func noteOpened(_ channel: any Channel, _ closing: CloseReasonBox) {
        closing.wasOpened.store(true, ordering: .relaxed)
        noteConnected(channel)
    }

    /// Reports a connection that can carry packets.
    func noteConnected(_ channel: any Channel) {
        intake.counters.add(.connectionsOpened)
        logger.info("connected", metadata: ["local": "\(channel.localAddress?.logName ?? "unknown")"])
        events.post(.connected(local: channel.localAddress, remote: channel.remoteAddress))
    }
}
