import BINMessages
import BINSimulation
import BINWire
import Testing

@testable import BINGossip

extension GossipWorld {
    @discardableResult
    fileprivate func share(
        _ key: String, _ value: String?, at index: Int, lifetime: Duration? = nil, replaces: Bool = true
    )
        -> Bool
    {
        var isTaken = false
        act(index) { member, now in
            let bytes = value.map { Array($0.utf8) }
            isTaken =
                (try? member.share(Array(key.utf8), bytes, lifetime: lifetime, replaces: replaces, at: now)) != nil
        }
        return isTaken
    }

    fileprivate func current(_ key: String, at index: Int) -> String? {
        nodes[index].member?.currentValue(of: Array(key.utf8), isOfUsers: true, at: now(index)).map {
            String(decoding: $0.value, as: UTF8.self)
        }
    }

    fileprivate func keys(of subject: Int, at index: Int) -> [SharedKey] {
        nodes[index].member?.sharedKeys(of: Int32(subject + 1), at: now(index)).filter { $0.key != GossipKey.url } ?? []
    }
}

@Suite struct TableTests {
    private let world = GossipWorld.small(3)

    init() {
        world.startAll()
        world.run(seconds: 12)
    }

    @Test func `a node holds 10,000 keys, and the first ones are in its state for earlier versions`() {
        #expect((0..<10_126).allSatisfy { world.share("k\($0)", "v", at: 0, replaces: false) })
        #expect(!world.share("one more", "v", at: 0, replaces: false))
        world.run(seconds: 4)
        #expect(world.keys(of: 0, at: 2).count == 10_126 && world.current("k10125", at: 1) == "v")
        #expect(world.value("k125", of: 0, at: 2) == "v" && world.value("k126", of: 0, at: 2) == nil)
        #expect(
            world.share("k500", nil, at: 0, replaces: false) && world.share("one more", "v", at: 0, replaces: false))
    }

    @Test func `deleted keys do not use up the state`() {
        for number in 0..<1000 {
            #expect(world.share("k\(number)", "v", at: 0, replaces: false))
            if number < 999 { world.share("k\(number)", nil, at: 0, replaces: false) }
            if number % 100 == 0 { world.run(seconds: 1) }
        }
        world.run(seconds: 5)
        #expect(world.keys(of: 0, at: 2).count == 1 && world.value("k999", of: 0, at: 2) == "v")
    }

    @Test func `a node that has missed forgotten deletions keeps the other keys while it reads again`() {
        for key in ["stays", "goes"] { world.share(key, "v", at: 0) }
        world.run(seconds: 2)
        world.network.sides = [0, 0, 1]
        world.share("goes", nil, at: 0)
        for number in 0...KeyTable.mostDeletions { world.share("k\(number)", nil, at: 0) }
        world.run(seconds: 1)
        world.network.sides = []
        for _ in 0..<500 {
            world.run(until: world.time + second / 100)
            #expect(world.current("stays", at: 2) == "v")
        }
        #expect(world.keys(of: 0, at: 2).map(\.key) == [Array("stays".utf8)])
    }

    @Test func `each of many changes arrives within milliseconds, and a key ends with its lifetime`() {
        world.share("k", "first", at: 0)
        world.run(seconds: 2)
        for number in 0..<50 {
            world.share("k", "\(number)", at: 0, lifetime: .seconds(5))
            world.run(until: world.time + second / 100)
            #expect(world.current("k", at: 2) == "\(number)")
        }
        world.run(seconds: 4)
        #expect(world.current("k", at: 1) == "49")
        world.run(seconds: 2)
        #expect((0..<3).allSatisfy { world.current("k", at: $0) == nil })
    }

    @Test func `the latest change counts on all nodes, and the values of a dead node are marked`() {
        world.share("k", "a", at: 1)
        world.share("own", "a", at: 1)
        world.run(seconds: 1)
        world.share("k", nil, at: 0)
        world.run(seconds: 1)
        #expect((0..<3).allSatisfy { world.current("k", at: $0) == nil } && world.keys(of: 1, at: 2).count == 1)
        world.crash(1, losesDisk: false)
        world.run(seconds: 20)
        #expect(world.current("own", at: 0) == nil && world.keys(of: 1, at: 0).map(\.status) == [.down])
        world.start(1)
        world.run(seconds: 10)
        #expect(world.keys(of: 1, at: 0).isEmpty)
    }

    @Test func `a key of a script cannot pass for one of failover`() {
        world.set("failover/server", to: "ready", at: 0)
        world.run(seconds: 1)
        #expect(world.current("failover/server", at: 1) == nil)
        for key in ["failover/server", "failover/drain/1"] { world.share(key, "forged", at: 0) }
        world.run(seconds: 1)
        #expect(world.value("failover/server", of: 0, at: 1) == "ready")
        #expect(world.value("failover/drain/1", of: 0, at: 1) == nil)
    }
}
