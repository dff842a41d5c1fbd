import BINCluster
import BINMessages
import BINNode
import BINTransport
import BINWire
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct NegotiationTests {
    /// A node that sees the envelopes which it gets, instead of unpacking them.
    private struct Witness {
        let plain = Keeper("x")
        let envelopes = Keeper(Envelope.capability)
        let node: ClusterNode

        init(_ id: Int32, in cluster: Cluster, announces: Bool) throws {
            var capability = CapabilityConfiguration(WireName(announces ? Envelope.capability : "x"))
            (capability.isAnnounced, capability.servesSync) = (true, true)
            node = try cluster.node(id, knows: [1], handlers: [plain, envelopes]) { $0.capabilities = [capability] }
        }
    }

    private final class Tariffs: CapabilityHandler {
        let capability = SampleTariff.capability
        let received = Mutex<[SampleTariff?]>([])

        func receive(_ delivery: Delivery, on connection: PacketConnection?) {
            received.withLock { $0.append(try? SampleTariff(packet: delivery.packet)) }
        }
    }

    private func compressing(_ id: Int32, in cluster: Cluster, knows: [Int32], _ handlers: [any CapabilityHandler] = [])
        throws -> ClusterNode
    {
        var configuration = cluster.configuration(id, knows: knows)
        configuration.compression = .deflate
        return try ClusterNode(configuration, handlers: handlers)
    }

    private func broadcast(from node: ClusterNode, until isDone: @Sendable () -> Bool) async -> Bool {
        await happens {
            _ = try? await node.broadcast(packet("x", 1, padding: 500))
            return isDone()
        }
    }

    @Test(arguments: ["2.4.11", "4.0.1"])
    func `only a peer that announces envelopes gets them, and not its successor`(release: String) async throws {
        let cluster = try Cluster(release)
        let (sender, server) = (
            try compressing(1, in: cluster, knows: [2, 3]), try Witness(3, in: cluster, announces: false)
        )
        try await running([sender, server.node]) {
            for announces in [true, false, true] {
                let peer = try Witness(2, in: cluster, announces: announces)
                try await running([peer.node]) {
                    #expect(
                        await broadcast(from: sender) { (announces ? peer.envelopes : peer.plain).received.count > 20 })
                }
                #expect(peer.envelopes.received.isEmpty != announces)
            }
            #expect(await broadcast(from: sender) { !server.plain.received.isEmpty })
        }
        #expect(server.envelopes.received.isEmpty)
    }

    @Test func `members exchange a user's messages, and negotiate again after a broken connection`() async throws {
        let (cluster, tariffs, cutter) = (try Cluster(), Tariffs(), Keeper("x", cuts: [1]))
        let one = try compressing(1, in: cluster, knows: [2])
        let two = try compressing(2, in: cluster, knows: [1], [tariffs, cutter])
        try await running([one, two]) {
            #expect(await happens { await one.member.envelopeRouting(to: 2) != nil })
            for number in 0..<100 { try await one.send(SampleTariff(number), to: 2) }
            #expect(await happens { tariffs.received.withLock { $0 == (0..<100).map(SampleTariff.init) } })
            #expect(await broadcast(from: one) { cutter.received.count > 50 })
            #expect(await happens { await one.member.envelopeRouting(to: 2) != nil })
        }
    }
}
