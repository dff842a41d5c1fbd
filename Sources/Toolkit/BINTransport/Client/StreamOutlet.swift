import BINWire
import Logging
import ServiceLifecycle
import Synchronization

/// Sends the packets of a ``PacketSender`` over TCP or TLS.
final class StreamOutlet: PacketOutlet {
    private let sender: PacketSender
    private let control: OutletControl
    private let client: TCPClient

    init(_ sender: PacketSender, _ control: OutletControl) throws {
        self.sender = sender
        self.control = control
        var configuration = TCPClient.Configuration()
        configuration.framing = sender.framing
        configuration.compression = sender.compression
        configuration.mode = sender.acknowledged ? .acknowledged : .failingAtLoss
        if let silence = sender.singleConnection {
            configuration.mode = .perConnection
            configuration.reconnects = false
            configuration.limits.idleTimeout = silence
        }
        configuration.localAddress = sender.source
        configuration.writeTimeout = sender.writeTimeout
        configuration.drainTimeout = sender.drainTimeout
        configuration.connectTimeout = min(configuration.connectTimeout, sender.connectTimeout)
        configuration.backoff.maximum = .seconds(1)
        configuration.logger = sender.logger
        #if TLS
            configuration.tls = sender.tls
        #endif
        client = try TCPClient(sender.target, configuration: configuration, eventLoopGroup: SocketThread.loops)
    }

    var outbox: Outbox { client.outbox }
    var counters: TransportCounters { client.counters }
    var repliesInbox: PacketInbox { client.packets }
    var deliveredCount: Int { Int(client.confirmedThrough) }

    nonisolated(nonsending) func run(_ feed: nonisolated(nonsending) () async -> Void) async -> OutletReport {
        async let failure = failureOfClient()
        async let watching = watch()
        await feed()
        // Unread replies would keep the end of the connection from being read.
        client.packets.finish()
        // After a loss, waiting for the receiver's return would only delay the error.
        let isLost = client.firstLoss.withLock({ $0 }) != nil && !client.isConnected
        if isLost || sender.singleConnection != nil { client.abort() } else { client.shutdown() }
        async let _ = limitShutdown()
        var (report, last) = await (watching, failure)
        if let cause = report.failure, sender.acknowledged, report.lost > 0 {
            let failure = cause.prefixed("\(report.lost) of the packets were not acknowledged")
            // The consumer may have handled the written packets, even though no acknowledgement has arrived.
            let hasWritten = counters.value(.packetsSent) > 0
            report.failure =
                hasWritten ? TransportError(.packetsLost, failure.description, cause: cause.cause) : failure
        }
        report.failure = report.failure ?? last
        report.sent = sender.acknowledged ? deliveredCount : counters.value(.packetsSent)
        return report
    }

    /// Ends the client when a graceful shutdown has waited long enough, even if the receiver still makes progress.
    private func limitShutdown() async {
        do {
            try await gracefulShutdown()
            try await Task.sleep(for: sender.drainTimeout)
            client.abort()
        } catch {}
    }

    private func failureOfClient() async -> TransportError? {
        do { try await client.serve() } catch SendError.failed(let reason) { return reason } catch {
            return TransportError(error)
        }
        return nil
    }

    /// Records lost packets and connection errors. Gives up if no connection works in time.
    private func watch() async -> OutletReport {
        var report = OutletReport()
        func note(_ reason: TransportError?) {
            report.failure = report.failure ?? reason
            control.onFailure()
        }
        var deadline = ContinuousClock.now + sender.connectTimeout
        var confirmedBefore: UInt64?
        for await event in client.events {
            sender.onEvent?(event)
            switch event {
            case .connectFailed(_, let retryIn):
                // An empty queue cannot lose packets, so the timeout begins only with the next packet.
                if confirmedBefore != nil, client.outbox.read({ $0.queue.isEmpty }) {
                    deadline = .now + retryIn + sender.drainTimeout
                }
                guard ContinuousClock.now + retryIn >= deadline || control.isStopped() else { continue }
                note(client.connectFailure.withLock { $0 }?.prefixed("cannot connect to \(sender.target)"))
                client.abort()
            case .lost(let range, _): report.lost += range.count
            case .disconnected(let reason, let written, let confirmed):
                if let loss = client.firstLoss.withLock({ $0 }) {
                    note(loss)
                } else if reason != .shutdown {
                    sender.logger.notice("the connection ended", metadata: ["reason": "\(reason.rawValue)"])
                }
                // A receiver that accepts each connection, and fails at the same packet each time, does not work either.
                let isStuck = exchange(&confirmedBefore, with: confirmed) == confirmed && confirmed < written
                if !isStuck || !sender.acknowledged { deadline = .now + sender.drainTimeout }
                if reason != .shutdown, isStuck, sender.acknowledged, .now >= deadline {
                    let fault = "keeps closing the connection without acknowledging packet \(confirmed + 1)"
                    note(TransportError(.packetsLost, "\(sender.target) \(fault)"))
                    client.abort()
                }
                // Another attempt would meet the same certificate, or the same protocol.
                if reason == .tls || (reason == .framing && !sender.acknowledged) { client.abort() }
            case .connected, .confirmationWanted: break
            }
        }
        return report
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) {
        guard !outbox.queueAtOnce(packet.span.bytes) else { return }
        guard sender.acknowledged, let inner = try Self.unpacked(packet) else {
            try await client.send(packet)
            return
        }
        for packet in inner { try await client.send(packet) }
    }

    /// Returns the packets in an envelope, because each gets a number of its own (AK-4); nil for any other packet.
    private static func unpacked(_ packet: [UInt8]) throws(SendError) -> [[UInt8]]? {
        let bytes = packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3), Envelope.isEnvelope(header, bytes)
        else { return nil }
        var opener = EnvelopeOpener()
        var packets: [[UInt8]] = []
        do throws(WireError) { try opener.open(bytes, header) { bytes, _ in packets.append(bytes.array) } } catch {
            throw .refused(error)
        }
        return packets
    }

    nonisolated(nonsending) func waitForDelivery() async throws(SendError) { try await client.waitForDelivery() }
}
