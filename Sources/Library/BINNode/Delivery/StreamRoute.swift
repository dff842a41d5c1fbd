import BINTransport
import BINWire
import Logging
import Synchronization

/// Sends packets over one TCP or TLS connection.
final class StreamRoute: DeliveryRoute {
    let framing: Framing
    private let delivery: PacketDelivery.Configuration
    private let isStopped: @Sendable () -> Bool
    private let client: TCPClient
    private let outcome = Mutex(PacketDelivery.Outcome())
    private let hasGivenUp = Atomic<Bool>(false)

    init(
        _ delivery: PacketDelivery.Configuration, framing: Framing, isStopped: @escaping @Sendable () -> Bool
    ) throws {
        self.framing = framing
        self.delivery = delivery
        self.isStopped = isStopped
        var configuration = TCPClient.Configuration()
        configuration.framing = framing
        configuration.localAddress = delivery.source
        configuration.drainTimeout = delivery.drainTimeout
        configuration.connectTimeout = min(configuration.connectTimeout, delivery.connectTimeout)
        configuration.logger = delivery.logger
        #if TLS
            configuration.tls = delivery.tls
        #endif
        client = try TCPClient(delivery.target, configuration: configuration)
    }

    func run(_ feed: @escaping @Sendable () async -> Bool) async throws -> PacketDelivery.Outcome {
        // `decided` ends once the client has connected or given up. Shutting it down earlier would discard its queue.
        let (decided, decision) = AsyncStream.makeStream(of: Never.self)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.client.run() }
            // Discards packets from the peer. If they stayed unread, its send buffer could fill up and block it.
            group.addTask { for await _ in self.client.packets {} }
            group.addTask { await self.watch(decision) }
            group.addTask {
                _ = await feed()
                for await _ in decided {}
                await self.settle()
                self.client.shutdown()
            }
            while try await group.next() != nil {}
        }
        return outcome.withLock { outcome in
            outcome.sent = client.counters.value(.packetsSent)
            return outcome
        }
    }

    /// Records lost packets and connection errors. Gives up if the first connection takes longer than `connectTimeout`.
    private func watch(_ decision: AsyncStream<Never>.Continuation) async {
        defer { decision.finish() }
        let deadline = ContinuousClock.now + delivery.connectTimeout
        var wasConnected = false
        for await event in client.events {
            switch event {
            case .connected:
                wasConnected = true
                decision.finish()
            case .connectFailed(let reason, let retryIn):
                guard !wasConnected, ContinuousClock.now + retryIn >= deadline || isStopped() else { continue }
                note("cannot connect to \(delivery.target): \(reason)")
                giveUp()
            case .lost(let range, let reason):
                outcome.withLock { $0.lost += range.count }
                note("the connection to \(delivery.target) ended before all packets were sent (\(reason.rawValue))")
            case .disconnected(let reason, _, _):
                switch reason {
                case .shutdown: break
                case .tls, .broken, .framing, .writeTimeout:
                    note("the connection to \(delivery.target) broke (\(reason.rawValue)): packets may be lost")
                    // Retrying is useless after a TLS error: the peer would refuse the same certificate again.
                    if reason == .tls { giveUp() }
                case .peer, .idle, .incompletePacket:
                    delivery.logger.notice("the connection ended", metadata: ["reason": "\(reason.rawValue)"])
                }
            case .confirmationWanted: break
            }
        }
    }

    /// Records the reason for a failure, unless an earlier one is known.
    private func note(_ reason: String) { outcome.withLock { $0.failure = $0.failure ?? reason } }

    private func giveUp() {
        hasGivenUp.store(true, ordering: .relaxed)
        client.shutdown()
    }

    /// Waits until the operating system has accepted all packets, and then another 200 ms: a TLS peer may refuse the
    /// certificate only after the handshake.
    private func settle() async {
        let limit = ContinuousClock.now + delivery.drainTimeout
        while client.queued.packets > 0, ContinuousClock.now < limit, !hasGivenUp.load(ordering: .relaxed) {
            try? await Task.sleep(for: .milliseconds(5))
        }
        for _ in 0..<20 where !hasGivenUp.load(ordering: .relaxed) { try? await Task.sleep(for: .milliseconds(10)) }
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) { try await client.send(packet) }
}
