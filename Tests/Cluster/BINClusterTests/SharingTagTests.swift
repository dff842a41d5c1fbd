import BINCluster
import BINMessages
import Testing

@Suite struct SharingTagTests {
    private func nodes(_ configured: [Int32: Bool] = [:], yields: Bool = true) throws -> Simulation {
        var simulation = Simulation(seed: 6)
        for id in [1, 2, 3] as [Int32] {
            var configuration = Simulation.configuration(id, knows: [1, 2, 3].filter { $0 != id })
            configuration.permissions.yieldsTags = yields
            configuration.tags = configured[id].map { [TagConfiguration("vip", isActive: $0)] } ?? []
            try simulation.add(configuration)
        }
        simulation.run(for: .seconds(10))
        return simulation
    }

    private func owners(_ simulation: Simulation) -> [Int32] {
        [1, 2, 3].filter { simulation.members[$0]?.isActive("vip") == true }
    }

    private func fates(_ simulation: Simulation, _ id: Int32) -> [TagFate] {
        (simulation.events[id] ?? []).compactMap { if case .tag(_, let fate) = $0 { fate } else { nil } }
    }

    @Test func `moved: the node that activates a tag last owns it`() throws {
        var simulation = try nodes([1: true])
        #expect(owners(simulation) == [1])
        simulation.act(2) { try? $0.activate("vip", at: $1) }
        simulation.run(for: .seconds(1))
        #expect(owners(simulation) == [2])
        #expect(fates(simulation, 1) == [.taken, .moved(to: 2)])
    }

    @Test func `glare: if two nodes activate a tag at once, the lower ID keeps it`() throws {
        var simulation = try nodes()
        for id in [2, 3] as [Int32] { simulation.act(id) { try? $0.activate("vip", at: $1) } }
        simulation.run(for: .seconds(5))
        #expect(owners(simulation) == [2])
        #expect(fates(simulation, 2) == [.taken, .kept(against: 3)])
        #expect(fates(simulation, 3) == [.taken, .kept(against: 2), .moved(to: 2)])
    }

    /// The other node behaves like an OpenSIPS server: it gives up the tag as soon as it receives the announcement
    /// (CL-64).
    @Test(arguments: [(1, 2), (2, 1)] as [(Int32, Int32)])
    func `glare with a server: the member keeps the tag, whatever its ID`(server: Int32, member: Int32) throws {
        var simulation = try nodes()
        simulation.act(server) { try? $0.activate("vip", at: $1) }
        simulation.act(member) { try? $0.activate("vip", at: $1) }
        simulation.act(server) { node, _ in node.deactivate("vip") }
        simulation.run(for: .seconds(10))
        #expect(owners(simulation) == [member])
    }

    @Test func `if two nodes are configured as owners, one keeps the tag`() throws {
        let simulation = try nodes([1: true, 3: true])
        #expect(owners(simulation) == [1])
        #expect(fates(simulation, 3).contains(.moved(to: 1)))
    }

    @Test func `doubled: a node that must not yield keeps the tag and reports it`() throws {
        var simulation = try nodes([1: true], yields: false)
        simulation.run(for: .seconds(5))
        simulation.act(2) { try? $0.activate("vip", at: $1) }
        simulation.run(for: .seconds(1))
        #expect(owners(simulation) == [1, 2])
        #expect(fates(simulation, 1) == [.taken, .doubled(with: 2)])
    }

    @Test func `an announcement that may be lost is repeated when the link is up again`() throws {
        var simulation = try nodes([1: true])
        simulation.connects = { Set([$0, $1]) != [1, 2] && Set([$0, $1]) != [2, 3] }
        simulation.act(2) { try? $0.activate("vip", at: $1) }
        simulation.run(for: .seconds(20))
        #expect(owners(simulation) == [1, 2])
        #expect(fates(simulation, 2).contains(.unconfirmed(at: 3)))
        simulation.connects = { _, _ in true }
        simulation.run(for: .seconds(70))
        #expect(owners(simulation).count == 1)
    }

    @Test func `when the owner of a tag fails, no node takes the tag by itself`() throws {
        var simulation = try nodes()
        simulation.act(1) { try? $0.activate("vip", at: $1) }
        simulation.run(for: .seconds(1))
        simulation.kill(1)
        simulation.run(for: .seconds(30))
        #expect(owners(simulation) == [])
    }
}
