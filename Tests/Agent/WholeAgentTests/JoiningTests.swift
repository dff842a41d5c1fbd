import BINCluster
import BINFormats
import BINMember
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// The loopback node comes up only when that can cost no call (GU-16).
@Suite(.timeLimit(.minutes(30))) struct JoiningTests {
    private let pair = SiteOptions(nodes: 1...2, tagOwner: 1)

    private static func isUp(at site: AgentCluster) async -> Bool {
        for server in await site.servers.values.map(\.model) {
            if await server.node.snapshot.nodes.contains(where: { $0.node == 9 && $0.nextHop != nil }) { return true }
        }
        return false
    }

    @Test func `a call without a tag on one server keeps the nodes of all hosts down, until it ends`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["cut 2", "wait 15", "call plain at 2", "mend", "wait 70"], at: site)
            #expect(await site.records(on: 1).isEmpty)
            try await Player.play(["start agent 1", "wait 40", "start agent 2", "wait 40"], at: site)
            #expect(await !Self.isUp(at: site))
            let finding = try await site.agents[1]?.get("/v1/findings")?.first?["findings"]?.array?.first {
                $0["rule"] == "missing-loopback-node"
            }
            #expect(finding?["remedy"]?.string?.contains("cluster_auto_sync") == true)
            #expect(try await site.agents[1]?.get("/v1/join")?.first?["verdict"] == "harmful")
            try await Player.play(["end plain at 2", "agree"], at: site)
        }
    }

    @Test func `calls with tags let the node come up`() async throws {
        try await AgentCluster.run(pair) { site in
            for number in 0..<20 { try await site.call("call\(number)", at: 1, tag: "vip") }
            try await Player.play(["start agent 1", "start agent 2", "wait 10"], at: site)
            #expect(await Self.isUp(at: site))
        }
    }

    @Test(arguments: [false, true]) func `a peer without an agent needs the consent of the operator`(isAllowed: Bool)
        async throws
    {
        var options = pair
        options.settings = "allow-dialog-sync: \(isAllowed)"
        try await AgentCluster.run(options) { site in
            try await Player.play(["start agent 1", "wait 40"], at: site)
            #expect(await Self.isUp(at: site) == isAllowed)
        }
    }

    @Test func `restarts in a running cluster need no verdict`() async throws {
        try await AgentCluster.run(pair) { site in
            let lines = ["agents", "call plain at 1", "stop agent 2", "wait 20", "start agent 2", "agree"]
            try await Player.play(lines + ["kill server 2", "wait 20", "start server 2", "agree"], at: site)
        }
    }

    @Test func `the only agent returns to its restarted server`() async throws {
        try await AgentCluster.run(pair) { site in
            try await Player.play(["agents", "stop agent 1", "wait 20", "kill server 2", "wait 30"], at: site)
            #expect(await !Self.isUp(at: site))
            try await Player.play(["start server 2", "wait 40"], at: site)
            #expect(await site.servers[2]?.model.node.snapshot.nodes.first { $0.node == 9 }?.link == .up)
        }
    }
}
