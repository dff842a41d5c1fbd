import BINWire

/// Finds the node at an address.
///
/// Most packets name their sender. A node that never gets a packet through is known only by its address. Its id is then
/// derived: from a description that another node sent, from the only id without an address, or from the addresses of the
/// other nodes, if their last number follows the node id.
struct NodeDirectory {
    private var nodes: [IPAddress: Int32] = [:]
    private var described: [IPAddress: Int32] = [:]
    /// The ids that nodes mention, but that have no address yet.
    private var missing: Set<Int32> = []

    /// - Parameters:
    ///   - certain: the nodes whose packets name them.
    ///   - mentioned: the ids that nodes mention, with the address if it was described.
    init(certain: [IPAddress: Int32], mentioned: [Int32: IPAddress?]) {
        nodes = certain
        let located = Set(certain.values)
        for (id, address) in mentioned.sorted(by: { $0.key > $1.key }) where !located.contains(id) {
            if let address { described[address] = id } else { missing.insert(id) }
        }
    }

    func node(at address: IPAddress) -> Int32? { nodes[address] }

    /// Returns the node that probably has an address at which no packet names a node.
    /// - Parameter unknown: the number of addresses without a node.
    func expectedNode(at address: IPAddress, unknown: Int) -> Int32? {
        if let id = described[address] { return id }
        if unknown == 1, missing.count == 1, let id = missing.first { return id }
        return numbered(address)
    }

    /// Continues the numbering of the known nodes: if 10.0.0.12 is node 2 and 10.0.0.13 is node 3, 10.0.0.11 is node 1.
    private func numbered(_ address: IPAddress) -> Int32? {
        func last(_ address: IPAddress) -> Int32 { Int32(address.low & 0xFF) }
        let neighbours = nodes.filter { $0.key.high == address.high && $0.key.low >> 8 == address.low >> 8 }
        let differences = Set(neighbours.map { $0.value &- last($0.key) })
        guard differences.count == 1, let difference = differences.first, neighbours.count > 1 || difference == 0
        else { return nil }
        let id = last(address) &+ difference
        return id > 0 && !nodes.values.contains(id) ? id : nil
    }

    mutating func add(_ node: Int32, at address: IPAddress) {
        nodes[address] = node
        missing.remove(node)
    }
}
