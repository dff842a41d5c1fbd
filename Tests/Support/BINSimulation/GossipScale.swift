import BINGossip

/// Measures a large gossip cluster: its idle traffic, and how fast it notices changes, crashes and healed partitions.
package struct GossipScale: Sendable {
    package var nodes = 1000
    package var seed: UInt64 = 1
    /// The fraction of datagrams that are lost, from 0 to 1.
    package var loss = 0.0
    /// The number of nodes that crash at the same time.
    package var crashes = 0
    /// The fraction of nodes that are cut off for ``partitionSeconds``; 0 for no partition.
    package var partition = 0.0
    package var partitionSeconds: Int64 = 60
    /// How long to measure the traffic at rest, in seconds.
    package var quietSeconds: Int64 = 20

    package init() {}

    package struct Result: Sendable {
        package var nodes: Int
        package var seed: UInt64
        package var loss: Double
        /// The milliseconds until a change had reached every node, over several changes.
        package var spread: (median: Double, maximum: Double)?
        /// The number of rounds from the end of the partition until every node saw all others as present.
        package var healRounds: Double?
        /// The mean traffic per node at rest, in bytes per second. Headers of IP, UDP and TCP are included.
        package var bytesPerNodeSecond: Double
        package var bytesOfBusiestNodeSecond: Double
        /// The seconds from a crash until another node reports it, over all pairs of a crashed and a live node.
        package var detection: (median: Double, maximum: Double)?
        /// How often a reachable node was reported as down.
        package var falsePositives: Int
        package var violations: [String]
    }

    private static let second: Int64 = 1_000_000_000
    private static let step: Int64 = 250_000_000
    /// The number of changes whose spreading is measured.
    private static let changes = 15

    /// Records when nodes reported others as down.
    private final class Watcher {
        var crashedAt: Int64 = 0
        var crashed: Set<Int32> = []
        var detections: [Int64] = []
        var isParted = false
        var falseOnes: Set<UInt64> = []
    }

    package func run() -> Result {
        let world = GossipWorld(seed: seed, usesBytes: false)
        for _ in 0..<nodes {
            world.add { configuration in
                configuration.neighbours = [GossipWorld.url(0), GossipWorld.url(nodes / 2)]
            }
        }
        world.network.loss = loss
        let watcher = Watcher()
        world.onEvent = { world, index, event in
            guard case .memberDown(let node) = event else { return }
            if watcher.crashed.contains(node) {
                watcher.detections.append(world.time - watcher.crashedAt)
            } else if !watcher.isParted, let view = world.nodes[index].member?.view(of: node) {
                watcher.falseOnes.insert(
                    UInt64(UInt32(bitPattern: node)) << 32 | UInt64(UInt32(bitPattern: view.standing.raw)))
            }
        }
        world.startEstablished()
        world.run(until: 5 * Self.second)
        let before = world.nodes.map(\.sentBytes)
        world.run(until: world.time + quietSeconds * Self.second)
        let sent = zip(world.nodes, before).map { Double($0.sentBytes - $1) / Double(quietSeconds) }
        var result = Result(
            nodes: nodes, seed: seed, loss: loss, bytesPerNodeSecond: sent.reduce(0, +) / Double(nodes),
            bytesOfBusiestNodeSecond: sent.max() ?? 0, falsePositives: 0, violations: [])
        result.spread = spread(world)
        if crashes > 0 { result.detection = crash(world, watcher) }
        if partition > 0 { result.healRounds = part(world, watcher) }
        result.falsePositives = watcher.falseOnes.count
        result.violations = world.violations
        return result
    }

    /// Runs the simulation until `holds` returns true.
    /// - Returns: the number of rounds that this took; nil if it took more than `limit`.
    private func rounds(
        _ world: GossipWorld, limit: Int64, step: Int64 = Self.step, until holds: () -> Bool
    ) -> Double? {
        let start = world.time
        while world.time < start + limit * Self.second {
            world.run(until: world.time + step)
            if holds() { return Double(world.time - start) / Double(Self.second) }
        }
        return nil
    }

    /// Changes the state of one node after the other, each time until all nodes have the change.
    private func spread(_ world: GossipWorld) -> (Double, Double)? {
        var times: [Double] = []
        for change in 0..<Self.changes {
            let writer = change * nodes / Self.changes
            world.act(writer) { try? $0.set(Array("note".utf8), to: Array("change \(change)".utf8), at: $1) }
            guard let version = world.nodes[writer].member?.ownVersion else { return nil }
            var waiting = Array(world.nodes.indices)
            let rounds = rounds(world, limit: 120, step: 1_000_000) {
                waiting.removeAll { (world.nodes[$0].member?.view(of: Int32(writer + 1))?.version ?? 0) >= version }
                return waiting.isEmpty
            }
            guard let rounds else {
                world.violate("a change did not reach \(waiting.count) nodes in 120 rounds")
                return nil
            }
            times.append(rounds * 1000)
        }
        times.sort()
        return (times[times.count / 2], times[times.count - 1])
    }

    private func crash(_ world: GossipWorld, _ watcher: Watcher) -> (Double, Double)? {
        let victims = (0..<min(crashes, nodes - 1)).map { 1 + $0 * (nodes - 1) / crashes }
        watcher.crashedAt = world.time
        watcher.crashed = Set(victims.map { Int32($0 + 1) })
        for victim in victims { world.crash(victim, losesDisk: false) }
        let expected = victims.count * (nodes - victims.count)
        let end = rounds(world, limit: 180) { watcher.detections.count >= expected }
        if end == nil { world.violate("\(expected - watcher.detections.count) of \(expected) detections are missing") }
        let sorted = watcher.detections.sorted()
        guard let last = sorted.last else { return nil }
        return (Double(sorted[sorted.count / 2]) / 1e9, Double(last) / 1e9)
    }

    private func part(_ world: GossipWorld, _ watcher: Watcher) -> Double? {
        let away = Int(Double(nodes) * partition)
        watcher.isParted = true
        world.network.sides = world.nodes.indices.map { $0 % nodes < away ? 1 : 0 }
        world.run(until: world.time + partitionSeconds * Self.second)
        world.network.sides = []
        let alive = world.alive
        let end = rounds(world, limit: 240) {
            alive.allSatisfy { world.nodes[$0].member?.presentCount == alive.count }
        }
        watcher.isParted = false
        if end == nil { world.violate("the halves of a partition were not together again after 240 rounds") }
        return end
    }
}
