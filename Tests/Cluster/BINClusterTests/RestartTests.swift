import BINCluster
import BINMessages
import BINWire
import Testing

/// Nodes that restart, leave, or do not know the address of a member.
@Suite struct RestartTests {
    /// Returns a cluster in which member 9 knows servers 1 and 2. The servers have all data of a capability.
    private func cluster() throws -> Simulation {
        var simulation = Simulation(seed: 4)
        for id in [1, 2] as [Int32] { try simulation.add(server(id)) }
        try simulation.add(Simulation.configuration(9, knows: [1, 2]))
        simulation.run(for: .seconds(5))
        #expect(synced(simulation) == [1, 2])
        return simulation
    }

    private func server(_ id: Int32, isSynced: Bool = true) -> MemberConfiguration {
        var configuration = Simulation.configuration(id)
        var capability = CapabilityConfiguration("cap-x")
        capability.isAnnounced = true
        capability.servesSync = true
        capability.syncsAtStart = !isSynced
        configuration.capabilities = [capability]
        return configuration
    }

    /// Returns the nodes whose data are complete, as member 9 knows.
    private func synced(_ simulation: Simulation) -> [Int32] {
        (simulation.members[9]?.snapshot.nodes ?? []).filter { $0.capabilities.contains(where: \.isSynced) }.map(\.node)
    }

    @Test func `an update that another one has overtaken adds the unknown capabilities, and changes no known one`()
        throws
    {
        var simulation = Simulation(seed: 4)
        var update: [UInt8] = []
        simulation.onSend = { from, _, bytes in
            if from == 1, update.isEmpty, bytes.contains(Array("cap-x".utf8)) { update = bytes }
        }
        try simulation.add(server(1))
        try simulation.add(Simulation.configuration(9, knows: [1]))
        simulation.run(for: .seconds(5))
        simulation.act(1) { $0.setSynced("cap-x", false, at: $1) }
        simulation.run(for: .seconds(1))
        for name in ["cap-x", "cap-y"] {
            simulation.inject(update.replacing(Array("cap-x".utf8), with: Array(name.utf8)), from: 1, to: 9)
        }
        let known = try #require(simulation.members[9]?.snapshot.nodes.first { $0.node == 1 }).capabilities
        #expect(known.map { "\($0.name) \($0.isSynced)" } == ["cap-x false", "cap-y true"])
    }

    @Test func `the data of a node that is down do not count as complete`() throws {
        var simulation = try cluster()
        simulation.kill(1)
        simulation.run(for: .seconds(10))
        #expect(synced(simulation) == [2])
    }

    @Test func `a node that restarts without data is not announced as complete to others`() throws {
        var simulation = try cluster()
        for id in [1, 2] as [Int32] { simulation.kill(id) }
        simulation.run(for: .milliseconds(500))
        // Node 1 announces no capabilities any more. Member 9 must notice that the node has restarted.
        try simulation.add(Simulation.configuration(1))
        simulation.run(for: .seconds(8))
        var second = server(2, isSynced: false)
        second.nodes = [NodeConfiguration(node: 1, url: Simulation.url(1))]
        try simulation.add(second)
        simulation.run(for: .seconds(8))
        #expect(simulation.members[2]?.link(9) == .up)
        #expect(synced(simulation) == [])
        #expect(simulation.events[2]?.contains(.sync("cap-x", .requested(from: 1))) == false)
    }

    @Test func `a node that was down gets a PING as soon as a connection to it opens`() throws {
        var simulation = try cluster()
        simulation.kill(1)
        // The next attempt would follow after many seconds.
        simulation.run(for: .seconds(45))
        #expect(simulation.members[9]?.link(1) == .down)
        try simulation.add(server(1))
        simulation.act(9) { $0.connectionOpened(to: 1, at: $1) }
        simulation.run(for: .seconds(1))
        #expect(simulation.members[9]?.link(1) == .up)
    }

    @Test func `a member also tells nodes that it leaves while its own link is being repaired`() throws {
        var simulation = try cluster()
        simulation.act(9) { $0.sendFailed(to: 1, at: $1) }
        #expect(simulation.members[9]?.link(1) != .up)
        var receivers: [Int32] = []
        simulation.onSend = { _, receiver, _ in receivers.append(receiver) }
        simulation.act(9) { $0.leave(at: $1) }
        #expect(receivers == [1, 2])
    }

    @Test func `each neighbour notices that a member leaves, even if news from other neighbours arrive first`() throws {
        var simulation = Simulation(seed: 4)
        try simulation.add(Simulation.configuration(1, knows: [2]))
        try simulation.add(Simulation.configuration(2, knows: [1]))
        try simulation.add(Simulation.configuration(9, knows: [1, 2]))
        simulation.run(for: .seconds(5))
        #expect(simulation.members[1]?.link(9) == .up)
        var late: [[UInt8]] = []
        simulation.onSend = { from, to, bytes in if (from, to) == (9, 1) { late.append(bytes) } }
        simulation.connects = { ($0, $1) != (9, 1) }
        simulation.act(9) { $0.leave(at: $1) }
        simulation.run(for: .milliseconds(50))
        for packet in late { simulation.inject(packet, from: 9, to: 1) }
        #expect(late.count == 1)
        #expect(simulation.members[1]?.link(9) != .up)
    }

    @Test func `PINGs tell whether the link of a node to the member is up`() throws {
        var simulation = try cluster()
        // Nodes request the list of nodes until their link is up.
        for (requestsList, isUp) in [(1, false), (0, true), (1, false)] as [(Int32, Bool)] {
            simulation.events = [:]
            simulation.inject(
                try modulePacket("clusterer-internal", type: 0, fields: [1, 1, requestsList]), from: 1, to: 9)
            #expect(simulation.members[9]?.isLinkedBack(1) == isUp)
            #expect(simulation.events[9]?.contains(.linkedBack(1)) ?? false == isUp)
        }
    }

    @Test(arguments: [true, false])
    func `a member whose ID is in use at another address notices that it is ignored`(isReached: Bool) throws {
        var simulation = Simulation(seed: 4)
        var server = Simulation.configuration(1)
        server.nodes = [NodeConfiguration(node: 9, url: Simulation.url(50))]
        try simulation.add(server)
        try simulation.add(Simulation.configuration(9, knows: [1]))
        // A host that cannot be reached is silent, too, but does not ignore the member.
        if isReached { simulation.act(9) { $0.connectionOpened(to: 1, at: $1) } }
        simulation.run(for: .seconds(10))
        #expect(simulation.events[9]?.contains(.ignored(by: 1)) == isReached)
        #expect(simulation.members[9]?.snapshot.nodes.first?.ignoresMember == isReached)
    }
}
