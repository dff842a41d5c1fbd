import BINCluster
import BINFailover
import BINFormats
import BINGossip
import BINManagement
import BINMessages
import BINNode
import BINServices
import BINTransport
import BINWire
import Logging
import NIOHTTP1
import ServiceLifecycle
import TestSupport
import Testing

@testable import BINWeb

/// Three servers with a sharing tag each may have, and a failover node beside each of them.
///
/// The servers are members of this package that obey the announcements of others, as OpenSIPS does. Server N is at
/// 127.0.0.N, and its failover node at 127.0.0.1N.
private struct Site {
    static let tag: WireName = "vip"
    static let lease = Duration.seconds(2)
    let port = TestPort.next()
    private let log = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    private func url(_ id: Int32, _ offset: Int = 0) -> BINEndpoint {
        BINEndpoint(host: "127.0.0.\(id)", port: port + offset)
    }

    private func member(_ id: Int32) throws -> ClusterNode {
        var member = MemberConfiguration(cluster: 1, node: id, url: url(id), release: .newest)
        member.becomeFullMember()
        let others: [Int32] = [1, 2, 3, 11, 12, 13].filter { $0 != id }
        member.nodes = others.map { NodeConfiguration(node: $0, url: url($0)) }
        member.tags = id < 10 ? [TagConfiguration(Self.tag)] : []
        member.permissions.yieldsTags = true
        // A server always gives way to an announcement.
        member.timing.glareWindow = .zero
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = log
        return try ClusterNode(configuration)
    }

    /// Returns a server and its management interface.
    func server(_ id: Int32) async throws -> (ClusterNode, HTTPListener) {
        let node = try member(id)
        var configuration = HTTPListener.Configuration(HostAndPort("127.0.0.\(id)", port + 1))
        configuration.logger = log
        let listener = try await HTTPListener.bind(configuration) { request in
            let command = try? JSONParser.parse(request.body)
            switch command?["method"]?.string {
            case "clusterer_list_shtags":
                let tags = await node.snapshot.tags.map {
                    #"{"Tag":"\#($0.name)","Cluster":1,"State":"\#($0.isActive ? "active" : "backup")"}"#
                }
                return .json(#"{"jsonrpc":"2.0","result":[\#(tags.joined(separator: ","))],"id":1}"#)
            case "clusterer_list_cap":
                return .json(#"{"result":{"Clusters":[{"cluster_id":1,"Capabilities":[]}]},"id":1}"#)
            case "clusterer_shtag_set_active" where command?["params"] == .array([.string("vip/1")]):
                try? await node.activate(tag: Self.tag)
                return .json(#"{"result":"OK","id":1}"#)
            default: return .json(#"{"error":{"code":-32601,"message":"Method not found"},"id":1}"#)
            }
        }
        return (node, listener)
    }

    func failover(_ id: Int32) throws -> FailoverNode {
        var gossip = GossipConfiguration(cluster: 1, node: id, url: url(id + 10, 2))
        gossip.neighbours = (1...3).filter { $0 != id }.map { url($0 + 10, 2) }
        gossip.flags = [FlagConfiguration(Self.tag, preferred: [1, 2, 3], policy: .quorum)]
        gossip.timing = GossipTiming(interval: .milliseconds(200))
        gossip.timing.lease = Self.lease
        var configuration = GossipNode.Configuration(member: gossip)
        configuration.logger = log
        var failover = FailoverNode.Configuration(cluster: 1, server: id, tags: [Self.tag], lease: Self.lease)
        failover.otherServers = (1...3).filter { $0 != id }
        failover.logger = log
        return FailoverNode(
            failover, gossip: try GossipNode(configuration), cluster: try member(id + 10),
            server: ManagementClient(HostAndPort("127.0.0.\(id)", port + 1), path: "/mi"))
    }
}

/// Services that run in the background until they are stopped, the last one first.
private struct Running {
    private let task: Task<Void, any Error>
    private let group: ServiceGroup

    init(_ services: [any Service]) {
        let group = ServiceGroup(
            configuration: .init(
                services: services.map { .init(service: $0, successTerminationBehavior: .gracefullyShutdownGroup) },
                logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }))
        self.group = group
        task = Task { try await group.run() }
    }

    /// Ends the services as in a crash.
    func kill() async {
        task.cancel()
        _ = await task.result
    }

    func stop() async throws {
        await group.triggerGracefulShutdown()
        try await task.value
    }
}

@Suite(.timeLimit(.minutes(10)), .serialized) struct FailoverTests {
    @Test func `a tag moves when its server dies, when an operator orders it, and when its node stops`() async throws {
        let site = Site()
        var servers: [(node: ClusterNode, running: Running)] = []
        var nodes: [(node: FailoverNode, running: Running)] = []
        for id in Int32(1)...3 {
            let (node, listener) = try await site.server(id)
            servers.append((node, Running([node, listener])))
            let failover = try site.failover(id)
            nodes.append((failover, Running([failover.gossip, failover.cluster, failover])))
        }
        /// Waits until exactly one of the servers has the tag, and it is one of `expected`.
        func tagMoves(
            to expected: Set<Int32>, alive: Set<Int32> = [1, 2, 3], within limit: Duration = busyLimit
        ) async -> Bool {
            await happens(within: limit) {
                var owners: Set<Int32> = []
                for id in alive where await servers[Int(id) - 1].node.snapshot.tags.contains(where: \.isActive) {
                    owners.insert(id)
                }
                return owners.count == 1 && owners.isSubset(of: expected)
            }
        }
        let site2 = FailoverSite([.init(1, nodes[1].node.gossip, nodes[1].node)], metrics: PrometheusRegistry())
        func put(_ path: String, _ body: String, method: HTTPMethod = .PUT) async throws {
            let request = try #require(HTTPRequest(method, target: path, body: Array(body.utf8)))
            #expect(await site2.respond(request).status == .ok)
        }
        /// Moves the tag. On a busy machine a server may not be ready when it gets the order, which then ends without effect.
        func move(to id: Int32, alive: Set<Int32> = [1, 2, 3]) async throws -> Bool {
            for _ in 1...10 {
                // The node refuses the order as long as it believes that the server is down or drained.
                let request = try #require(HTTPRequest(.PUT, target: "/tags/vip", body: Array("\(id)".utf8)))
                #expect(await happens { await site2.respond(request).status == .ok })
                if await tagMoves(to: [id], alive: alive, within: .seconds(9)) { return true }
            }
            return false
        }
        // On a busy machine, a less preferred node may be ready first. It then keeps the tag.
        #expect(await tagMoves(to: [1, 2, 3]), "one server gets the tag")
        #expect(try await move(to: 1), "an order that another node received moves the tag")

        // An operator activates the tag by hand. The node that has the lease takes it back.
        try await servers[2].node.activate(tag: Site.tag)
        #expect(await tagMoves(to: [1]))

        try await put("/drained/1", "")
        #expect(await tagMoves(to: [2, 3]), "a drained server gives the tag up")
        try await put("/drained/1", "", method: .DELETE)
        #expect(try await move(to: 1), "a server that is no longer drained can have the tag")

        await servers[0].running.kill()
        #expect(await tagMoves(to: [2, 3], alive: [2, 3]), "server 1 has died, but its failover node works")

        #expect(try await move(to: 2, alive: [2, 3]))
        try await nodes[1].running.stop()
        #expect(await tagMoves(to: [3], alive: [2, 3]), "the node of server 2 handed the tag over")
        await nodes[0].running.kill()
        let site3 = FailoverSite([.init(1, nodes[2].node.gossip, nodes[2].node)], metrics: PrometheusRegistry())
        let order = try #require(HTTPRequest(.PUT, target: "/tags/vip", body: Array("3".utf8)))
        #expect(await happens { await site3.respond(order).status == .conflict }, "node 3 has lost the majority")
        await nodes[2].running.kill()
        for server in servers.dropFirst() { await server.running.kill() }
    }

    @Test func `a lone node reports what it lacks, and takes orders only with the token`() async throws {
        let site = FailoverSite([.init(1, try Site().failover(1).gossip)], metrics: PrometheusRegistry())
        func text(_ path: String) async throws -> String {
            let response = await site.respond(try #require(HTTPRequest(.GET, target: path, body: [])))
            guard case .bytes(let bytes) = response.body else { return "" }
            return String(decoding: bytes, as: UTF8.self)
        }
        #expect(
            try await text("/failover").contains(
                #"["this node does not see a majority of the nodes","the tag vip has no owner"]"#))
        #expect(try await text("/metrics").contains(#"bin_failover_majority{cluster="1"} 0"#))
        var request = try #require(HTTPRequest(.PUT, target: "/drained/1", body: []))
        request.has = { $0 <= .records }
        #expect(await site.respond(request).status == .unauthorized)
        request.has = { $0 <= .write }
        #expect(await site.respond(request).status == .ok)
        (request.path, request.body) = ("/tags/vip", Array("1".utf8))
        #expect(await site.respond(request).status == .conflict, "the server is drained")
    }

    @Test func `a server gives up its tags after its failover node has died`() async throws {
        let site = Site()
        let (server, listener) = try await site.server(1)
        let running = Running([server, listener])
        #expect(await happens { (try? await server.activate(tag: Site.tag)) != nil })
        let failover = try site.failover(1)
        let member = Running([failover.cluster])
        let management = ManagementClient(HostAndPort("127.0.0.1", site.port + 1), path: "/mi")
        // The member opens its port in the background.
        #expect(
            await happens {
                (try? await FailoverNode.fence(
                    [Site.tag], on: 1, of: 1, through: failover.cluster, management, within: .seconds(1))) == true
            })
        #expect(await server.snapshot.tags.allSatisfy { !$0.isActive })
        await member.kill()
        await running.kill()
        #expect(
            try await FailoverNode.fence(
                [], on: 1, of: 1, through: failover.cluster, management, within: .seconds(1)),
            "a server that does not run has no tags")
    }
}
