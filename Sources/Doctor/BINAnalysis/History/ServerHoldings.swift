package import BINCapture
package import BINMessages
package import BINReplica

/// Confirms the effects in the story of an agent. They follow from captured packets, which a firewall can still drop.
///
/// An agent can confirm them only for its own server, because it does not know the repairs of other servers.
package struct ServerHoldings: Sendable {
    private let node: Int32
    /// The AoRs, contact URIs and Call-IDs that the server has; nil if they are unknown.
    private var names: Set<String>?
    private let revisions: Set<RecordRevision>
    /// The time of the latest repair of these records. The present records cannot confirm an earlier effect.
    private let repairedAt: CaptureTime?
    /// The records with a confirmed effect. All their earlier effects then count as confirmed, too.
    private var explained: Set<String> = []

    /// - Parameter records: those of the user or call on the server; nil if they are unknown.
    package init(of node: Int32, records: (contacts: [Contact], dialogs: [Dialog])?, repairedAt: CaptureTime?) {
        self.node = node
        names = records.map { Set($0.flatMap { [$0.aor.name, $0.uri] } + $1.map(\.callID)) }
        revisions = records.map { Set($0.map(RecordRevision.init) + $1.map(RecordRevision.init)) } ?? []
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
        guard isCertain || explained.contains(name) || recordsShow(effect, of: name) else { return false }
        explained.insert(name)
        return true
    }

    private func recordsShow(_ effect: Timeline.Effect, of name: String) -> Bool {
        guard let names else { return false }
        switch effect.change.action {
        case .inserted: return names.contains(name)
        // A server that has missed an update still has the record, so the name alone proves nothing.
        case .updated: return effect.revision.map(revisions.contains) ?? names.contains(name)
        default: return !names.contains(name)
        }
    }
}
