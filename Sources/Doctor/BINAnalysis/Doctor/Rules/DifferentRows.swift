import Phrases
import ServerFacts

extension DiagnosticRule {
    static let differentRows: Self = Self(
        "different-rows", drain: .explainsPeers, takeover: .hindersAll, summary: .confidential, traits: [.linkEffect],
        explanation: """
            The servers list different gateways, call counts, pipes, cache keys, presence states, B2BUA calls or \
            trunks, or have loaded routing tables of different sizes. An entry is reported if it differs in three \
            snapshots.

            Nodes send each change once, so a state that changed during a partition stays different. Entries that the \
            servers load from a database can differ if each node has its own copy of the database table.

            Set the entry's state again on one node, which replicates it. If the difference stays, compare the \
            database tables and the settings of the module.
            """
    ) { cluster in
        cluster.live.lists.filter { !$0.differences.isEmpty && !cluster.differsOnlyByProbes($0) && cluster.matters($0) }
            .map { comparison in
                let (list, nodes) = (comparison.list, comparison.rows.keys.sorted())
                let sides = Dictionary(grouping: nodes) { node in
                    comparison.differences.prefix(64).map { $0.values[node] }
                }
                let odd = nodes.count > 2 && sides.count == 2 ? sides.values.first { $0.count == 1 }?.first : nil
                let hasUsable = comparison.rows.mapValues { rows in rows.values.contains { $0 == list.usable } }
                let stranded =
                    list.usable == nil || !hasUsable.values.contains(true)
                    ? [] : nodes.filter { hasUsable[$0] == false }
                let evidence = comparison.differences.prefix(4).map { row, values in
                    // Agents tell the state of a row only for the nodes between which it differs.
                    let states = nodes.filter { comparison.agentsCount == nil || values[$0] != nil }.prefix(6).map {
                        node in
                        "\(values[node].map { $0.isEmpty ? "present" : $0 } ?? "missing") on node \(node)"
                    }
                    return "\(row): \(states.joined(separator: ", "))"
                }
                let rows = comparison.isFolded ? "" : ": \(comparison.differences.map(\.row).listed(atMost: 3))"
                let total = comparison.agentsCount.map { $0 > evidence.count ? ["\($0) differ in all"] : [] } ?? []
                return Finding(
                    .differentRows, stranded.isEmpty && !comparison.data.isVital ? .warning : .critical,
                    Finding.Place(node: odd, capability: comparison.data.capability), since: nil,
                    summary: "\(cluster.names(nodes).capitalizedFirst) differ in the \(list.name)\(rows).",
                    effect: stranded.isEmpty
                        ? list.effect : "Calls through \(cluster.names(stranded)) find none that is usable.",
                    evidence: (comparison.isFolded
                        ? ["the hashes of the lists differ; 'doctor --mi' with each server names the rows"]
                        : evidence + total)
                        .map { Finding.Evidence(cluster.end, nil, $0) },
                    remedy: list.remedy)
            }
    }
}

extension ObservedCluster {
    /// Returns whether a difference needs a finding. Routing tables must be equal only among servers that back each other up.
    fileprivate func matters(_ comparison: ListComparison) -> Bool {
        guard comparison.list.form == .loadedRows else { return true }
        // The gateways that differ have a finding of their own.
        if comparison.data.module == "dispatcher",
            live.lists.contains(where: {
                $0.data.module == "dispatcher" && $0.list.form != .loadedRows && !$0.differences.isEmpty
                    && !differsOnlyByProbes($0)
            })
        {
            return false
        }
        return comparison.rows.keys.contains { differs(comparison, on: $0) }
    }

    /// Returns whether the rows of a server differ from those of another one with a common sharing tag.
    func differs(_ comparison: ListComparison, on node: Int32) -> Bool {
        comparison.rows.keys.contains { other in
            sites.areTogether(node, other)
                && comparison.differences.contains { $0.values[node] != $0.values[other] }
        }
    }
}
