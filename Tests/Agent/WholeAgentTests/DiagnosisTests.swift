import BINFormats
import BINMember
import BINMessages
import BINWire
import Scheduling
import SimulatedHosts
import Testing

@testable import SimulatedAgents

/// Each fault gives all agents one finding, which ends with the fault.
@Suite(.timeLimit(.minutes(30))) struct DiagnosisTests {
    @Test func `a cut is one finding on each side`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents", "cut 3", "register ann at 1", "register bob at 3", "wait 80"], at: site)
            try await site.expectFindings(["node-down"], at: [1, 2], within: .zero)
            try await site.expectFindings(["missing-link"], at: [3], within: .zero)
            try await Player.play(["mend", "agree"], at: site)
        }
    }

    @Test func `a wrong key and a stopped agent are findings`() async throws {
        try await AgentCluster.run(SiteOptions()) { site in
            try await Player.play(["agents", "stop agent 3", "wait 50"], at: site)
            try await site.expectFindings(["silent-agent"], at: [1, 2], within: .zero)
            try await site.startAgent(3, key: "08")
            try await site.expectFindings(["wrong-key"], at: [1, 2, 3], within: .seconds(15))
            try await Task.wait(for: .seconds(120))
            try await site.expectFindings(["wrong-key"], at: [1, 2, 3], within: .zero)
            try await Player.play(["stop agent 3", "start agent 3", "agree"], at: site)
        }
    }

    @Test func `workers, tag and address decide whether a pair is healthy`() async throws {
        var options = SiteOptions()
        options.nodes = 1...2
        options.tagOwner = 1
        options.hasFloatingAddress = true
        try await AgentCluster.run(options) { site in
            let servers = await site.servers.mapValues(\.model)
            func moveAddress(to holder: Int32) {
                for id in servers.keys {
                    site.network.host(id).interface.addresses = id == holder ? [SimulatedServer.floatingAddress] : []
                }
            }
            func takeovers() async throws -> [String] {
                let list = try await site.agents[1]?.get("/v1/findings")?.first?["takeovers"]?.array ?? []
                return list.map { "\($0["node"]?.text ?? "") \($0["state"]?.string ?? "")" }
            }
            moveAddress(to: 1)
            try await Player.play(["agents"], at: site)
            #expect(try await takeovers() == ["2 ready"])

            moveAddress(to: 2)
            try await site.expectFindings(["missing-address"], at: [1, 2], within: .seconds(15))
            try await servers[2]?.node.activate(tag: "vip")
            try await site.expectAgreement(within: .seconds(8))

            servers[1]?.state.act { $0.areWorkersBlocked = true }
            try await site.expectFindings(["blocked-workers"], at: [1, 2], within: .seconds(30))
            #expect(try await takeovers() == ["1 impossible"])
            servers[1]?.state.act { $0.areWorkersBlocked = false }
            try await site.expectAgreement(within: .seconds(20))
        }
    }
}
