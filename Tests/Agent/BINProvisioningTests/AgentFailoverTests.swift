import BINCluster
import BINGossip
import BINMessages
import BINProvisioning
import BINWire
import ManagementProtocol
import Testing

@Suite struct AgentFailoverTests {
    private let url = BINEndpoint(host: "10.0.0.1", port: 5581)

    private func read(_ text: String) throws(ProvisioningError) -> Provisioning {
        try Provisioning(yaml: Array(text.utf8))
    }

    @Test func `tags with a preference belong to the agent`() throws {
        let settings = try read(
            """
            agent: {row: "9=bin:127.0.0.1:5566"}
            tags: [own, {name: vip/7, preference: [2, 1], back-after: 5}]
            failover: {lease: 3, sip: none, witnesses: [4, {id: 3, ip: 10.0.0.3}]}
            """)
        #expect(
            settings.tags.map(\.name) == ["own"] && settings.failover.cluster == 7
                && settings.failover.sip == .some(nil))
        #expect(settings.agent.row == LoopbackNode("9=bin:127.0.0.1:5566").map { .stated($0) })
        let plan = try #require(settings.failover.plan(for: 1, at: url, in: 7))
        let gossip = plan.gossip(of: try plan.node(1))
        #expect(
            gossip.flags.map { $0.electors.sorted() } == [[1, 2, 3, 4]] && gossip.flags.first?.preferred == [2, 1])
        #expect(gossip.neighbours == [BINEndpoint(host: "10.0.0.3", port: 5581)] && gossip.timing.lease == .seconds(3))
        #expect(settings.failover.plan(for: 5, at: url, in: 7) == nil)
        #expect(try read("tags: failover.yaml").failover.planFile == "failover.yaml")
        #expect(try read("tags: [{name: vip, active: true}]").failover.isEmpty)
    }

    @Test(arguments: [
        ("tags: [{name: vip, preferences: [1]}]", "did you mean 'preference'"),
        ("tags: [{name: vip, started: x}]", "must name each server once"),
        ("tags: [{name: a/1, preference: [1]}, {name: b/2, preference: [1]}]", "is not in cluster 1"),
        ("tags: [{name: vip, preference: [1, 2]}]\nfailover: {witnesses: [2]}", "the witness 2"),
        ("failover: {lease: 3}", "needs a list of tags"), ("agent: {row: '9=bin:10.0.0.9:5566'}", "a loopback address"),
    ])
    func `a mistake is named`(text: String, words: String) {
        let error = #expect(throws: ProvisioningError.self) { try read(text) }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }
}
