import BINGossip
import BINWire

// Changes of the voters (GS-55). Nodes 1 and 2 are in every list.

extension LeaseWorld {
    /// Runs a history in which operators change the voters during faults. At the end, all nodes get the last list.
    ///
    /// Nodes with disks go through any lists, also back to earlier ones. Nodes without disks get more voters, once.
    mutating func runWithChanges() -> [String] {
        isForgetful = random.below(4) == 0
        hasLostDisk = isForgetful
        (configuration.followsVoters, configuration.admitsLoneOwner) = (true, true)
        configuration.preferred = Array((1...Int32(7)).shuffled(using: &random).prefix(5))
        for id: Int32 in [1, 2] where !configuration.preferred.contains(id) { configuration.preferred.append(id) }
        nodes = (0..<7).map { _ in Node(isAbsent: true, clockRate: 0.95 + Double(random.below(101)) / 1000) }
        slowDown()
        keepsFormerVoters = !isForgetful && random.below(3) == 0
        var lists = [someVoters()]
        for id in lists[0] { install(lists[0], on: Int(id) - 1) }
        run(until: 4 * Self.second)
        for _ in 0..<8 where violations.isEmpty {
            if lists.count == 1 || (!isForgetful && random.below(4) == 0) {
                lists.append(
                    isForgetful ? Set(lists[0] + someVoters()).sorted() : random.below(3) == 0 ? lists[0] : someVoters()
                )
            }
            let list = lists[lists.count - 1]
            for index in nodes.indices where random.below(3) == 0 { install(list, on: index) }
            disturb()
            run(until: time + Int64(random.below(5_000_000_000)))
        }
        if violations.isEmpty, lists.count == 2 { finish(from: lists[0], to: lists[1]) }
        return violations
    }

    private mutating func someVoters() -> [Int32] {
        [1, 2] + (3...Int32(7)).shuffled(using: &random).prefix(1 + random.below(4)).sorted()
    }

    /// Restarts a node with a list. One that is not in the list is removed, or only stops being a candidate.
    private mutating func install(_ list: [Int32], on index: Int) {
        nodes[index].isAbsent = !list.contains(Int32(index + 1)) && (nodes[index].isAbsent || !keepsFormerVoters)
        if nodes[index].isAbsent { nodes[index].state = nil } else { nodes[index].voters = list }
        start(index)
    }

    /// Checks that a change ends once the faults do, if a majority of the former voters remains.
    private mutating func finish(from former: [Int32], to list: [Int32]) {
        guard keepsFormerVoters || Quorum(majorityOf: former).isMet(by: Set(list)) else { return }
        network = SimulatedNetwork()
        for index in nodes.indices { install(list, on: index) }
        run(until: time + SimulatedNetwork.longestDelay + 3 * Self.second + ownershipBound)
        if !nodes.indices.contains(where: { owner($0) != nil }) { violations.append("no owner after the change") }
        if nodes.contains(where: { $0.state?.electorate?.earlier.isEmpty == false }) {
            violations.append("the change from \(former) to \(list) does not end")
        }
    }
}
