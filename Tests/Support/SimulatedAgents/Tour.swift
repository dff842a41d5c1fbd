import BINFormats
import BINMember
package import BINWeb
import BINWire
import ManagementProtocol
import Scheduling
import SimulatedHosts

/// The story of `make demo-cluster`: the owner of a sharing tag is cut off, another server takes over, and the agents heal.
package final class Tour: Sendable {
    package static let nodes: ClosedRange<Int32> = 1...3

    private let say: @Sendable (String) -> Void
    private let agents = SharedValue<[Int32: SimulatedAgent]>([:])

    private static let settings = """
        heal: on
        tags: [{name: vip, preference: [3, 2, 1]}]
        failover: {sip: none}
        programs: {publish: true, leases: [{name: billing, nodes: [1, 2, 3]}]}
        """

    /// - Parameter say: gets each line of the story.
    package init(say: @escaping @Sendable (String) -> Void) { self.say = say }

    /// Answers a request to the page or the API of an agent.
    package func respond(to request: HTTPRequest, at node: Int32) async -> HTTPResponse {
        await agents.act { $0[node] }?.respond(to: request) ?? SimulatedAgent.starting
    }

    /// Tells the story once.
    /// - Parameter isWatched: whether it runs in real time, and keeps the cluster running until the task is cancelled.
    package func run(isWatched: Bool) async throws {
        var options = SiteOptions()
        options.nodes = Self.nodes
        options.tagOwner = 3
        options.nodeTimeout = 10
        options.settings = Self.settings
        // The preparation takes less than that on the simulated clock.
        try await AgentCluster.run(options, from: Int64(NodeClock.unixMilliseconds / 1000) - 60) { site in
            try await prepare(site)
            guard isWatched else { return try await play(at: site) }
            try await site.network.followWallClock()
            try await play(at: site)
            say("The cluster keeps running. Press Ctrl-C to end it.")
            try await Alarm().wait()
        }
    }

    private func prepare(_ site: AgentCluster) async throws {
        for node in Self.nodes { try await site.startAgent(node) }
        let started = await site.agents
        agents.act { $0 = started }
        try await site.register("alice", at: 1)
        try await site.register("bob", at: 2)
        // A call without a tag would keep the loopback nodes down.
        try await Task.wait(for: .seconds(8))
        try await site.call("call-1", at: 3)
        try await site.expectAgreement()
    }

    private func play(at site: AgentCluster) async throws {
        say("The cluster is healthy. Node \(try await owner().map { "\($0)" } ?? "?") has the sharing tag vip.")
        await showRecords(of: site)
        say("\nIn 15 seconds, a network partition cuts node 3 off.")
        try await Task.wait(for: .seconds(15))

        site.network.cut(3, from: Self.nodes)
        say("Node 3 is cut off. Carol registers there, Dave registers at node 1, and Bob unregisters at node 2.")
        try await site.register("carol", at: 3)
        try await site.register("dave", at: 1)
        try await site.unregister("bob", at: 2)
        try await site.settle(within: .seconds(60)) {
            [1, 2].contains(try await owner()) ? [] : ["no server has taken over"]
        }
        say("  takeover  Node \(try await owner().map { "\($0)" } ?? "?") has the sharing tag vip.")
        try await site.settle(within: .seconds(120)) { try await findings().isEmpty ? ["there is no finding"] : [] }
        for finding in try await findings() {
            say("  finding   \(finding.text(of: "rule")): \(finding.text(of: "summary"))")
        }
        await showRecords(of: site)
        try await Task.wait(for: .seconds(10))

        site.network.mend()
        say("\nThe partition ends. Without agents, the servers would stay different.")
        try await site.expectServers(have: ["alice", "call-1", "carol", "dave"], within: .seconds(60))
        try await showRepairs()
        await showRecords(of: site)
        try await site.expectAgreement()
        say("The cluster is healthy again.")
    }

    private func list(_ name: String, at target: String, of node: Int32 = 1) async throws -> [JSONValue] {
        try await agents.act { $0[node] }?.get(target)?.first?[name]?.array ?? []
    }

    private func owner() async throws -> Int32? { try await list("tags", at: "/failover").first?["owner"]?.int32 }

    /// Returns the findings that name the partition. In its first seconds, a rule can see only one direction fail.
    private func findings() async throws -> [JSONValue] {
        try await list("findings", at: "/v1/findings").filter { ["node-down", "missing-link"].contains($0["rule"]) }
    }

    private func showRecords(of site: AgentCluster) async {
        for node in Self.nodes { say("  node \(node) has \(await site.records(on: node).joined(separator: ", "))") }
    }

    private func showRepairs() async throws {
        for node in Self.nodes {
            let repairs = try await list("repairs", at: "/v1/repairs", of: node).filter { $0["kind"] == "contact" }
            for line in Set(repairs.map { "\($0.text(of: "action"))s \($0.text(of: "aor"))" }).sorted() {
                say("  healing   The agent of node \(node) \(line).")
            }
        }
    }
}
