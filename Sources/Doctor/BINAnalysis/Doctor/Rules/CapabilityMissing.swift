import ManagementProtocol
import Phrases
import ServerFacts

extension DiagnosticRule {
    static let capabilityMissing: Self = Self(
        "capability-missing", drain: .explainsNothing, takeover: .hindersAll, summary: .plain,
        traits: [.blocksSyncs, .hasSeveralSources], needsRestart: true, consequences: [.differentData],
        explanation: """
            A node lacks a capability that the other nodes have.

            The node drops that capability's packets, and sends none.

            Set the replication parameter of that capability's module as on the other nodes, and restart the node.
            """
    ) { cluster in
        let nodes = cluster.ids.compactMap { cluster.nodes[$0] }.filter(\.hasAnnouncedAll)
        let numbers = Set(nodes.flatMap(\.clusters.keys)).sorted()
        guard numbers.count > 1 else {
            return missingCapabilities(among: nodes, numbers.first ?? cluster.links.keys.min() ?? 1, cluster)
        }
        return numbers.flatMap { number in
            let members = nodes.compactMap { node -> ObservedCluster.Node? in
                guard let names = node.clusters[number] else { return nil }
                var member = node
                member.capabilities = node.capabilities.filter { names.contains($0.key) }
                return member
            }
            return missingCapabilities(among: members, number, cluster)
        }
    }

    private static func missingCapabilities(
        among nodes: [ObservedCluster.Node], _ number: Int32, _ cluster: ObservedCluster
    ) -> [Finding] {
        CapabilityRank.sorted(Set(nodes.flatMap(\.capabilities.keys))).flatMap { capability in
            let having = nodes.filter { $0.capabilities[capability] != nil }
            // A server without the module has no use for these data.
            let data = SharedData.named(capability)
            let lacking = nodes.filter { node in
                node.capabilities[capability] == nil
                    && cluster.live.servers[node.id]?.disabledCapabilities.contains(capability) != true
                    && cluster.live.examined[node.id]?.latest.absentModules.contains(data?.module ?? "") != true
                    && (cluster.live.servers[node.id] == nil || !cluster.live.isPassive
                        || cluster.live.examined[node.id] != nil)
            }
            guard having.count >= lacking.count else { return [Finding]() }
            return lacking.map { node in
                Finding(
                    .capabilityMissing, data?.isVital == true ? .critical : .warning,
                    Finding.Place(node: node.id, capability: capability),
                    since: node.capabilities.values.map(\.since).min(),
                    summary:
                        "\(cluster.name(node.id).capitalizedFirst) does not replicate \(capability), as "
                        + "\(cluster.names(having.map(\.id))) do\(having.count == 1 ? "es" : "").",
                    effect:
                        "On \(cluster.name(node.id)), \(SharedData.loss(of: capability)). Its own "
                        + "data have no copies.",
                    evidence: having.prefix(2).compactMap { other in
                        other.capabilities[capability].map {
                            Finding.Evidence($0.since, nil, "\(cluster.name(other.id)) announces \(capability)")
                        }
                    } + [
                        Finding.Evidence(
                            node.capabilities.values.map(\.since).max() ?? cluster.end, nil,
                            "\(cluster.name(node.id)) announces "
                                + (node.capabilities.isEmpty
                                    ? "nothing" : "only \(node.capabilities.keys.sorted().listed)"))
                    ],
                    remedy:
                        "Set the replication parameter of the module on \(cluster.name(node.id)) as on "
                        + "the others, and restart it:",
                    commands: setting(for: capability, in: number).map { [$0] } ?? [])
            }
        }
    }

    /// Returns the setting that turns a capability on; nil if it is not known.
    private static func setting(for capability: String, in cluster: Int32) -> String? {
        guard let data = SharedData.named(capability), let parameter = data.clusterParameter else { return nil }
        return "modparam(\"\(data.module)\", \"\(parameter)\", \(cluster))"
    }
}
