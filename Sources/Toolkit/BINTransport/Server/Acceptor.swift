package import BINWire
import Logging
package import NIOCore
import Synchronization

/// Sets up each accepted connection, or refuses it if a limit is reached.
package final class Acceptor: Sendable {
    let registry: ConnectionRegistry
    let intake: PacketIntake
    /// Whether the consumer acknowledges the packets of new connections.
    let acknowledges: Atomic<Bool>
    private let transport: BINEndpoint.Transport
    private let configuration: TCPServer.Configuration
    private let security: StreamSecurity
    private let streams = StreamTable()

    package init(on endpoint: BINEndpoint, _ configuration: TCPServer.Configuration, inbox: PacketInbox) throws {
        transport = endpoint.transport
        self.configuration = configuration
        security = try StreamSecurity(server: endpoint, configuration)
        registry = ConnectionRegistry(limits: configuration.limits)
        acknowledges = Atomic(configuration.acknowledges)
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
            if counters.add(.connectionsRefused, reason: refusal.rawValue).isWorthALine {
                logger.notice(
                    "connection refused", metadata: ["peer": "\(remote.logName)", "reason": "\(refusal.rawValue)"])
            }
            throw ConnectionRefused()
        }
        counters.add(.connectionsOpened)
        channel.closeFuture.whenComplete { [registry] _ in
            registry.leave(writer, address: IPAddress(remote))
            counters.add(.connectionsClosed, reason: closing.value.rawValue)
            logger.debug(
                "connection closed", metadata: ["peer": "\(remote.logName)", "reason": "\(closing.value.rawValue)"])
        }
        let connection = PacketConnection(transport: transport, remote: remote, local: local, stream: channel) {
            packet throws(SendError) in
            try writer.send(packet)
        } close: {
            writer.close(.afterAnswers)
        }
        var acknowledger: Acknowledger?
        if acknowledges.load(ordering: .relaxed) {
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
                writer: writer, reader: reader, acknowledger: acknowledger, timeout: configuration.drainTimeout
            ) { [registry] in registry.hasCutOff.store(true, ordering: .relaxed) },
            reader,
            ErrorHandler.closing(closing) {
                logger.info("connection broke", metadata: ["peer": "\(remote.logName)", "reason": "\($0)"])
            },
        ])
    }
}

/// Thrown to make SwiftNIO close a connection that was refused.
private struct ConnectionRefused: Error {}
