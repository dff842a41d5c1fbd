import BINCluster
import BINGossip
import BINNode
import BINWire
import TestSupport
import Testing

/// Nodes that run the gossip beside the clusterer protocol, and one that runs only the clusterer protocol, like an
/// OpenSIPS server.
@Suite(.timeLimit(.minutes(2)), .serialized) struct CoexistenceTests {
    @Test func `nodes with gossip find each other, and observe a server without it`() async throws {
        let cluster = try Cluster()
        // Records gossip packets. The test expects none.
        let received = Keeper("ext-gossip")
        let server = try cluster.node(1, knows: [], handlers: [received])
        func both(_ id: Int32) throws -> CoexistingNode {
            let configuration = cluster.configuration(id, knows: [1])
            var gossip = GossipNode.Configuration(
                member: GossipConfiguration(cluster: 1, node: id, url: cluster.url(id)))
            gossip.member.timing = GossipTiming(interval: .milliseconds(200))
            gossip.logger = configuration.logger
            return try CoexistingNode(cluster: configuration, gossip: gossip)
        }
        let (two, three) = (try both(2), try both(3))
        @Sendable func observation(_ node: GossipNode) async -> GossipObservation? {
            GossipObservation.all(in: await node.members).first { $0.node == 1 }
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await two.run() }
            group.addTask { try await three.run() }
            try await running([server]) {
                for node in [two.gossip, three.gossip] {
                    #expect(
                        await happens { Set(await node.members.map(\.node)) == [2, 3] },
                        "the nodes with gossip find each other")
                    #expect(await happens { await observation(node)?.observers == [2, 3] }, "both see the server")
                    #expect(await observation(node)?.isUp == true)
                    #expect(await observation(node)?.url == cluster.url(1).description)
                }
                #expect(received.received.isEmpty, "gossip is sent only to nodes that announced it")
            }
            #expect(await happens { await observation(two.gossip)?.isUp == false }, "the end of the server is noticed")
            group.cancelAll()
        }
    }
}
