import BINCapture
import BINWire
import ManagementProtocol
import ServerFacts

extension DiagnosticRule {
    static let noSeed = DiagnosticRule(
        "no-seed", needsAnswers: true, consequences: ["not-synced", "different-data"],
        explanation: """
            No node is a seed, so none has complete data. A node that starts asks a node with complete data for a sync. If \
            all nodes wait, none ever answers. Only a seed calls its own data complete after a few seconds.

            Nodes lack the phones and calls from before their start. Every further node that starts lacks them, too.

            Give one node the flag "seed" and restart it. The others then sync from it.
            """
    ) { cluster in
        let running = cluster.ids.compactMap { cluster.nodes[$0] }.filter { !$0.capabilities.isEmpty }
        let names = CapabilityRank.sorted(Set(running.flatMap(\.capabilities.keys)))
        let waiting = names.filter { name in
            let states = running.compactMap { $0.capabilities[name] }
            guard running.allSatisfy({ cluster.knowsState(of: name, on: $0.id) }) else { return false }
            // A seed waits for a few seconds before it calls itself synced.
            return states.count > 1 && states.allSatisfy { !$0.isSynced && cluster.end.seconds(since: $0.since) > 10 }
                && !cluster.syncs.contains { $0.capability == name }
                // A seed would not help a node that has never asked (MI-17).
                && !cluster.live.examined.values.contains { $0.latest.syncReports[name] == "" }
        }
        guard let first = waiting.first else { return [] }
        let states = running.compactMap { node in node.capabilities[first].map { (node.id, $0) } }
        // Registrations that the node sent tell how much a restart would lose.
        let seed =
            running.min { ($0.aors.plain + $0.aors.withDomain, $0.id) < ($1.aors.plain + $1.aors.withDomain, $1.id) }?
            .id ?? 1
        return [
            Finding(
                "no-seed", .critical, Finding.Place(capability: first), since: states.map(\.1.since).min(),
                summary: "No node has complete data of \(waiting.listed), so every node waits for another one.",
                effect: "A node that starts gets no data: \(SharedData.loss(of: first)).",
                evidence: states.map {
                    Finding.Evidence($0.1.since, nil, "\(cluster.name($0.0)) announces \(first) as not synced")
                },
                remedy:
                    "Give one node the flag seed and restart it, best the one that holds least: it loses its phones "
                    + "and calls. The others sync from it. For \(cluster.name(seed)):",
                commands: [
                    "modparam(\"clusterer\", \"my_node_info\", "
                        + "\"cluster_id=\(cluster.links.keys.min() ?? 1), url=\(cluster.url(of: seed)), flags=seed\")"
                ])
        ]
    }
}
