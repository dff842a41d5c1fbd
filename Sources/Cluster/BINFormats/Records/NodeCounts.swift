/// Converts counts per node to JSON and back. `{"1":5,"3":2}` means 5 for node 1 and 2 for node 3.
package enum NodeCounts {
    /// - Parameter names: the keys of the nodes that are not listed by their ids.
    package static func object(_ nodes: [Int32: Int], names: [Int32: String] = [:]) -> JSONValue {
        .object(nodes.sorted { $0.key < $1.key }.map { (names[$0.key] ?? "\($0.key)", JSONValue.of($0.value)) })
    }

    /// Reads the count of each node from a JSON object. Skips entries whose key is not a node id or whose value is
    /// not an integer.
    package static func counts(_ value: JSONValue?) -> [Int32: Int] {
        guard case .object(let members)? = value else { return [:] }
        var nodes: [Int32: Int] = [:]
        for (name, value) in members {
            guard let node = Int32(name), let count = value.integer else { continue }
            nodes[node] = Int(count)
        }
        return nodes
    }
}
