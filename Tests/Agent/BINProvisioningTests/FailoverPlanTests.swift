import BINGossip
import BINMessages
import BINProvisioning
import BINWire
import Testing

@testable import ManagementProtocol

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

    @Test func `a tag needs only the majority of the site that has its servers`() throws {
        let tags = "tags: [{name: a, preference: [1]}, {name: b, preference: [1, 2], policy: available}]\n"
        let sited = try plan(tags + "sites: {east: [1, 3], west: [2]}\nstate: on\n" + Self.nodes)
        let gossip = sited.gossip(of: sited.nodes[0])
        #expect(
            gossip.flags.map(\.electors) == [[1, 3], [1, 2, 3]] && gossip.flags.map(\.policy) == [.quorum, .available])
        #expect(gossip.site == "east" && sited.state?.cache == "local")
        #expect(sited.weaknesses.first?.hasPrefix("two nodes of the site east need a witness") == true)
        for wrong in ["sites: {east: [1, 9]}", "sites: {east: [1, 1]}", "sites: [1]", "state: {cache: 'a b'}"] {
            #expect(throws: ProvisioningError.self) { try plan(tags + wrong + "\n" + Self.nodes) }
        }
    }

    @Test func `a draft has ports of its cluster, its sites, and parameters for servers without a table`() throws {
        var listing = ClusterListing(node: 1, tags: ["ping-east": false, "vip": false])
        listing.isDynamic = true
        var draft = FailoverPlan.Draft(cluster: 2, listing)
        for id in Int32(1)...4 { draft.servers[id] = BINEndpoint(host: "10.0.0.\(id)", port: 5555) }
        (draft.tags, draft.management) = (["ping-east", "vip"], "fifo:/run/mi?reply-dir=/run")
        draft.sites = [("east", [1, 2], "10.0.0.5"), ("west", [3, 4], "10.0.0.6")]
        let drafted = try plan(draft.text)
        #expect(drafted.tags.map(drafted.voters) == [[1, 2, 5], [1, 2, 3, 4, 5, 6]])
        #expect(drafted.nodes.allSatisfy { $0.gossip.port == 5660 && $0.server?.memberURL.port ?? 5656 == 5656 })
        #expect(
            draft.text.contains("cluster_id=2, node_id=11, url=bin:10.0.0.1:5656") && !draft.text.contains("INSERT"))
    }

    @Test func `the URL of a database is refused without its password`() {
        let error = #expect(throws: ProvisioningError.self) {
            try ProvisioningFile(path: "mysql://opensips:secret@localhost/opensips").read(
                cluster: 1, node: 9, release: nil)
        }
        #expect(error?.description.contains("--mi") == true && error?.description.contains("secret") == false)
    }

    @Test func `a tag may be written as on a server`() throws {
        #expect(try plan("tags: [{name: vip/7, preference: [1]}]\ncluster: 7\n" + Self.nodes).tags[0].name == "vip")
    }

    @Test func `a draft fits the server once it lists the members`() throws {
        func peer(_ host: Int, _ port: Int) -> ClusterListing.Peer {
            .init(url: BINEndpoint(host: "10.0.0.\(host)", port: port), link: .up, isEnabled: true, isReachable: true)
        }
        var listing = ClusterListing(node: 2, peers: [1: peer(1, 5555), 11: peer(7, 5555)], tags: ["it's": true])
        var draft = FailoverPlan.Draft(cluster: 1, listing)
        draft.servers = [1: try #require(peer(1, 5555).url), 2: try #require(peer(2, 5555).url)]
        (draft.tags, draft.management) = (["it's"], "fifo:/tmp/opensips_fifo")
        let plan = try plan(draft.text)
        #expect(
            plan.tags[0].preference == [2, 1] && plan.nodes.map(\.server?.member) == [12, 13]
                && plan.weaknesses.count == 1)
        #expect(plan.differences(from: [1: listing], on: 2, isSame: ==).count == 2)
        (listing.peers[12], listing.peers[13]) = (peer(1, 5556), peer(2, 5556))
        #expect(plan.differences(from: [1: listing], on: 2, isSame: ==) == [])
        listing.tags = ["its": false]
        #expect(plan.differences(from: [1: listing], on: 2, isSame: ==) == ["the server has no tag it's, but its"])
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
        ("tagz: 1", "line 1: unknown key 'tagz': did you mean 'tags'?"),
        ("nodes: [{id: 3, ip: 10.0.0.3/8}]", "line 1: ip needs an address or a host name, not '10.0.0.3/8'"),
        ("nodes: [{id: 3, ip: }]", "line 1: ip needs an address or a host name"),
        ("tags: [{name: a}]\nnodes: [{id: 2, ip: a}, {id: 3, ip: a}]", "nodes 2 and 3 have the same ip and port"),
        ("tags: [{name: vip/2}]", "line 1: the tag vip/2 is not in cluster 1, which the file names"),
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
