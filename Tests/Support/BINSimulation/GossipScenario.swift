import BINGossip
import BINMessages
import BINWire

/// A simulated gossip cluster with random faults, after which all nodes must reach the same, correct state. The seed
/// determines everything, so a run can be repeated.
package struct GossipScenario: Sendable {
    package let seed: UInt64
    /// The minimum and maximum number of nodes at the start.
    package var nodes: ClosedRange<Int> = 5...50
    /// How long faults happen, in seconds.
    package var faultSeconds: Int64 = 40
    /// The maximum number of rounds from the last fault until all nodes agree (Spec/extensions/gossip.md).
    package static let convergenceBound = 60
    /// The maximum number of rounds from the last fault until every flag has its owner.
    package static let ownershipBound = 60

    package init(seed: UInt64) {
        self.seed = seed
    }

    package struct Outcome: Sendable {
        package var seed: UInt64
        package var nodes: Int
        /// The number of rounds from the last fault until all nodes had the same, correct state.
        package var rounds: Int
        /// The number of rounds from the last fault until each flag had exactly one owner.
        package var ownershipRounds: Int
        package var acquisitions: Int
        package var steps: Int
        package var scheduleHash: UInt64
        package var violations: [String]
    }

    private static let second: Int64 = 1_000_000_000

    package func run() -> Outcome {
        // Only one in eight runs encodes and decodes the packets, because passing messages directly is faster.
        let world = GossipWorld(seed: seed, usesBytes: seed % 8 == 0)
        let checker = GossipChecker()
        world.onEvent = { world, index, event in checker.note(event, of: index, in: world) }
        var random = SeededRandom(seed: seed ^ 0x5EED_0F_FA_C1)
        // Makes small clusters more likely, because a fault affects a larger part of them.
        let spread = random.below(nodes.upperBound - nodes.lowerBound + 1)
        let count = nodes.lowerBound + random.below(spread + 1)
        let extra = 3
        let flags = flags(count, &random)
        for index in 0..<(count + extra) {
            world.add { configuration in
                configuration.neighbours = (0..<3).filter { $0 != index }.map { GossipWorld.url($0) }
                configuration.flags = flags
                configuration.site = ["", "east", "west"][index % 3]
                configuration.limits.datagramBytes = seed % 3 == 0 ? 500 : 1400
                configuration.timing.tombstoneRetention = .seconds(15)
            }
            world.skew(
                index, rate: 0.98 + 0.04 * Double(random.below(1001)) / 1000, offset: Int64(random.below(1 << 40)),
                wallSeconds: Int64(random.below(500_000)) - 250_000)
        }
        world.network.delay = 200_000...Int64(1_000_000 + random.below(200_000_000))
        for index in 0..<count {
            world.run(until: world.time + Int64(random.below(200_000_000)))
            world.start(index)
        }
        var faults = Faults(world: world, checker: checker, random: random, started: count)
        let end = world.time + faultSeconds * Self.second
        while world.time < end {
            faults.step()
            world.run(until: world.time + Self.second)
            checker.look(at: world)
        }
        faults.stop()
        return settle(world, checker, count)
    }

    private func settle(_ world: GossipWorld, _ checker: GossipChecker, _ count: Int) -> Outcome {
        var rounds: Int?
        var ownershipRounds: Int?
        for round in 1...max(Self.convergenceBound, Self.ownershipBound) {
            world.run(until: world.time + Self.second)
            checker.look(at: world)
            if checker.whatDiffers(in: world) == nil { rounds = rounds ?? round } else { rounds = nil }
            if checker.whatIsUnowned(in: world) == nil {
                ownershipRounds = ownershipRounds ?? round
            } else {
                ownershipRounds = nil
            }
            // Runs five more rounds, to check that the result is stable.
            if let rounds, let ownershipRounds, round >= max(rounds, ownershipRounds) + 5 { break }
            if !world.violations.isEmpty { break }
        }
        if world.violations.isEmpty {
            if rounds == nil { world.violate("not converged: \(checker.whatDiffers(in: world) ?? "")") }
            if ownershipRounds == nil { world.violate("not owned: \(checker.whatIsUnowned(in: world) ?? "")") }
        }
        return Outcome(
            seed: seed, nodes: count, rounds: rounds ?? -1, ownershipRounds: ownershipRounds ?? -1,
            acquisitions: checker.acquisitions, steps: world.steps, scheduleHash: world.scheduleHash,
            violations: world.violations)
    }

    private func flags(_ count: Int, _ random: inout SeededRandom) -> [FlagConfiguration] {
        func nodes(_ number: Int) -> [Int32] { Array((1...Int32(count)).shuffled(using: &random).prefix(number)) }
        var available = FlagConfiguration("nat-ping/0", preferred: nodes(4))
        available.handBack = random.below(2) == 0 ? .never : .after(.seconds(5))
        var quorum = FlagConfiguration("registrar", preferred: nodes(3), policy: .quorum)
        quorum.handBack = random.below(2) == 0 ? .never : .after(.seconds(5))
        var voted = FlagConfiguration("upstream", preferred: nodes(2), policy: .quorum)
        voted.voters = nodes(5)
        return [available, quorum, voted]
    }
}

private struct Faults {
    let world: GossipWorld
    let checker: GossipChecker
    var random: SeededRandom
    var started: Int
    var crashed: [Int] = []
    var healsAt: Int64 = 0
    var key: UInt64 = 0

    mutating func step() {
        if healsAt > 0, world.time >= healsAt { heal() }
        write()
        switch random.below(20) {
        case 0, 1: crash()
        case 2, 3: revive()
        case 4: part(isOneWay: false)
        case 5: part(isOneWay: true)
        case 6: pause()
        case 7: join()
        case 8: leave()
        case 9:
            world.network.loss = [0, 0.05, 0.2, 0.35][random.below(4)]
            world.network.duplication = [0, 0.05, 0.3][random.below(3)]
            world.network.straggling = [0, 0.02, 0.2][random.below(3)]
        case 10: deafen()
        default: break
        }
    }

    private mutating func someone() -> Int? {
        let alive = world.alive
        return alive.isEmpty ? nil : alive[random.below(alive.count)]
    }

    private mutating func write() {
        for _ in 0..<random.below(3) {
            guard let index = someone() else { return }
            key += 1
            let name = Array("k\(random.below(6))".utf8)
            let value: [UInt8]? =
                random.below(4) == 0 ? nil : [UInt8](repeating: UInt8(key % 251), count: random.below(200))
            world.act(index) { try? $0.set(name, to: value, at: $1) }
        }
    }

    private mutating func crash() {
        guard world.alive.count > 2, let index = someone() else { return }
        // Only one voter at a time may lose its memory, because a majority must remember the leases that it granted.
        let mayLose =
            world.alive.allSatisfy { world.nodes[$0].member?.votesOnAll ?? true }
            && !crashed.contains { world.nodes[$0].disk == nil }
        checker.willEnd(index, in: world)
        world.crash(index, losesDisk: mayLose && random.below(2) == 0)
        crashed.append(index)
    }

    private mutating func revive() {
        guard !crashed.isEmpty else { return }
        world.start(crashed.remove(at: random.below(crashed.count)))
    }

    private mutating func part(isOneWay: Bool) {
        guard healsAt == 0 else { return }
        let share = 1 + random.below(9)
        world.network.sides = world.nodes.indices.map { _ in random.below(10) < share ? 1 : 0 }
        world.network.isOneWay = isOneWay
        healsAt = world.time + Int64(1 + random.below(25)) * 1_000_000_000
    }

    private mutating func deafen() {
        guard let source = someone(), let destination = someone(), source != destination else { return }
        world.network.deaf.insert(UInt64(source) << 32 | UInt64(destination))
        if healsAt == 0 { healsAt = world.time + Int64(1 + random.below(20)) * 1_000_000_000 }
    }

    private mutating func heal() {
        world.network.sides = []
        world.network.deaf = []
        healsAt = 0
    }

    private mutating func pause() {
        guard let index = someone() else { return }
        world.pause(index, for: Int64(random.below(12_000_000_000)))
    }

    private mutating func join() {
        guard started < world.nodes.count else { return }
        world.start(started)
        started += 1
    }

    private mutating func leave() {
        guard world.alive.count > 3, let index = someone(), index > 2 else { return }
        checker.willEnd(index, in: world)
        world.act(index) { $0.leave(at: $1) }
        crashed.append(index)
    }

    /// Ends the faults: repairs the network and restarts some of the stopped nodes. Nodes 1 to 3 are always restarted,
    /// because other nodes join through them.
    mutating func stop() {
        heal()
        world.network.loss = 0
        world.network.duplication = 0
        world.network.straggling = 0
        for index in crashed where index < 3 || random.below(2) == 0 { world.start(index) }
    }
}
