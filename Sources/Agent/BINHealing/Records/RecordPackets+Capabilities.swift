import BINMessages
import BINWire
import Phrases

// The updates with which an agent reads and corrects its server's table of capabilities. `nodes` are all that the server lists.

extension RecordPackets {
    func requestForTable(among nodes: [Int32], at now: Instant) -> ServerWrite {
        update(of: [], TextArena(), among: nodes, at: now)
    }

    /// Returns the repair that tells the server of the synced capabilities of some peers.
    ///
    /// It is one packet, because a server takes only one such update per second (CL-22).
    func repair(callingSynced peers: [Int32: [String]], among nodes: [Int32], at now: Instant) -> Repair {
        var texts = TextArena()
        let ids = peers.keys.sorted()
        let states = ids.map { id in
            var node = NodeCapabilities()
            node.node = id
            node.capabilities = peers[id, default: []].map { name in
                var state = CapabilityState()
                (state.capability, state.state) = (texts.add(name), 1)
                return state
            }
            return node
        }
        var subject = Repair.Subject(.sync)
        subject.name = "\(Set(peers.values.joined()).sorted().listed) of node \(ids.map(String.init).listed)"
        var repair = Repair(.complete, subject, .outdated, origin: ids.first)
        repair.write = update(of: states, texts, among: nodes, at: now)
        return repair
    }

    /// Returns an update of the member to which the server replies with its table. The path keeps it from flooding it.
    private func update(
        of states: [NodeCapabilities], _ texts: TextArena, among nodes: [Int32], at now: Instant
    ) -> ServerWrite {
        var update = CapabilityUpdate()
        (update.origin.cluster, update.origin.source) = (routing.cluster, routing.source)
        (update.timestamp, update.nodes, update.requiresReply) = (Int32(truncatingIfNeeded: now.unixSeconds), states, 1)
        update.path.nodes = Array(nodes.sorted().prefix(Int(ClustererLimits.path)))
        return write(.capabilities, [encode(update, sync, texts.bytes)])
    }
}
