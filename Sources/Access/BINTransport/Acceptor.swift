import BINWire
import Logging
import NIOCore

/// Sets up each accepted connection, or refuses it if a limit is reached.
struct Acceptor: Sendable {
    let transport: BINEndpoint.Transport
    let configuration: TCPServer.Configuration
    let registry: ConnectionRegistry
    let intake: PacketIntake
    let security: StreamSecurity

    /// Must be called on the event loop of `channel`.
    func accept(_ channel: any Channel) throws {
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
        channel.closeFuture.whenComplete { _ in
            registry.leave(writer, address: IPAddress(remote))
            counters.add(.connectionsClosed, reason: closing.value.rawValue)
            logger.debug(
                "connection closed", metadata: ["peer": "\(remote.logName)", "reason": "\(closing.value.rawValue)"])
        }
        let connection = PacketConnection(transport: transport, remote: remote, local: local, stream: channel) {
            packet throws(SendError) in
            try writer.send(packet)
        } close: {
            writer.close()
        }
        try security.addHandlers(to: channel)
        try security.addIdentityHandler(to: channel, for: connection)
        try channel.pipeline.syncOperations.addHandlers([
            PacketReadHandler(
                intake: intake, connection: connection, framing: configuration.framing,
                detectsFraming: configuration.detectsFraming,
                registry: registry, closing: closing, logger: logger),
            ErrorHandler.closing(closing) {
                logger.info("connection broke", metadata: ["peer": "\(remote.logName)", "reason": "\($0)"])
            },
        ])
    }
}

/// Thrown to make SwiftNIO close a connection that was refused.
private struct ConnectionRefused: Error {}
