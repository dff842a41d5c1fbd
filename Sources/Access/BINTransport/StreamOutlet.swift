import BINWire
import Logging
import Synchronization

/// Sends the packets of a ``PacketSender`` over TCP or TLS.
final class StreamOutlet: PacketOutlet {
    private let sender: PacketSender
    private let isStopped: @Sendable () -> Bool
    private let client: TCPClient

    init(_ sender: PacketSender, isStopped: @escaping @Sendable () -> Bool) throws {
        (self.sender, self.isStopped) = (sender, isStopped)
        var configuration = TCPClient.Configuration()
        configuration.framing = sender.framing
        configuration.compression = sender.compression
        configuration.localAddress = sender.source
        configuration.drainTimeout = sender.drainTimeout
        configuration.connectTimeout = min(configuration.connectTimeout, sender.connectTimeout)
        configuration.logger = sender.logger
        #if TLS
            configuration.tls = sender.tls
        #endif
        client = try TCPClient(sender.target, configuration: configuration)
    }

    nonisolated(nonsending) func run(_ feed: nonisolated(nonsending) () async -> Void) async -> OutletReport {
        // Discards packets from the peer. If they stayed unread, its send buffer could fill up and block it.
        client.packets.finish()
        // `watch()` learns of each error from the events, so the error of `run()` adds nothing.
        async let running: Void? = try? client.run()
        async let watching = watch()
        await feed()
        client.shutdown()
        await running
        var report = await watching
        report.sent = client.counters.value(.packetsSent)
        return report
    }

    /// Records lost packets and connection errors. Gives up if a connection cannot be opened in time.
    private func watch() async -> OutletReport {
        var report = OutletReport()
        func note(_ reason: String) { report.failure = report.failure ?? reason }
        var deadline = ContinuousClock.now + sender.connectTimeout
        for await event in client.events {
            switch event {
            case .connectFailed(let reason, let retryIn):
                guard ContinuousClock.now + retryIn >= deadline || isStopped() else { continue }
                note("cannot connect to \(sender.target): \(reason)")
                client.abort()
            case .lost(let range, let reason):
                report.lost += range.count
                note("the connection to \(sender.target) ended before all packets were sent (\(reason.rawValue))")
            case .disconnected(let reason, _, _):
                deadline = .now + sender.drainTimeout
                if let loss = client.firstLoss.withLock({ $0 }) {
                    note(loss)
                } else if reason != .shutdown {
                    sender.logger.notice("the connection ended", metadata: ["reason": "\(reason.rawValue)"])
                }
                // Retrying is useless after a TLS error: the peer would refuse the same certificate again.
                if reason == .tls { client.abort() }
            case .connected, .confirmationWanted: break
            }
        }
        return report
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) { try await client.send(packet) }
}
