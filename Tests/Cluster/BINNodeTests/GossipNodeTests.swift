import BINCluster
import BINGossip
import BINMessages
import BINNode
import BINTransport
import BINWire
import Foundation
import Logging
import NIOCore
import ServiceLifecycle
import TestSupport
import Testing

/// Gossip members with sockets and disks, at 127.0.0.1, 127.0.0.2 and so on, on one port, with five rounds per second.
private struct GossipCluster {
    let port = TestPort.next()
    let folder: URL

    init() throws {
        folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    }

    func url(_ id: Int32) -> BINEndpoint { BINEndpoint(host: "127.0.0.\(id)", port: port) }

    func memory(_ id: Int32) -> String { folder.appendingPathComponent("\(id)").path }

    func node(
        _ id: Int32, knows: [Int32], _ configure: (inout GossipNode.Configuration) -> Void = { _ in }
    ) throws -> GossipNode {
        var member = GossipConfiguration(cluster: 1, node: id, url: url(id))
        member.neighbours = knows.map { url($0) }
        member.timing = GossipTiming(interval: .milliseconds(200))
        member.timing.storeInterval = .milliseconds(200)
        var configuration = GossipNode.Configuration(member: member)
        configuration.memory = memory(id)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        configure(&configuration)
        return try GossipNode(configuration)
    }
}

private func sees(_ node: GossipNode, _ others: [Int32], as status: MemberStatus = .alive) async -> Bool {
    let members = await node.members
    return others.allSatisfy { id in members.contains { $0.node == id && $0.status == status } }
}

@Suite(.timeLimit(.minutes(2)), .serialized) struct GossipNodeTests {
    @Test func `nodes that know one neighbour learn of all nodes and their values`() async throws {
        let cluster = try GossipCluster()
        let nodes = try (Int32(1)...4).map { try cluster.node($0, knows: $0 == 1 ? [] : [1]) }
        let changes = nodes[3].stateChanges()
        try await running(nodes) {
            for node in nodes { #expect(await happens { await sees(node, [1, 2, 3, 4]) }) }
            try await nodes[1].set(Array("trunk".utf8), to: Array("up".utf8))
            #expect(await happens { await nodes[3].value(Array("trunk".utf8), of: 2) == Array("up".utf8) })
            try await nodes[1].set(Array("trunk".utf8), to: nil)
            var seen: [[UInt8]?] = []
            for await change in changes where change.node == 2 && change.key == Array("trunk".utf8) {
                seen.append(change.value)
                if change.value == nil { break }
            }
            #expect(seen.last == .some(nil))
            #expect(await nodes[0].hasJoined)
        }
    }

    @Test func `changes reach all nodes before the next round`() async throws {
        let cluster = try GossipCluster()
        let nodes = try (Int32(1)...4).map {
            try cluster.node($0, knows: $0 == 1 ? [] : [1]) {
                $0.member.timing = GossipTiming(interval: .seconds(4))
            }
        }
        try await running(nodes) {
            for node in nodes {
                #expect(await happens { await sees(node, [1, 2, 3, 4]) })
                #expect(await happens { await node.hasJoined })
            }
            let start = ContinuousClock.now
            for change in Int32(0)..<20 {
                let (writer, value) = (change % 4 + 1, Array("change \(change)".utf8))
                try await nodes[Int(writer) - 1].set([1], to: value)
                for node in nodes { #expect(await happens { await node.value([1], of: writer) == value }) }
            }
            // Rounds alone would take about a minute.
            #expect(ContinuousClock.now - start < .seconds(20))
        }
    }

    @Test func `a state too large for a datagram is sent over a stream`() async throws {
        let cluster = try GossipCluster()
        let nodes = try [cluster.node(1, knows: []), cluster.node(2, knows: [1])]
        let packets = nodes[0].packets()
        try await running(nodes) {
            #expect(await happens { await sees(nodes[0], [2]) })
            let value = [UInt8](repeating: 7, count: 5000)
            try await nodes[0].set([1], to: value)
            #expect(await happens { await nodes[1].value([1], of: 1) == value })
            for await packet in packets where packet.isSent && packet.bytes > 5000 {
                #expect(packet.isStream && packet.kind == .gossipDelta)
                break
            }
        }
    }

    @Test func `a node that leaves is known as left at once, and the next node takes its flag`() async throws {
        let cluster = try GossipCluster()
        let flag = FlagConfiguration("vip", preferred: [1, 2])
        let one = try cluster.node(1, knows: []) { $0.member.flags = [flag] }
        let two = try cluster.node(2, knows: [1]) { $0.member.flags = [flag] }
        let ownership = two.ownership(of: "vip")
        try await running([two]) {
            let first = try await running([one]) {
                #expect(await happens { await one.owns("vip") != nil })
                #expect(await happens { await two.owner(of: "vip")?.node == 1 })
                return await one.owns("vip")
            }
            #expect(await happens { await sees(two, [1], as: .left) })
            for await change in ownership {
                guard case .acquired(let fence) = change else { continue }
                #expect(fence > first ?? .max)
                break
            }
        }
    }

    @Test func `a node that is shut down gracefully informs the others`() async throws {
        let cluster = try GossipCluster()
        let one = try cluster.node(1, knows: [])
        let two = try cluster.node(2, knows: [1])
        try await running([one]) {
            let services = ServiceGroup(
                services: [two], logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await services.run() }
                // A leaving node informs only the nodes that it knows, so both must know each other.
                #expect(await happens { await sees(one, [2]) })
                #expect(await happens { await sees(two, [1]) })
                await services.triggerGracefulShutdown()
                try await group.waitForAll()
            }
            #expect(await happens { await sees(one, [2], as: .left) })
        }
    }

    @Test func `after a restart, nodes find each other from their disks, even without their neighbour`() async throws {
        let cluster = try GossipCluster()
        let first = try (Int32(1)...3).map {
            try cluster.node($0, knows: $0 == 1 ? [] : [1]) { $0.leavesAtEnd = false }
        }
        let generations = try await running(first) {
            for node in first { #expect(await happens { await sees(node, [1, 2, 3]) }) }
            for id in Int32(1)...3 {
                #expect(
                    await happens {
                        FileManager.default.contents(atPath: cluster.memory(id)).map { $0.count > 90 } ?? false
                    })
            }
            return await [first[0].generation, first[1].generation, first[2].generation]
        }
        // The configured neighbour does not return.
        let second = try (Int32(2)...3).map { try cluster.node($0, knows: [1]) }
        try await running(second) {
            for node in second { #expect(await happens { await sees(node, [2, 3]) }) }
            #expect(await second[0].generation > generations[1])
        }
    }

    @Test func `a quorum flag has one owner among three voters, and each voter stores its memory`() async throws {
        let cluster = try GossipCluster()
        let flag = FlagConfiguration("vip", preferred: [1, 2, 3], policy: .quorum)
        let nodes = try (Int32(1)...3).map { id in
            try cluster.node(id, knows: id == 1 ? [] : [1]) { $0.member.flags = [flag] }
        }
        try await running(nodes) {
            #expect(await happens { await nodes[0].owns("vip") != nil })
            let fence = await nodes[0].owns("vip")
            #expect(await happens { await nodes[2].owner(of: "vip")?.fence == fence })
            #expect(await nodes[1].owns("vip") == nil)
        }
        for id in Int32(1)...3 {
            let bytes = try #require(FileManager.default.contents(atPath: cluster.memory(id)))
            #expect(GossipMember.owner(ofMemory: Array(bytes)) ?? (0, 0) == (1, id))
        }
    }

    @Test func `a node that cannot write to its disk neither grants nor gets a lease`() async throws {
        let cluster = try GossipCluster()
        let flag = FlagConfiguration("vip", preferred: [1, 2], policy: .quorum)
        let one = try cluster.node(1, knows: []) { $0.member.flags = [flag] }
        let two = try cluster.node(2, knows: [1]) {
            $0.member.flags = [flag]
            $0.memory = "/nowhere/memory"
        }
        try await running([one, two]) {
            #expect(await happens { await sees(one, [2]) })
            // A healthy cluster needs less than five seconds to choose the owner.
            try await Task.sleep(for: .seconds(5))
            #expect(await one.owns("vip") == nil)
            #expect(await two.owns("vip") == nil)
        }
    }

    @Test func `the memory of another node and damaged memory are refused`() throws {
        let cluster = try GossipCluster()
        try Data([1, 2, 3]).write(to: URL(fileURLWithPath: cluster.memory(1)))
        #expect(
            throws: GossipMemoryError.unreadable(
                path: cluster.memory(1), reason: "it is damaged, or another kind of file")
        ) {
            try cluster.node(1, knows: [])
        }
        let now = Instant(nanoseconds: 1, unixSeconds: 1_700_000_000)
        var member = GossipMember(
            GossipConfiguration(cluster: 1, node: 7, url: cluster.url(7)), seed: 1, at: now)
        member.start(at: now)
        for case .store(let bytes) in member.actions {
            try Data(bytes).write(to: URL(fileURLWithPath: cluster.memory(2)))
        }
        #expect(throws: GossipMemoryError.anothers(path: cluster.memory(2), cluster: 1, node: 7)) {
            try cluster.node(2, knows: [])
        }
    }

    @Test func `without a key or TLS, a node listens only on loopback addresses unless strangers are admitted`() throws
    {
        var configuration = GossipNode.Configuration(
            member: GossipConfiguration(cluster: 1, node: 1, url: BINEndpoint(host: "192.0.2.1", port: 5555)))
        #expect(throws: GossipFault.exposed(host: "192.0.2.1")) { try GossipNode(configuration) }
        for host in ["127.0.0.9", "::1", "localhost"] {
            configuration.listenHost = host
            _ = try GossipNode(configuration)
        }
        configuration.listenHost = "0.0.0.0"
        #expect(throws: GossipFault.exposed(host: "0.0.0.0")) { try GossipNode(configuration) }
        #if Sodium
            var keyed = configuration
            keyed.keys = try GossipKeys(parsing: String(repeating: "07", count: 32))
            _ = try GossipNode(keyed)
        #endif
        configuration.admitsStrangers = true
        _ = try GossipNode(configuration)
    }

    @Test(arguments: [Int64(0), 2_114_380_800])
    func `a node refuses to start while its clock is obviously wrong`(time: Int64) throws {
        let configuration = GossipNode.Configuration(
            member: GossipConfiguration(cluster: 1, node: 1, url: BINEndpoint(host: "127.0.0.1", port: 5555)))
        #expect(throws: GossipFault.wrongClock(unixSeconds: time)) { try configuration.check(at: time) }
        try configuration.check(at: 2_114_380_799)
    }

    #if TLS
        /// All nodes have a certificate that names nodes 3 and 4. Node 6 does not use it.
        @Test(arguments: [Int32(5), 6])
        func `packets are refused if no certificate names their sender`(stranger: Int32) async throws {
            let cluster = try GossipCluster()
            func url(_ id: Int32) -> BINEndpoint {
                BINEndpoint(id == 6 ? .bin : .bins, host: "127.0.0.1", port: cluster.port + Int(id))
            }
            func node(_ id: Int32, knows neighbour: Int32) throws -> GossipNode {
                try cluster.node(id, knows: []) { configuration in
                    configuration.member.url = url(id)
                    configuration.member.neighbours = [url(neighbour)]
                    configuration.tls = TLSOptions(
                        certificateChain: .text(NodeCertificate.certificate), privateKey: .text(NodeCertificate.key),
                        trustRoots: .text(NodeCertificate.certificate))
                }
            }
            let nodes = try [node(3, knows: stranger), node(4, knows: 3), node(stranger, knows: stranger)]
            let events = nodes[0].events()
            try await running(nodes) {
                #expect(await happens { await sees(nodes[0], [4]) })
                for await event in events where event.event == .refused(.wrongCertificate) { break }
                #expect(await nodes[0].info(of: stranger) == nil)
            }
        }
    #endif

    #if Sodium
        private static let keys = ["01", "02"].map { String(repeating: $0, count: 32) }

        @Test func `a key is replaced while all members run`() async throws {
            let cluster = try GossipCluster()
            let (old, new) = (Self.keys[0], Self.keys[1])
            let first = try GossipKeys(parsing: old)
            let nodes = try (Int32(1)...3).map { try cluster.node($0, knows: $0 == 1 ? [] : [1]) { $0.keys = first } }
            let events = nodes.map { $0.events() }
            try await running(nodes) {
                for node in nodes { #expect(await happens { await sees(node, [1, 2, 3]) }) }
                for (step, text) in ["\(old)\n\(new)", "\(new)\n\(old)", new].enumerated() {
                    let keys = try GossipKeys(parsing: text)
                    for node in nodes { await node.use(keys) }
                    let value = [UInt8(step)]
                    for node in nodes { try await node.set([1], to: value) }
                    for node in nodes {
                        for id in Int32(1)...3 { #expect(await happens { await node.value([1], of: id) == value }) }
                    }
                }
            }
            for stream in events {
                for await event in stream {
                    #expect(event.event != .refused(.unreadable))
                    if case .memberDown(let node) = event.event { Issue.record("node \(node) is down") }
                }
            }
        }

        /// A running node, and the number of members that it reported as down.
        private struct RunningNode {
            let node: GossipNode
            let run: Task<Void, any Error>
            let downs: Task<Int, Never>

            init(_ node: GossipNode) {
                let events = node.events()
                self.node = node
                run = Task { try await node.run() }
                downs = Task {
                    await events.reduce(0) { count, event in
                        if case .memberDown = event.event { count + 1 } else { count }
                    }
                }
            }

            func stop() async throws {
                run.cancel()
                try await run.value
                #expect(await downs.value == 0)
            }
        }

        /// Waits until all nodes know the current process run of each other.
        private func meet(_ nodes: [RunningNode]) async {
            for one in nodes {
                for (index, other) in nodes.enumerated() {
                    let generation = await other.node.generation
                    let knows = await happens {
                        let info = await one.node.info(of: Int32(index + 1))
                        return info?.status == .alive && info?.generation == generation
                    }
                    #expect(knows)
                }
            }
        }

        @Test func `keys are introduced while other members run`() async throws {
            let cluster = try GossipCluster()
            let keys = try GossipKeys(parsing: Self.keys[0])
            // Nodes on a busy machine can be late with their answers, but must not count as down.
            let patience = Duration.seconds(30)
            var nodes = try (Int32(1)...3).map {
                RunningNode(try cluster.node($0, knows: [$0 % 3 + 1]) { $0.member.timing.suspicion = patience })
            }
            defer { for node in nodes { node.run.cancel() } }
            for accepts in [true, false] {
                for index in nodes.indices {
                    await meet(nodes)
                    try await nodes[index].stop()
                    let id = Int32(index + 1)
                    nodes[index] = RunningNode(
                        try cluster.node(id, knows: [id % 3 + 1]) {
                            $0.keys = keys
                            $0.acceptsUnencrypted = accepts
                            $0.member.timing.suspicion = patience
                        })
                }
            }
            await meet(nodes)
            let events = nodes[0].node.events()
            let stranger = RunningNode(try cluster.node(4, knows: [1]))
            for await event in events where event.event == .refused(.unreadable) { break }
            #expect(await nodes[0].node.info(of: 4) == nil)
            for node in nodes + [stranger] { try await node.stop() }
        }

        @Test func `nodes with a common key form a gossip, and packets of others do not reach it`() async throws {
            let cluster = try GossipCluster()
            let (old, new) = (Self.keys[0], Self.keys[1])
            // The key is being replaced. Node 1 still encrypts with the old key, node 2 with the new one.
            let keys = try [GossipKeys(parsing: "\(old)\n\(new)"), GossipKeys(parsing: "\(new)\n\(old)")]
            let nodes = try [
                cluster.node(1, knows: []) { $0.keys = keys[0] }, cluster.node(2, knows: [1]) { $0.keys = keys[1] },
            ]
            let stranger = try cluster.node(3, knows: [1])
            let events = nodes[0].events()
            try await running(nodes + [stranger]) {
                #expect(await happens { await sees(nodes[0], [2]) })
                #expect(await happens { await sees(nodes[1], [1]) })
                // Too long for a datagram once it is encrypted.
                let value = [UInt8](repeating: 7, count: 1300)
                try await nodes[0].set([1], to: value)
                #expect(await happens { await nodes[1].value([1], of: 1) == value })
                for await event in events where event.event == .refused(.unreadable) { break }
                #expect(await nodes[0].info(of: 3) == nil)
                #expect(await stranger.members.count == 1)
            }
        }
    #endif

    @Test func `malformed packets are refused, and the node continues`() async throws {
        let cluster = try GossipCluster()
        let one = try cluster.node(1, knows: [2])
        let events = one.events()
        let traffic = one.packets()
        try await running([one]) {
            // Datagrams are lost until the node has opened its socket, which its first packet shows.
            for await _ in traffic { break }
            let sender = try await UDPTransport.bind(to: BINEndpoint(.udp, host: "127.0.0.9", port: 0))
            defer { sender.close() }
            let junk = try packet("ext-gossip", 7)
            let target = try SocketAddress(ipAddress: "127.0.0.1", port: Int(cluster.port))
            for _ in 0..<20 { try await sender.send(junk, to: target) }
            for await event in events where event.event == .refused(.malformed) { break }
            try await one.set([1], to: [2])
            #expect(await one.value([1], of: 1) == [2])
        }
    }
}
