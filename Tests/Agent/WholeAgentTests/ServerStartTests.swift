import BINCluster
import BINMember
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// The loopback node must not be new to a server after its request for a sync (GU-13).
@Suite(.timeLimit(.minutes(30))) struct ServerStartTests {
    @Test(arguments: [("on", true), ("report", true), ("report", false)])
    func `a returning server knows the routes to the loopback node before its first link`(mode: String, hasAgent: Bool)
        async throws
    {
        try await AgentCluster.run(SiteOptions(nodes: 1...2, tagOwner: 1, settings: "heal: \(mode)")) { site in
            try await Player.play(["agents", "wait 5"], at: site)
            if !hasAgent { await site.endAgent(1, isKilled: true) }
            await site.killServer(1)
            try await Task.wait(for: .seconds(20))
            // The model has no pause before its first PING, so this one listens without ever linking to its peer.
            let server = try await site.startServer(1, linksToPeers: false)
            try await Task.wait(for: .milliseconds(600))
            let peer = await server.node.snapshot.nodes.first { $0.node == 2 }
            #expect(peer?.link != .up && peer?.neighbours.contains(9) == true)
        }
    }
}
