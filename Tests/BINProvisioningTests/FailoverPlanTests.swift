import BINGossip
import BINProvisioning
import BINWire
import Testing

@Suite struct FailoverPlanTests {
    private static let nodes = """
        nodes:
          - {id: 1, bin: "bin:10.0.0.1:5555", mi: "http://10.0.0.1:8888/mi", ip: 10.0.0.1, member: 11, member-port: 5556}
          - {id: 2, bin: "bin:10.0.0.2:5555", mi: "http://[::1]:8888/mi", ip: 10.0.0.12, port: 6000, member: 12}
          - {id: 3, ip: 10.0.0.3}
        """

    private func plan(_ text: String) throws(ProvisioningError) -> FailoverPlan {
        try FailoverPlan(yaml: Array(text.utf8))
    }

    @Test func `a plan names servers, witnesses and tags`() throws {
        let plan = try plan(
            """
            lease: 0.5
            tags:
              - {name: vip, preference: [2, 1], back-after: 300, started: "ip addr add", ended: "ip addr del"}
            \(Self.nodes)
            """)
        let server = try #require(plan.nodes[0].server)
        #expect(server.memberURL.description == "bin:10.0.0.1:5556")
        #expect("\(server.management)".hasSuffix(":8888/mi"))
        #expect(plan.nodes[1].server.map { "\($0.management)" } == "http://[::1]:8888/mi")
        #expect(plan.nodes[1].server?.memberURL.description == "bin:10.0.0.12:5555")
        #expect(plan.nodes[2].server == nil && plan.nodes[2].gossip.port == FailoverPlan.defaultPort)
        #expect(plan.tags[0].handBack == .seconds(300) && plan.tags[0].ended == "ip addr del")
        let gossip = plan.gossip(of: plan.nodes[0])
        #expect(gossip.flags[0].preferred == [2, 1] && gossip.flags[0].electors == [1, 2, 3])
        #expect(gossip.timing.lease == .milliseconds(500) && gossip.neighbours.count == 2)
    }

    @Test(arguments: [
        ("tags: [{name: vip, preference: [1]}]", "the file needs nodes and tags"),
        ("tags: [{name: vip, preference: [3]}]\n" + nodes, "the tag vip names node 3, which is not a listed server"),
        (
            "tags: [{name: vip, preference: [1, 1]}]\n" + nodes,
            "the preference of the tag vip must name each server once"
        ),
        ("lease: 0.1\n" + nodes, "line 1: a number of seconds from 0.3 to 60.0 is expected"),
        ("tags: [{name: vip, preference: [1]}, {name: vip, preference: [2]}]\n" + nodes, "the tag vip is listed twice"),
        ("tagz: 1", "line 1: unknown key 'tagz'"),
        (
            #"nodes: [{id: 1, bin: "bin:10.0.0.1:5555", ip: 10.0.0.1}]"#,
            "line 1: node 1 needs bin, mi and member; a witness has none of them"
        ),
        (
            #"nodes: [{id: 1, bin: "bin:10.0.0.1:5555", mi: "http://a/mi", ip: 10.0.0.1, member: 11}]"#,
            "line 1: node 1 needs a member-port, because the server itself uses bin:10.0.0.1:5555"
        ),
        (
            #"nodes: [{id: 1, mi: "10.0.0.1:8888"}]"#,
            "line 1: the address of a management interface is expected: fifo:FILE, udp:HOST:PORT, unix:FILE, or a URL such as http://127.0.0.1:8888/mi"
        ),
    ])
    func `a mistake is named`(text: String, sentence: String) {
        #expect(throws: ProvisioningError(sentence)) { try plan(text) }
    }
}
