import BINCluster
import BINMessages
import BINNode
import BINTransport
import BINWire
import Logging
import TestSupport
import Testing

/// Nodes with sockets that are connected to each other.
@Suite(.timeLimit(.minutes(5)), .serialized) struct ClusterNodeTests {
    @Test(arguments: ["2.4.11", "3.1.17", "3.4.18", "4.0.1"])
    func `two nodes connect if one knows the other, and packets arrive in order`(release: String) async throws {
        let cluster = try Cluster(release)
        let keeper = Keeper("cachedb-local-repl")
        let one = try cluster.node(1, knows: [], handlers: [keeper])
        let two = try cluster.node(2, knows: [1])
        try await running([one, two]) {
            try await two.waitUntilUp(1, busyLimit)
            for number in Int32(0)..<500 {
                try await two.sendPaced(try packet("cachedb-local-repl", number), to: 1)
            }
            try await two.confirmAll(of: 1)
            #expect(await happens { keeper.received.count == 500 })
        }
        #expect(keeper.received.map(\.number) == Array(0..<500))
        #expect(keeper.received.allSatisfy { $0.source == 2 })
    }

    @Test func `packets that were not confirmed when a connection broke are sent again, in order`() async throws {
        let cluster = try Cluster()
        let keeper = Keeper("cachedb-local-repl", cuts: [150, 420, 421, 990])
        let one = try cluster.node(1, knows: [], handlers: [keeper])
        let two = try cluster.node(2, knows: [1])
        try await running([one, two]) {
            try await two.waitUntilLinked(1, busyLimit)
            for number in Int32(0)..<1000 {
                try await two.sendPaced(try packet("cachedb-local-repl", number), to: 1)
            }
            try await two.confirmAll(of: 1)
        }
        // Packets may arrive twice, so only the last arrival counts.
        var last: [Int32: Int] = [:]
        for (place, packet) in keeper.received.enumerated() { last[packet.number] = place }
        #expect(last.sorted { $0.value < $1.value }.map(\.key) == Array(0..<1000))
    }

    @Test func `a session notices that its ID is in use at another address`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: []) { $0.nodes = [cluster.misplaced(9)] }
        let session = try ClusterSession(cluster.configuration(9, knows: [1]))
        try await running([one]) {
            _ = await #expect(throws: SessionError.notReached(.notLinkedBack(1))) {
                try await session.run { try await $0.reach(1, within: .seconds(5)) }
            }
        }
    }

    @Test(arguments: ["2.4.11", "3.2.19", "3.6.8", "4.0.1"])
    func `a node receives all data of its donor`(release: String) async throws {
        let cluster = try Cluster(release)
        let data = (0..<2000).map { number in [UInt8](repeating: UInt8(number % 251), count: 40 + number % 100) }
        let donor = Keeper("cachedb-local-repl", gives: data)
        let requester = Keeper("cachedb-local-repl")
        let one = try cluster.node(1, knows: [2], handlers: [donor]) {
            var capability = CapabilityConfiguration("cachedb-local-repl")
            capability.isAnnounced = true
            capability.servesSync = true
            $0.capabilities = [capability]
        }
        let two = try cluster.node(2, knows: [1], handlers: [requester]) {
            var capability = CapabilityConfiguration("cachedb-local-repl")
            capability.isAnnounced = true
            capability.syncsAtStart = true
            $0.capabilities = [capability]
        }
        let events = two.events()
        let finished = try await running([one, two]) {
            for await event in events {
                if case .sync(_, .finished(let donor, let chunks)) = event.event { return (donor, chunks) }
            }
            return (nil, 0)
        }
        #expect(finished == (1, 2000))
        #expect(requester.chunks == data)
    }

    @Test(arguments: [("4.0.1", 65_516, true), ("4.0.1", 65_515, false), ("3.6.8", 65_535, false)])
    func `a packet over the maximum length of the release ends its connection`(
        release: String, length: Int, isEnded: Bool
    ) async throws {
        let cluster = try Cluster(release)
        let one = try cluster.node(1, knows: [])
        // Header, capability, type and number take 38 bytes, and no trailer follows.
        let packet = try packet("cachedb-local-repl", 1, padding: length - 38)
        #expect(packet.count == length)
        var writer = PacketWriter()
        try writer.begin(
            capability: Array("clusterer-internal".utf8).span.bytes, type: 0, version: 1, framing: .v2_3)
        for value: Int32 in [1, 2, 1] { try writer.write(value) }
        try writer.finish()
        let ping = writer.copyBytes()
        let outcome = try await running([one]) {
            let client = try TCPClient(BINEndpoint(.bin, host: "127.0.0.1", port: Int(cluster.port)))
            return try await withThrowingTaskGroup(of: String?.self) { group in
                group.addTask {
                    try await client.run()
                    return nil
                }
                group.addTask {
                    for await event in client.events { if case .disconnected = event { return "ended" } }
                    return nil
                }
                group.addTask {
                    for await _ in client.packets { return "answered" }
                    return nil
                }
                try await client.send(packet)
                try await client.send(ping)
                defer { group.cancelAll() }
                while let outcome = try await group.next() {
                    if let outcome { return outcome }
                }
                return ""
            }
        }
        #expect(outcome == (isEnded ? "ended" : "answered"))
    }

    @Test func `a node provides no data unless it is configured to do so`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: [2], handlers: [Keeper("cachedb-local-repl", gives: [[1]])]) {
            var capability = CapabilityConfiguration("cachedb-local-repl")
            capability.isAnnounced = true
            $0.capabilities = [capability]
        }
        let requester = Keeper("cachedb-local-repl")
        let two = try cluster.node(2, knows: [1], handlers: [requester]) {
            var capability = CapabilityConfiguration("cachedb-local-repl")
            capability.syncsAtStart = true
            $0.capabilities = [capability]
        }
        try await running([one, two]) {
            try await two.waitUntilUp(1, busyLimit)
            _ = try await two.ping(1)
            #expect(await two.snapshot.capabilities.first?.isSynced == false)
        }
        #expect(requester.chunks.isEmpty)
    }

    @Test func `a node that leaves is down at once, and up again after it returns`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: [])
        let events = one.events()
        try await running([one]) {
            let first = try cluster.node(2, knows: [1])
            try await running([first]) {
                try await first.waitUntilUp(1, busyLimit)
                try await one.waitUntilUp(2, busyLimit)
            }
            var seen: [ClusterEvent] = []
            for await event in events {
                if case .nodeUp(2) = event.event { seen.append(event.event) }
                if case .nodeDown(2) = event.event {
                    seen.append(event.event)
                    break
                }
            }
            #expect(seen == [.nodeUp(2), .nodeDown(2)])
            let second = try cluster.node(2, knows: [1])
            try await running([second]) {
                try await second.waitUntilUp(1, busyLimit)
                try await one.waitUntilUp(2, busyLimit)
            }
        }
    }

    @Test func `a node that starts late is reached at once, even if the next attempt is far away`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: [2]) {
            $0.timing.pingTimeout = .milliseconds(50)
            $0.timing.firstRetry = .seconds(600)
            $0.timing.nodeTimeout = .seconds(600)
        }
        try await running([one]) {
            #expect(await happens { await one.snapshot.nodes.first?.link == .down })
            // Node 2 knows no other node, so only node 1 can connect.
            try await running([try cluster.node(2, knows: [])]) { try await one.waitUntilLinked(2, busyLimit) }
        }
    }

    @Test func `packets can be confirmed after their receiver has restarted`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: [2])
        let events = one.events()
        try await running([one]) {
            let first = try cluster.node(2, knows: [1])
            try await running([first]) {
                try await one.waitUntilUp(2, busyLimit)
                try await one.sendPaced(try packet("cachedb-local-repl", 1), to: 2)
            }
            for await event in events {
                if case .nodeDown(2) = event.event { break }
            }
            let second = try cluster.node(2, knows: [1])
            try await running([second]) {
                try await one.waitUntilUp(2, busyLimit)
                try await one.confirmAll(of: 2)
            }
        }
    }

    @Test func `a request gets its reply, and a missing reply is an error`() async throws {
        let cluster = try Cluster()
        let allow: (inout MemberConfiguration) -> Void = { $0.permissions.genericMessages = true }
        let one = try cluster.node(1, knows: [2], allow)
        let two = try cluster.node(2, knows: [1], allow)
        let questions = one.events()
        try await running([one, two]) {
            try await two.waitUntilUp(1, busyLimit)
            try await one.waitUntilUp(2, busyLimit)
            async let reply = two.request(Array("how many?".utf8), of: 1, within: busyLimit)
            for await event in questions {
                guard case .message(let message) = event.event, message.isRequest else { continue }
                try await one.sendMessage(
                    message.message + Array(" 42".utf8), tag: message.tag, isRequest: false, to: message.source)
                break
            }
            #expect(try await reply == Array("how many? 42".utf8))
            await #expect(throws: NodeError.noReply(1)) {
                try await two.request([1], of: 1, within: .milliseconds(100))
            }
        }
    }

    @Test func `a request waits until the other node can reply`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: []) {
            $0.nodes = [cluster.misplaced(2)]
            $0.permissions.genericMessages = true
        }
        let two = try cluster.node(2, knows: [1]) { $0.permissions.genericMessages = true }
        let questions = one.events()
        try await running([one, two]) {
            try await two.waitUntilLinked(1, busyLimit)
            async let reply = two.request([42], of: 1, within: busyLimit)
            try await Task.sleep(for: .milliseconds(200))
            try await one.setNode(NodeConfiguration(node: 2, url: cluster.url(2)))
            for await event in questions {
                guard case .message(let message) = event.event else { continue }
                try? await one.sendMessage(message.message, tag: message.tag, isRequest: false, to: message.source)
                break
            }
            #expect(try await reply == [42])
        }
    }

    @Test func `a sharing tag moves to the node that activates it`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: [2]) {
            $0.tags = [TagConfiguration("vip", isActive: true)]
            $0.permissions.yieldsTags = true
            $0.timing.glareWindow = .zero
        }
        let two = try cluster.node(2, knows: [1])
        try await running([one, two]) {
            #expect(await happens { await two.snapshot.tags.contains { $0.name == "vip" && $0.holder == 1 } })
            try await two.waitUntilUp(1, busyLimit)
            _ = try await two.ping(1)
            try await two.activate(tag: "vip")
            #expect(
                await happens {
                    await one.snapshot.tags.contains { $0.name == "vip" && !$0.isActive && $0.holder == 2 }
                })
            #expect(await two.snapshot.tags.contains { $0.name == "vip" && $0.isActive })
        }
    }

    @Test func `waiting ends when the caller is cancelled, after the timeout, and when the node stops`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: [])
        try await running([one]) {
            let waiting = Task { try await one.waitUntilUp(2, .seconds(60)) }
            try await Task.sleep(for: .milliseconds(20))
            waiting.cancel()
            await #expect(throws: NodeError.cancelled) { try await waiting.value }
            await #expect(throws: NodeError.notReached(2)) { try await one.waitUntilUp(2, .milliseconds(50)) }
        }
        await #expect(throws: NodeError.stopped) { try await one.waitUntilUp(2, .seconds(60)) }
    }

    @Test func `an address that is already in use is an error`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: [])
        let two = try cluster.node(1, knows: [])
        try await running([one]) {
            try await Task.sleep(for: .milliseconds(50))
            await #expect(throws: (any Error).self) { try await two.run() }
        }
    }

    @Test func `packets sent through another node are paced and confirmed by that node`() async throws {
        let cluster = try Cluster()
        let keeper = Keeper("cachedb-local-repl")
        let one = try cluster.node(1, knows: [2]) { $0.nodes.append(cluster.misplaced(3)) }
        let two = try cluster.node(2, knows: [1, 3])
        let three = try cluster.node(3, knows: [2], handlers: [keeper]) { $0.nodes.append(cluster.misplaced(1)) }
        try await running([one, two, three]) {
            try await one.waitUntilUp(3, busyLimit)
            #expect(await one.snapshot.nodes.first { $0.node == 3 }?.nextHop == 2)
            for number in Int32(0)..<1000 {
                try await one.sendPaced(try packet("cachedb-local-repl", number), to: 3)
            }
            try await one.confirmAll(of: 3)
            #expect(try await one.settle(3, within: busyLimit) == 2)
            #expect(await happens { keeper.received.count == 1000 })
            #expect(keeper.received.map(\.number) == Array(0..<1000))
            await #expect(throws: NodeError.notLinked(3)) { try await one.waitUntilLinked(3, .milliseconds(200)) }
            try await one.waitUntilLinked(2, busyLimit)
        }
    }

    @Test func `with sendsDirectly, a bulk transfer does not go through another node`() async throws {
        let cluster = try Cluster()
        let keeper = Keeper("cachedb-local-repl")
        var configuration = cluster.configuration(1, knows: [2]) { $0.nodes.append(cluster.misplaced(3)) }
        configuration.sendsDirectly = true
        configuration.confirmationTimeout = .milliseconds(300)
        let one = try ClusterNode(configuration)
        let two = try cluster.node(2, knows: [1, 3])
        let three = try cluster.node(3, knows: [2], handlers: [keeper]) { $0.nodes.append(cluster.misplaced(1)) }
        try await running([one, two, three]) {
            try await one.waitUntilUp(3, busyLimit)
            await #expect(throws: NodeError.notLinked(3)) {
                try await one.sendPaced(try packet("cachedb-local-repl", 1), to: 3)
            }
            // Single packets may take the detour. This one arrives after anything sent before.
            try await one.send(try packet("cachedb-local-repl", 2), to: 3)
            #expect(await happens { !keeper.received.isEmpty })
            #expect(keeper.received.map(\.number) == [2])
        }
    }

    @Test func `a node that cannot listen throws an error, and pending calls end`() async throws {
        var member = MemberConfiguration(
            cluster: 1, node: 1, url: BINEndpoint(host: "192.0.2.1", port: 5555), release: Release(4, 0, 1))
        member.nodes = [NodeConfiguration(node: 2, url: BINEndpoint(host: "127.0.0.2", port: 9))]
        var configuration = ClusterNode.Configuration(member: member)
        configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let node = try ClusterNode(configuration)
        let events = node.events()
        let waiting = Task { try await node.waitUntilUp(2, .seconds(600)) }
        let cancelled = Task { try await node.waitUntilUp(2, .seconds(600)) }
        // A pending call can be cancelled before the node runs.
        cancelled.cancel()
        await #expect(throws: NodeError.cancelled) { try await cancelled.value }
        await #expect(throws: (any Error).self) { try await node.run() }
        await #expect(throws: NodeError.stopped) { try await waiting.value }
        for await _ in events { Issue.record("unexpected event") }
    }
}
