import BINCluster
import BINMessages
import TestSupport
import Testing

@Suite struct MembershipTests {
    static let releases = [
        "2.3", "2.4.2", "2.4", "3.0.0", "3.0.5", "3.1.6", "3.1", "3.2.0", "3.2", "3.3", "3.6", "4.0", "master",
    ]

    @Test(arguments: releases)
    func `a node that knows one neighbour learns of the whole cluster`(release: String) throws {
        let release = try #require(Release(release))
        var simulation = Simulation(seed: 1)
        // In 2.3, a node learns of others only when they join, so node 3 joins last.
        try simulation.add(Simulation.configuration(1, release: release))
        try simulation.add(Simulation.configuration(2, knows: [1], release: release))
        simulation.run(for: .seconds(10))
        #expect(simulation.members[1]?.link(2) == .up)
        #expect(simulation.members[2]?.link(1) == .up)
        try simulation.add(Simulation.configuration(3, knows: [1], release: release))
        simulation.run(for: .seconds(20))
        for (one, other) in [(1, 3), (3, 1), (2, 3), (3, 2)] as [(Int32, Int32)] {
            #expect(simulation.members[one]?.link(other) == .up, "\(one) to \(other)")
        }
    }

    @Test(arguments: ["2.3", "2.4", "3.1.6", "3.6", "4.0"], [false, true])
    func `a node that is down may return from another address, unless it is configured`(
        release: String, isConfigured: Bool
    ) throws {
        let release = try #require(Release(release))
        var simulation = Simulation(seed: 1)
        try simulation.add(Simulation.configuration(1, knows: isConfigured ? [2] : [], release: release))
        try simulation.add(Simulation.configuration(2, knows: [1], release: release))
        try simulation.add(Simulation.configuration(3, knows: [1], release: release))
        simulation.run(for: .seconds(10))
        simulation.kill(2)
        var moved = Simulation.configuration(2, knows: [1], release: release)
        moved.url = Simulation.url(52)
        // While the node still counts as up, its ID cannot be taken from another address.
        try simulation.add(moved)
        simulation.run(for: .seconds(1))
        #expect(simulation.members[1]?.url(of: 2) == Simulation.url(2))
        simulation.run(for: .seconds(30))
        for id in [1, 3] as [Int32] {
            #expect((simulation.members[id]?.link(2) == .up) == !isConfigured, "node \(id)")
        }
    }

    @Test func `by default, a node refuses unknown nodes`() throws {
        var simulation = Simulation(seed: 1)
        try simulation.add(
            MemberConfiguration(cluster: 1, node: 1, url: Simulation.url(1), release: Release(3, 6, 8)))
        try simulation.add(Simulation.configuration(2, knows: [1]))
        simulation.run(for: .seconds(10))
        #expect(simulation.members[1]?.snapshot.nodes.isEmpty == true)
        #expect(simulation.members[1]?.snapshot.refusals[.unknownNode] != nil)
    }

    @Test func `in 2.2 nodes are members without exchanging packets`() throws {
        let release = try #require(Release("2.2"))
        var simulation = Simulation(seed: 1)
        try simulation.add(Simulation.configuration(1, knows: [2], release: release))
        try simulation.add(Simulation.configuration(2, knows: [1], release: release))
        simulation.run(for: .seconds(30))
        #expect(simulation.packets == 0)
        #expect(simulation.members[1]?.link(2) == .up)
    }
}
