package import BINGossip

/// The state of a node without gossip, such as an OpenSIPS server, as the gossip members see it.
///
/// Each member announces it in its shared state: for node 3 under the key `observed/3`, as `up URL` or `down URL`.
package struct GossipObservation: Hashable, Sendable {
    package var node: Int32
    /// Whether at least one member can reach the node.
    package var isUp: Bool
    package var url: String
    /// The members that announced the state of the node.
    package var observers: [Int32]

    /// The prefix of the state keys that hold observations.
    static let prefix = Array("observed/".utf8)

    static func key(_ node: Int32) -> [UInt8] { prefix + Array("\(node)".utf8) }

    /// Returns one observation per node, sorted by node ID. It combines what all alive or suspected members announced.
    package static func all(in members: [GossipMember.Info]) -> [GossipObservation] {
        var observations: [Int32: GossipObservation] = [:]
        for member in members where member.status == .alive || member.status == .suspected {
            for (key, value) in member.state where key.starts(with: prefix) {
                let words = String(decoding: value, as: UTF8.self).split(separator: " ", maxSplits: 1)
                guard let node = Int32(String(decoding: key.dropFirst(prefix.count), as: UTF8.self)), node > 0,
                    let word = words.first
                else { continue }
                let isUp = word == "up"
                var observation =
                    observations[node]
                    ?? GossipObservation(
                        node: node, isUp: false, url: String(words.dropFirst().first ?? ""), observers: [])
                observation.isUp = observation.isUp || isUp
                observation.observers.append(member.node)
                observations[node] = observation
            }
        }
        return observations.values.sorted { $0.node < $1.node }
    }
}
