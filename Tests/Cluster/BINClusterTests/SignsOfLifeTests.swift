import BINCluster
import BINMessages
import BINWire
import Testing

/// A follower, node 9, beside servers that send no PINGs, and so call a dead node up (CL-88).
@Suite struct SignsOfLifeTests {
    private var simulation = Simulation(seed: 3)

    init() throws {
        for id: Int32 in 1...3 {
            var server = Simulation.configuration(id, knows: [1, 2, 3].filter { $0 != id })
            server.timing.pingInterval = .seconds(1000)
            try simulation.add(server)
        }
        simulation.run(for: .seconds(2))
    }

    private mutating func follow(for seconds: Int) throws {
        var member = Simulation.configuration(9, knows: [1])
        member.becomeHarmless()
        (member.followsRecords, member.timing.pingInterval) = (true, .seconds(1))
        try simulation.add(member)
        simulation.run(for: .seconds(seconds))
    }

    private var reachable: [Int32] { [1, 2, 3].filter { simulation.members[9]?.nextHop(to: $0) != nil } }

    private mutating func refuse(_ id: Int32) {
        simulation.act(9) { member, now in
            member.connectionRefused(by: id)
            member.sendFailed(to: id, at: now)
        }
    }

    @Test mutating func `a node that answers no probe is down, whatever the others say`() throws {
        try follow(for: 6)
        simulation.kill(2)
        simulation.run(for: .seconds(6))
        #expect(simulation.members[1]?.link(2) == .up)
        #expect(reachable == [1, 3])
        #expect(simulation.events[9]?.contains(.nodeDown(2)) == true)
    }

    @Test mutating func `nodes that are only cut off from the follower stay reachable`() throws {
        try follow(for: 6)
        simulation.connects = { !([$0, $1].contains(9) && ![$0, $1].contains(1)) }
        simulation.run(for: .seconds(120))
        #expect(reachable == [1, 2, 3])
        #expect(simulation.events[9]?.contains { [.nodeDown(2), .nodeDown(3)].contains($0) } == false)
    }

    @Test mutating func `a node that was never linked is down only if it refuses connections`() throws {
        simulation.kill(2)
        simulation.kill(3)
        try follow(for: 6)
        refuse(2)
        simulation.run(for: .seconds(1))
        #expect(reachable == [1, 3])
    }

    @Test mutating func `a sign of life outweighs a refusal for half a minute`() throws {
        try follow(for: 6)
        simulation.connects = { Set([$0, $1]) != [2, 9] }
        refuse(2)
        simulation.run(for: .seconds(20))
        #expect(reachable == [1, 2, 3])
        simulation.kill(2)
        simulation.run(for: .seconds(35))
        #expect(reachable == [1, 3])
    }

    @Test mutating func `a node is silent after it has missed two PINGs, until it answers one`() throws {
        func silent(in simulation: inout Simulation) -> [Int32] {
            var nodes: [Int32] = []
            simulation.act(9) { nodes = $0.silentNodes(at: $1).map(\.node) }
            return nodes
        }
        try follow(for: 6)
        simulation.connects = { Set([$0, $1]) != [2, 9] }
        simulation.run(for: .seconds(1))
        let early = silent(in: &simulation)
        simulation.run(for: .seconds(2))
        let late = silent(in: &simulation)
        simulation.connects = { _, _ in true }
        simulation.act(9) { $0.pingSilentNode(2, at: $1) }
        simulation.run(for: .milliseconds(100))
        let afterwards = silent(in: &simulation)
        #expect([early, late, afterwards] == [[], [2], []])
    }

    @Test mutating func `a node that has missed the first PING gets another one as soon as it asks`() throws {
        try follow(for: 6)
        simulation.connects = { Set([$0, $1]) != [9, 12] }
        var producer = Simulation.configuration(12, knows: [1])
        producer.becomeHarmless()
        try simulation.add(producer)
        simulation.run(for: .milliseconds(500))
        try #require(simulation.members[9]?.link(12) == .restarted)
        simulation.connects = { _, _ in true }
        simulation.act(12) { $0.pingSilentNode(9, at: $1) }
        simulation.run(for: .milliseconds(100))
        #expect(simulation.members[9]?.link(12) == .up)
    }

    @Test(arguments: [false, true])
    mutating func `a follower learns the site of a server, and trusts its own unless the server has a row`(hasRow: Bool)
        throws
    {
        var server = Simulation.configuration(4, knows: hasRow ? [9] : [])
        server.sipAddress = "192.0.2.4"
        try simulation.add(server)
        var member = Simulation.configuration(9, knows: [4])
        member.capabilities = [CapabilityConfiguration(WireName(CapabilityName.contacts))]
        (member.followsRecords, member.sipAddress) = (true, "192.0.2.4")
        try simulation.add(member)
        simulation.run(for: .seconds(3))
        var roster = Roster()
        roster.update(from: try #require(simulation.members[9]))
        #expect(roster.peers.map(\.site) == ["192.0.2.4"] && simulation.members[4]?.link(9) == .up)
        #expect((roster.possiblyFederated != nil) == hasRow)
    }

    @Test mutating func `a server belongs to another site until changes arrive from both`() throws {
        for id: Int32 in [4, 5] {
            var server = Simulation.configuration(id, knows: [9 - id])
            server.sipAddress = "192.0.2.\(id)"
            try simulation.add(server)
        }
        var member = Simulation.configuration(9, knows: [4, 5])
        member.capabilities = [CapabilityConfiguration(WireName(CapabilityName.contacts))]
        (member.followsRecords, member.sipAddress) = (true, "192.0.2.4")
        try simulation.add(member)
        var roster = Roster()
        roster.update(from: try #require(simulation.members[9]))
        #expect([4, 5].filter(roster.isOfAnotherSite) == [])
        simulation.run(for: .seconds(5))
        roster.update(from: try #require(simulation.members[9]))
        #expect([4, 5, 6].filter(roster.isOfAnotherSite) == [5])
        roster.noteContacts(from: 5)
        #expect([4, 5].filter(roster.isOfAnotherSite) == [])
    }

    @Test mutating func `a node whose PONG is missing is late before its link goes down`() throws {
        try follow(for: 6)
        var (roster, late) = (Roster(), Set<Int32>())
        simulation.connects = { Set([$0, $1]) != [2, 9] }
        for _ in 0..<15 {
            simulation.run(for: .milliseconds(100))
            simulation.act(9) { member, now in member.tick(at: now) }
            roster.update(from: try #require(simulation.members[9]))
            late.formUnion(roster.peers.filter(\.isLate).map(\.id))
        }
        #expect(late == [2])
    }

    @Test mutating func `only a report on its own connection says that a node has left`() throws {
        try follow(for: 6)
        simulation.connects = { Set([$0, $1]) != [2, 9] }
        simulation.act(3) { $0.leave(at: $1) }
        simulation.run(for: .seconds(10))
        #expect([2, 3].map { simulation.members[9]?.hasLeft($0) } == [false, true])
    }
}
