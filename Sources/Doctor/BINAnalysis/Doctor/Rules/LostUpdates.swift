import BINCapture
import BINMessages
import Phrases

extension DiagnosticRule {
    static let lostUpdates: Self = Self(
        "lost-updates", drain: .explainsPeers, takeover: .hindersAll, summary: .confidential, traits: [.linkEffect],
        needsAnswers: true,
        explanation: """
            A node was cut off for a while and never got the changes made meanwhile. Nodes send each change once, and \
            only to nodes that they reach.

            All links and capabilities look healthy, but phones or calls are missing on the node, and removed phones \
            and ended calls remain.

            `opensips-bin repair` shows what is safe to fix, and agents with `heal` fix it by themselves. A sync is no \
            remedy: it removes no phones, and restores phones that have unregistered.
            """
    ) { cluster in
        let missed = Dictionary(
            grouping: cluster.missedChanges.filter { loss in
                // At its start, a node gets its data from a sync or a database.
                guard let node = cluster.nodes[loss.node] else { return true }
                return !node.hasStarted(after: loss.time) && node.restartedAt.map { $0 < loss.time } ?? true
            }, by: \.node)
        return missed.sorted { $0.key < $1.key }.compactMap { node, losses in
            let capability = CapabilityRank.sorted(Set(losses.map(\.capability))).first ?? CapabilityName.contacts
            guard let first = losses.first(where: { $0.capability == capability }) else { return nil }
            func count(_ capability: String, isRemoval: Bool) -> Int {
                losses.count { $0.capability == capability && $0.isRemoval == isRemoval }
            }
            let contacts = CapabilityName.contacts
            let dialogs = CapabilityName.dialogs
            let effects = [
                (count(contacts, isRemoval: false), "phone", "missing or outdated"),
                (count(contacts, isRemoval: true), "phone", "gone but still listed"),
                (count(dialogs, isRemoval: false), "call", "missing or outdated"),
                (count(dialogs, isRemoval: true), "call", "ended but still listed"),
            ].filter { $0.0 > 0 }.map { "\($0.0.counted($0.1)) \($0.2)" }
            return Finding(
                .lostUpdates, count(contacts, isRemoval: false) > 0 ? .critical : .warning,
                Finding.Place(node: node, capability: capability), since: first.time,
                summary:
                    "\(cluster.name(node).capitalizedFirst) never got \(losses.count.counted("change")) "
                    + "that other nodes got.",
                effect: "On \(cluster.name(node)): \(effects.listed).",
                evidence: losses.prefix(4).map {
                    Finding.Evidence(
                        $0.time, NodePair($0.sender, node),
                        "\($0.isRemoval ? "removed" : "changed") "
                            + "\($0.capability == contacts ? "phone" : "call") not sent"
                    )
                },
                remedy:
                    "Sync the contacts on \(cluster.name(node)). Phones that left meanwhile stay until they expire:",
                calls: [.syncPhones])
        }
    }
}
