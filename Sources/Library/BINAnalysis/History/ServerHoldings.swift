package import BINCapture
import BINReplica

/// Confirms the effects in the story of an agent. They follow from captured packets, which a firewall can still drop.
///
/// An agent can confirm them only for its own server, because it does not know the repairs of other servers.
package struct ServerHoldings: Sendable {
    private let node: Int32
    /// The AoRs, contact URIs and Call-IDs that the server has; nil if they are unknown.
    private var names: Set<String>?
    /// The time of the latest repair of these records. The present records cannot confirm an earlier effect.
    private let repairedAt: CaptureTime?
    /// The records whose later effect is confirmed.
    private var explained: Set<String> = []

    package init(of node: Int32, names: Set<String>?, repairedAt: CaptureTime?) {
        self.node = node
        self.names = names
        self.repairedAt = repairedAt
    }

    /// Removes the effects on a receiver that its records do not confirm. Pass the newest entry first.
    mutating func removeUnconfirmedEffects(of entry: inout Timeline.Entry) {
        if let repairedAt, repairedAt > entry.time { (names, explained) = (nil, []) }
        var sender: CapturedNode?
        if case .packet(let mention) = entry.event { sender = mention.route.sender }
        entry.effects = entry.effects.filter { confirms($0, isOnSender: $0.node == sender) }
    }

    private mutating func confirms(_ effect: Timeline.Effect, isOnSender: Bool) -> Bool {
        if case .ignored = effect.change.action { return true }
        let isCertain = isOnSender || effect.change.action == .expired
        guard effect.node.id == node else { return isCertain }
        let name = effect.name ?? ""
        let stores = effect.change.action == .inserted || effect.change.action == .updated
        guard isCertain || explained.contains(name) || names?.contains(name) == stores else { return false }
        explained.insert(name)
        return true
    }
}
