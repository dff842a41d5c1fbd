import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINGossip

@Suite struct GossipAddressTests {
    private func connected(_ configure: (inout GossipConfiguration) -> Void = { _ in }) -> GossipWorld {
        let world = GossipWorld.small(4, configure)
        for index in 0..<3 { world.start(index) }
        world.run(seconds: 15)
        return world
    }

    /// The URL that forged updates contain. No node listens there.
    private let nowhere = Array("bin:192.0.2.1:5555".utf8)

    @Test(arguments: [(leaves: false, pause: Int64(30)), (true, 5), (false, 0)])
    func `a member returns from another address, without its disk`(leaves: Bool, pause: Int64) {
        let world = connected()
        if leaves { world.act(2) { $0.leave(at: $1) } }
        world.crash(2, losesDisk: true)
        world.run(seconds: pause)
        world.move(2)
        world.start(2)
        world.run(seconds: 60)
        #expect(world.see(2, from: [0, 1]))
        #expect(world.see(0, from: [1, 2]) && world.see(1, from: [0, 2]))
    }

    @Test func `a present member keeps its URL within a generation`() throws {
        let world = connected()
        let known = try #require(world.nodes[2].member?.own)
        var update = MemberUpdate(known, after: nil)
        update.knowledge.version += 1
        update.base = known.version
        for url in [nowhere, nil] {
            update.entries = [StateEntry(key: GossipKey.url, version: known.version + 1, value: url)]
            try world.forge([update], from: 1, to: 0)
            #expect(world.see(2, from: [0]))
        }
    }

    @Test func `a member that a forged generation moved away comes back`() throws {
        let world = connected()
        var update = MemberUpdate(try #require(world.nodes[2].member?.own), after: nil)
        update.knowledge.generation += 1
        for index in update.entries.indices where update.entries[index].key == GossipKey.url {
            update.entries[index].value = nowhere
        }
        try world.forge([update], from: 1, to: 0)
        #expect(!world.see(2, from: [0]))
        world.run(seconds: 120)
        #expect(world.see(2, from: [0, 1]))
    }

    @Test func `forged members that fill the table make room for a real one`() throws {
        let world = connected { $0.limits.members = 12 }
        let forged = (Int32(100)..<130).map { node in
            MemberUpdate(
                knowledge: Knowledge(
                    node: node, generation: 1_790_000_000, version: 1, standing: Standing(.alive, incarnation: 0)),
                base: 0, floor: 0, entries: [StateEntry(key: GossipKey.url, version: 1, value: nowhere)])
        }
        try world.forge(forged, from: 1, to: 0)
        #expect(world.nodes[0].member?.memberCount == 12)
        world.start(3)
        world.run(seconds: 240)
        #expect(world.see(3, from: [0]))
        #expect(world.alive.allSatisfy { world.nodes[$0].member?.memberCount ?? 0 <= 12 })
    }
}

@Suite struct GossipClockTests {
    /// Starts two nodes, and a third one with a wrong clock.
    private func world(thirdIsAheadBy seconds: Int64) -> GossipWorld {
        let world = GossipWorld.small(3) { $0.flags = [FlagConfiguration("vip", preferred: [1, 2, 3])] }
        world.start(0)
        world.start(1)
        world.run(seconds: 15)
        world.skew(2, rate: 1, offset: 0, wallSeconds: seconds)
        world.start(2)
        world.run(seconds: 30)
        return world
    }

    @Test func `forged generations far ahead do not silence a member`() throws {
        let world = world(thirdIsAheadBy: 0)
        for _ in 0..<12 {
            var knowledge = try #require(world.nodes[2].member?.own.knowledge)
            knowledge.generation = knowledge.generation.addingClamped(31_000_000)
            try world.forge([MemberUpdate(knowledge: knowledge, base: 0, floor: 0, entries: [])], from: 0, to: 2)
        }
        world.run(seconds: 30)
        #expect(world.see(2, from: [0, 1]))
    }

    @Test(arguments: [false, true])
    func `a node that started 18 months ahead is accepted after its clock was set`(restarts: Bool) {
        let world = world(thirdIsAheadBy: 47_304_000)
        #expect(!world.see(2, from: [0]), "its generation is implausible")
        if restarts { world.crash(2, losesDisk: false) }
        world.skew(2, rate: 1, offset: 0, wallSeconds: 0)
        if restarts { world.start(2) }
        world.run(seconds: 60)
        #expect(world.see(2, from: [0, 1, 2]))
        #expect(world.owners("vip") == [0])
    }

    @Test func `a node that started in 1970 leaves one owner after its clock was set`() {
        let world = world(thirdIsAheadBy: -1_790_000_000)
        #expect(world.owners("vip") == [0, 2], "it cannot accept the generations of others")
        world.skew(2, rate: 1, offset: 0, wallSeconds: 0)
        world.run(seconds: 60)
        #expect(world.see(2, from: [0, 1, 2]))
        #expect(world.owners("vip") == [0])
    }
}
