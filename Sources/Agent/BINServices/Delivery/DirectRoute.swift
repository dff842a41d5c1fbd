import BINTransport
import BINWire

/// Sends packets over UDP, TCP or TLS, without joining a cluster.
struct DirectRoute: DeliveryRoute {
    let framing: Framing
    let outlet: any PacketOutlet

    func run(_ feed: @escaping @Sendable () async -> Bool) async -> PacketDelivery.Outcome {
        let report = await outlet.run { _ = await feed() }
        return PacketDelivery.Outcome(sent: report.sent, lost: report.lost, failure: report.failure?.description)
    }

    nonisolated(nonsending) func send(_ packet: [UInt8]) async throws(SendError) { try await outlet.send(packet) }
}
