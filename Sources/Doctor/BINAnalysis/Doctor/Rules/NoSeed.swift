import BINMessages
import ManagementProtocol
import Phrases
import ServerFacts

extension DiagnosticRule {
    static let noSeed: Self = Self(
        "no-seed", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.hasSeveralSources],
        needsAnswers: true, consequences: [.notSynced, .differentData],
        explanation: """
            A starting node waits for a sync from a node with complete data. Only a seed stops waiting after a few \
            seconds, and declares its own data complete. No node is a seed, so all nodes wait forever.

            Nodes lack the phones and calls from before their start.

            If you use the table clusterer, set the flag "seed" for the node with most data, and reload the table \
            there. Without that table, setting the flag needs a restart. The restarted seed is empty, and a sync from \
            it deletes the calls of all other nodes.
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
        let remedy = seedRemedy(among: running.map(\.id), in: cluster)
        return [
            Finding(
                .noSeed, .critical, Finding.Place(capability: first), since: states.map(\.1.since).min(),
                summary: "No node has complete data of \(waiting.listed), so every node waits for another one.",
                effect: "A node that starts gets no data: \(SharedData.loss(of: first)).",
                evidence: states.map {
                    Finding.Evidence($0.1.since, nil, "\(cluster.name($0.0)) announces \(first) as not synced")
                },
                remedy: remedy.text, commands: remedy.commands, calls: remedy.calls)
        ]
    }

    /// Returns the way to get a seed that loses least. All nodes that wait sync from the new seed (CL-97).
    private static func seedRemedy(among ids: [Int32], in cluster: ObservedCluster) -> (
        text: String, commands: [String], calls: [ServerCommand]
    ) {
        let counts = ids.compactMap { id in cluster.live.examined[id]?.latest.holdings.map { (id: id, held: $0) } }
        let number = cluster.id ?? cluster.links.keys.min() ?? 1
        func seedLine(of id: Int32) -> String {
            "modparam(\"clusterer\", \"my_node_info\", \"cluster_id=\(number), url=\(cluster.url(of: id)), flags=seed\")"
        }
        // A sync only adds phones, but deletes calls. So the calls decide.
        let ranked = counts.sorted {
            ($0.held.dialogs, $0.held.contacts, $1.id) > ($1.held.dialogs, $1.held.contacts, $0.id)
        }
        guard counts.count == ids.count, let fullest = ranked.first, let emptiest = ranked.last else {
            let text =
                "What the nodes hold is unknown, so compare their phones and calls first. With the table clusterer, give the "
                + "node with most calls the flag seed, and reload the table there. Otherwise add flags=seed to my_node_info "
                + "of the node that holds least, and restart it when no calls run: it loses its own records, and the other "
                + "nodes then delete all their calls."
            return (
                text, ids.prefix(4).map { "\(seedLine(of: $0))    # only if node \($0) holds least" }, [.countPhones]
            )
        }
        let others = ranked.dropFirst().reduce(0) { $0 + Int($1.held.dialogs) }
        if cluster.live.servers.values.contains(where: { $0.hasTable == true }) {
            let text =
                "Make \(cluster.name(fullest.id)) the seed, which holds \(cluster.holdings(of: fullest.id) ?? ""), and "
                + "reload the table there. No restart is needed. The other nodes then sync from it"
                + (others == 0
                    ? ", and lose nothing:" : ", and delete those of their \(others.counted("call")) that it lacks:")
            let statement =
                "UPDATE clusterer SET flags = 'seed' WHERE cluster_id = \(number) AND node_id = \(fullest.id);"
            return (text, [statement], [.reloadNodes])
        }
        let calls = ranked.dropLast().reduce(0) { $0 + Int($1.held.dialogs) }
        let text =
            "Give \(cluster.name(emptiest.id)) the flag seed, and restart it. \(cluster.restartLoss(of: emptiest.id)) The "
            + "other nodes then sync from the empty seed. They keep their phones, but delete all their calls"
            + (calls == 0
                ? ", of which there are none now. " : ", \(calls) at present, so wait until these have ended. ")
            + "Once they are synced, sync the phones on the seed:"
        return (text, [seedLine(of: emptiest.id)], [.syncPhones])
    }
}
