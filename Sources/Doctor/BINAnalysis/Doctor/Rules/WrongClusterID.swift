import BINCapture

extension DiagnosticRule {
    static let wrongClusterID: Self = Self(
        "wrong-cluster-id", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [],
        needsAnswers: true, needsRestart: true,
        consequences: [
            .nodeDown, .wrongURL, .oneWayLink, .brokenLink, .halfConfiguredNode, .stuckLink, .noSeed,
            .notSynced,
            .capabilityMissing, .lostUpdates,
        ],
        explanation: """
            A node sends packets with a cluster id that its peers do not know, so they ignore the node.

            The node finds only the phones that registered with it, and its peers do not find these phones.

            Give the node its peers' cluster id, for clusterer and for each module that replicates.
            """
    ) { cluster in
        // A node without any sign of life counts as the earlier one.
        func arrival(of node: Int32) -> Int64 { cluster.nodes[node]?.firstSign?.nanosecondsSinceEpoch ?? .min }
        // The nodes that send packets in each cluster.
        let members = cluster.links.mapValues { links in Set(links.keys.map(\.from)) }
        var stray: [Int32: (own: Int32, other: Int32, pings: Attempts, link: NodePair)] = [:]
        for (own, pair, pings) in cluster.unansweredLinks {
            let node = pair.from
            // No other node uses the cluster id of this node, and the destination takes part only in another cluster.
            guard cluster.links[own]?.keys.contains(where: { $0.to == node }) != true,
                members[own]?.contains(pair.to) != true,
                let other = members.keys.sorted().first(where: { members[$0]?.contains(pair.to) == true }),
                members[other]?.contains(node) != true
            else { continue }
            let (mine, theirs) = (members[own] ?? [], members[other] ?? [])
            // Of two lone nodes, the one that came later is the wrong one.
            let isLater = (arrival(of: node), node) > (arrival(of: pair.to), pair.to)
            guard mine.count < theirs.count || (mine.count == theirs.count && isLater) else { continue }
            if stray[node] == nil { stray[node] = (own, other, pings, pair) }
        }
        return stray.sorted { $0.key < $1.key }.map { node, found in
            Finding(
                .wrongClusterID, .critical, Finding.Place(node: node),
                since: cluster.nodes[node]?.firstSign ?? found.pings.first,
                summary:
                    "\(cluster.name(node).capitalizedFirst) is configured for cluster \(found.own), the "
                    + "others for cluster \(found.other).",
                effect:
                    "\(cluster.name(node).capitalizedFirst) finds only its own phones, and no other node "
                    + "finds them. Its calls have no copies.",
                evidence: found.pings.firstAndLast(found.link, "PING in cluster \(found.own) without PONG"),
                remedy:
                    "Give \(cluster.name(node)) the cluster id \(found.other), for clusterer and for "
                    + "each module that replicates, and restart it.",
                commands: [
                    "modparam(\"clusterer\", \"my_node_info\", \"cluster_id=\(found.other), url=\(cluster.url(of: node))\")",
                    "modparam(\"usrloc\", \"location_cluster\", \(found.other))",
                    "modparam(\"dialog\", \"dialog_replication_cluster\", \(found.other))",
                ])
        }
    }
}
