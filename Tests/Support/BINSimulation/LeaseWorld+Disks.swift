import BINGossip
import BINWire

// Slow disks and long round trips (GS-60). They are no faults, so the flag needs an owner while they last.

extension LeaseWorld {
    /// The time within which the flag must have an owner, in nanoseconds.
    var ownershipBound: Int64 {
        let (write, distance) = (nodes.map(\.writeTime).max() ?? 0, nodes.map(\.distance).max() ?? 0)
        return LeaseScenario.ownershipBound + LeaseScenario.slowRounds * 2 * (write + distance)
    }

    /// Gives all or some nodes a write of up to two seconds, and a round trip of up to one.
    mutating func slowDown() {
        guard isSlow else { return }
        let write = Int64([0, 100, 300, 600, 2000][random.below(5)]) * 1_000_000
        let distance = Int64([0, 0, 125, 250, 500][random.below(5)]) * 1_000_000
        let isEven = random.below(2) == 0
        for index in nodes.indices {
            nodes[index].writeTime = isEven ? write : Int64(random.below(Int(write) + 1))
            nodes[index].distance = random.below(2) == 0 ? distance : 0
        }
    }

    mutating func pass(_ action: Held, of index: Int) {
        guard nodes[index].gate.holds(Self.flag) else { return perform(action, of: index) }
        nodes[index].gate.hold(action, about: Self.flag)
    }

    mutating func store(_ index: Int, isBinding: Bool) {
        nodes[index].gate.noteChange()
        if isBinding { nodes[index].gate.bind(Self.flag) }
        beginWrite(index)
    }

    private mutating func beginWrite(_ index: Int) {
        guard let (memory, quorums) = nodes[index].access({ ($0.memory, $0.electorate?.all ?? []) }),
            nodes[index].gate.beginWrite()
        else { return }
        guard nodes[index].writeTime > 0 else {
            (nodes[index].disk, nodes[index].storedQuorums) = (memory, quorums)
            return endWrite(index)
        }
        queue.add(.written(index, runs: nodes[index].runs, memory, quorums), at: time + nodes[index].writeTime)
    }

    mutating func endWrite(_ index: Int) {
        for action in nodes[index].gate.endWrite() { perform(action, of: index) }
        beginWrite(index)
    }
}
