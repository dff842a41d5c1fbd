package import BINWire
import Logging
package import NIOCore
import Synchronization

/// Sets up each accepted connection, or refuses it if a limit is reached.
package final class Acceptor: Sendable {
    let registry: ConnectionRegistry
    let intake: PacketIntake
    private let transport: BINEndpoint.Transport
    private let configuration: TCPServer.Configuration
    private let security: StreamSecurity
    private let streams = StreamTable()
    /// The number of refused connections that are still open.
    private let waitingRefusals = Atomic(0)

    private static let waitingRefusalLimit = 256

    package init(on endpoint: BINEndpoint, _ configuration: TCPServer.Configuration, inbox: PacketInbox) throws {
        transport = endpoint.transport
        self.configuration = configuration
        security = try StreamSecurity(server: endpoint, configuration)
        registry = ConnectionRegistry(limits: configuration.limits)
        intake = PacketIntake(
            inbox: inbox, limits: configuration.limits,
            counters: TransportCounters(transport: transport == .bins ? "tls" : "tcp"), logger: configuration.logger)
    }

    /// Must be called on the event loop of `channel`.
    package func accept(_ channel: any Channel) throws {
        let (logger, counters) = (configuration.logger, intake.counters)
        guard let remote = channel.remoteAddress, let local = channel.localAddress else {
            if counters.add(.connectionsRefused, reason: "gone").isWorthALine {
                logger.info("a peer closed its connection before it was accepted")
            }
            throw ConnectionRefused()
        }
        let closing = CloseReasonBox()
        let writer = AnswerWriter(
            channel: channel, peer: remote.logName, configuration: configuration, counters: counters, closing: closing)
        if let refusal = registry.enter(writer, address: IPAddress(remote)) {
            return try refuse(channel, from: remote, refusal)
        }
        counters.add(.connectionsOpened)
        channel.closeFuture.whenComplete { [registry] _ in
            registry.leave(writer)
            counters.add(.connectionsClosed, reason: closing.value.rawValue)
            logger.debug(
                "connection closed", metadata: ["peer": "\(remote.logName)", "reason": "\(closing.value.rawValue)"])
        }
        try channel.pipeline.syncOperations.addHandler(
            EndOfInput { [registry] in registry.endInput(from: IPAddress(remote)) })
        let connection = PacketConnection(transport: transport, remote: remote, local: local, stream: channel) {
            packet throws(SendError) in
            try writer.send(packet)
        } close: {
            writer.close(.afterAnswers)
        }
        var acknowledger: Acknowledger?
        if configuration.acknowledges {
            var logger = logger
            logger[metadataKey: "peer"] = "\(remote.logName)"
            acknowledger = Acknowledger(channel, table: streams, closing: closing, logger: logger)
            // Otherwise SwiftNIO closes an ended connection without asking the handlers, and could reset it.
            try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
        }
        let reader = PacketReadHandler(
            intake: intake, connection: connection, framing: configuration.framing,
            detectsFraming: configuration.detectsFraming, registry: registry, tap: acknowledger, closing: closing,
            logger: logger)
        acknowledger?.isPaused = { [weak reader] in reader?.isPaused == true }
        try security.addHandlers(to: channel)
        try security.addIdentityHandler(to: channel, for: connection)
        try channel.pipeline.syncOperations.addHandlers([
            ConnectionCloser(
                writer: writer, reader: reader, acknowledger: acknowledger, closing: closing,
                timeout: configuration.drainTimeout
            ) { [registry] in registry.hasCutOff.store(true, ordering: .relaxed) },
            reader,
            ErrorHandler.closing(closing) { error in
                let metadata: Logger.Metadata = ["peer": "\(remote.logName)", "reason": "\(error)"]
                guard closing.value == .tls else { return logger.info("connection broke", metadata: metadata) }
                if counters.add(.connectionsRefused, reason: "tls").isWorthALine {
                    logger.warning("TLS has failed", metadata: metadata)
                }
            },
        ])
    }

    private func refuse(_ channel: any Channel, from peer: SocketAddress, _ refusal: ConnectionRegistry.Refusal) throws
    {
        let reason = refusal.explanation(configuration.limits)
        if intake.counters.add(.connectionsRefused, reason: refusal.rawValue).isWorthALine {
            configuration.logger.notice(
                "the listener has refused a connection", metadata: ["peer": "\(peer.logName)", "reason": "\(reason)"])
        }
        // Over TLS, each refusal would cost a handshake.
        guard configuration.acknowledges, configuration.framing == .v2_3, transport == .bin else {
            throw ConnectionRefused()
        }
        try channel.pipeline.syncOperations.addHandler(
            ConnectedHandler { channel in
                channel.writeAndFlush(ByteBuffer(bytes: StreamControl.stop(reason: reason).packet), promise: nil)
                // An immediate reset can overtake the reason. Our senders close as soon as they have read it.
                let waits = self.waitingRefusals.add(1, ordering: .relaxed).newValue <= Self.waitingRefusalLimit
                channel.setResetsAtClose(true)
                channel.closeFuture.whenComplete { _ in self.waitingRefusals.subtract(1, ordering: .relaxed) }
                channel.eventLoop.scheduleTask(in: .milliseconds(waits ? 500 : 0)) { channel.close(promise: nil) }
            })
    }
}

/// Thrown to make SwiftNIO close a connection that was refused.
private struct ConnectionRefused: Error {}
