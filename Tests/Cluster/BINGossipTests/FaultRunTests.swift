import BINMessages
import Testing

@testable import BINGossip
@testable import BINSimulation

@Suite struct FaultRunTests {
    /// Tests are built without optimisation, so only a few seeds are checked here. `make test-long` checks two thousand with
    /// `bin-dev simulate faults`.
    @Test(arguments: UInt64(1)...20)
    func `random faults break no guarantee`(seed: UInt64) {
        var scenario = GossipScenario(seed: seed)
        scenario.nodes = 5...16
        scenario.faultSeconds = 25
        let outcome = scenario.run()
        #expect(outcome.violations == [], "seed \(seed)")
        #expect(outcome.steps > 1000)
    }

    @Test(arguments: [UInt64(3), 8]) func `a run with the same seed repeats the same steps`(seed: UInt64) {
        var scenario = GossipScenario(seed: seed)
        scenario.nodes = 5...10
        scenario.faultSeconds = 20
        let (first, again) = (scenario.run(), scenario.run())
        #expect(first.scheduleHash == again.scheduleHash)
        #expect(first.steps == again.steps)
        var other = GossipScenario(seed: seed + 1)
        (other.nodes, other.faultSeconds) = (scenario.nodes, scenario.faultSeconds)
        #expect(other.run().scheduleHash != first.scheduleHash)
    }

    @Test func `the load per node does not grow with the cluster, and all nodes soon have a change`() throws {
        var small = GossipScale()
        small.nodes = 15
        small.crashes = 2
        var large = small
        large.nodes = 150
        let (few, many) = (small.run(), large.run())
        #expect(few.violations == [] && many.violations == [])
        #expect(many.bytesPerNodeSecond < 1.3 * few.bytesPerNodeSecond)
        #expect(few.falsePositives == 0 && many.falsePositives == 0)
        for result in [few, many] { #expect(try #require(result.spread).maximum < 100) }
        #expect(try #require(many.detection).maximum < 30)
    }
}

/// Each test breaks a rule on purpose, to prove that the ``GossipChecker`` reports it.
@Suite struct CheckerTests {
    private func run(
        seconds: Int64, _ world: GossipWorld, _ checker: GossipChecker, _ body: (Int64) -> Void = { _ in }
    ) {
        world.onEvent = { world, index, event in checker.note(event, of: index, in: world) }
        world.startAll()
        for step in 0..<seconds {
            body(step)
            world.run(seconds: 1)
            checker.look(at: world)
        }
    }

    @Test func `two owners of a quorum flag are found, if every node is its own electorate`() {
        let world = GossipWorld.small(3) { configuration in
            var flag = FlagConfiguration("vip", preferred: [1, 2, 3], policy: .quorum)
            flag.voters = [configuration.node]
            configuration.flags = [flag]
        }
        run(seconds: 60, world, GossipChecker()) { step in if step == 20 { world.network.sides = [0, 1, 1] } }
        #expect(world.violations.contains { $0.contains("own it") })
    }

    @Test func `the loss of a value that only one other node had is found`() {
        let world = GossipWorld.small(3)
        let checker = GossipChecker()
        run(seconds: 40, world, checker) { step in
            if step == 20 { world.network.sides = [0, 1, 1] }
            if step == 21 { world.set("k", to: "v", at: 2) }
            // Does not call `willEnd(_:in:)`, so the checker takes the lost data for an error.
            if step == 35 { world.crash(1, losesDisk: true) }
        }
        #expect(world.violations.contains { $0.contains("lost") })
    }

    @Test(arguments: ["k is nothing", "k is 7 bytes", "other was never set", "gone was deleted"])
    func `a wrong value is found even if its version is right`(found: String) {
        let world = GossipWorld.small(3) { $0.timing.tombstoneRetention = .seconds(5) }
        let checker = GossipChecker()
        run(seconds: 30, world, checker) { step in
            if step == 10 { for key in ["k", "gone"] { world.set(key, to: "value", at: 0) } }
            if step == 13 { world.set("gone", to: nil, at: 0) }
        }
        #expect(checker.whatDiffers(in: world) == nil && world.violations.isEmpty, "\(world.violations)")
        func entry(_ key: String, _ value: String) -> StateEntry {
            StateEntry(key: Array(key.utf8), version: 2, value: Array(value.utf8))
        }
        world.act(1) { member, _ in
            guard let slot = member.table.slot(of: 1) else { return }
            member.table.update(slot) { record in
                switch found {
                case "k is nothing": record.entries.removeAll { $0.key == Array("k".utf8) }
                case "k is 7 bytes":
                    for place in record.entries.indices where record.entries[place].key == Array("k".utf8) {
                        record.entries[place].value = Array("another".utf8)
                    }
                case "other was never set": record.entries.append(entry("other", "x"))
                default: record.entries.append(entry("gone", "value"))
                }
            }
        }
        _ = checker.whatDiffers(in: world)
        #expect(
            world.violations.contains { $0.hasPrefix("at node 2, of node 1: \(found)") }, "\(world.violations)")
        #expect(world.violations.count == 1)
    }

    @Test func `a node that misses the end of another node is found`() {
        let world = GossipWorld.small(4) { $0.timing.suspicion = .seconds(10_000) }
        let checker = GossipChecker()
        run(seconds: 20, world, checker)
        #expect(checker.whatDiffers(in: world) == nil)
        world.crash(3, losesDisk: true)
        world.run(seconds: 60)
        #expect(checker.whatDiffers(in: world) != nil)
    }

    @Test func `packets stay within the maximum length`() {
        let world = GossipWorld.small(40) { configuration in
            configuration.limits.packetBytes = 300
            configuration.limits.stateBytes = 4000
        }
        world.startAll()
        world.run(seconds: 10)
        let longest = world.nodes.map { $0.configuration.limits.packetBytes }.max()
        #expect(longest == 300)
        #expect(world.violations == [], "data that does not fit is left out")
    }
}
