import BINMessages

/// The next hop towards each node (Spec/clusterer.md, topology and routing).
struct Routes: Hashable, Sendable {
    /// The next hop to each node, in the order of the node table; nil for unreachable nodes.
    private(set) var hops: [Int32?] = []

    init() {}

    /// Finds the shortest path from this node to each other node. Among paths of equal length, the next hop with the
    /// lowest priority value wins, then the one with the lowest ID.
    init(_ table: NodeTable) {
        hops = Array(repeating: nil, count: table.count)
        var frontier: [Int] = table.indices.filter { table[$0].isNeighbour }
        for index in frontier { hops[index] = table[index].id }
        while !frontier.isEmpty {
            frontier.sort { (table[$0].priority, table[$0].id) < (table[$1].priority, table[$1].id) }
            var next: [Int] = []
            for index in frontier {
                for id in table[index].neighbours.ids {
                    guard let other = table.index(of: id), hops[other] == nil, table[other].isEnabled else { continue }
                    hops[other] = hops[index]
                    next.append(other)
                }
            }
            frontier = next
        }
    }

    mutating func remove(at index: Int) { hops[index] = nil }

    func hop(at index: Int) -> Int32? { index < hops.count ? hops[index] : nil }
}
