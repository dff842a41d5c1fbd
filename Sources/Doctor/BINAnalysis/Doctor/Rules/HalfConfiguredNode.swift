import BINCapture
import BINMessages
import BINWire
import ServerFacts

extension DiagnosticRule {
    static let halfConfiguredNode: Self = Self(
        "half-configured-node", drain: .explainsPeers, takeover: .hindersAll, summary: .plain,
        traits: [.hasSeveralSources], needsAnswers: true,
        consequences: [.stuckLink, .missingLink, .notSynced, .lostUpdates, .noSeed, .differentData],
        explanation: """
            A node ignores a peer that it does not know or has disabled. This happens if each node has its own \
            clusterer table, and a new node is missing from one of these tables. From 3.2 on, servers with a database \
            ignore nodes that are not in their table.

            The two nodes do not exchange phones and calls.

            Add the missing node to the table clusterer of the node that does not answer, and reload the table. If the \
            row exists, check its URL: answers sent to a wrong port do not appear in a capture of the BIN port.
            """
    ) { cluster in
        unlistedNodes(in: cluster) + ignoredNodes(in: cluster)
    }

    /// Returns findings for running nodes that a server does not list in its management interface.
    private static func unlistedNodes(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.missingLinks.keys.sorted().compactMap { pair in
            guard let missing = cluster.live.missingLinks[pair], let server = cluster.live.servers[pair.from],
                server.links[pair.to] == nil, cluster.end.seconds(since: missing.since) > patience
            else { return nil }
            let number = cluster.links.keys.min() ?? 1
            return finding(
                pair, in: number, since: missing.since, isForgotten: false, isUnlisted: true,
                [Finding.Evidence(server.time, pair, "clusterer_list on node \(pair.from) lacks node \(pair.to)")],
                cluster)
        }
    }

    private static func ignoredNodes(in cluster: ObservedCluster) -> [Finding] {
        cluster.unansweredLinks.compactMap { number, link, pings in
            let place = link.reversed
            let node = place.from
            guard
                // A node that knows no other node sends nothing, but accepts the packets of others.
                cluster.isAlive(node, after: pings.first) || cluster.nodes[node]?.lastSign == nil,
                cluster.ignores(place, since: pings.first), cluster.refusals(link) == nil,
                cluster.connections[link]?.lost == nil,
                cluster.connections[place]?.refused == nil, cluster.connections[place]?.unanswered == nil
            else { return nil }
            return finding(
                place, in: number, since: pings.first, isForgotten: cluster.hasSent(place), isUnlisted: false,
                pings.firstAndLast(link, "PING without PONG")
                    + [Finding.Evidence(cluster.end, place, "no packet since then")], cluster)
        }
    }

    /// - Parameters:
    ///   - place: the node that ignores another one, and that other node.
    ///   - isForgotten: whether the node once knew the other one.
    ///   - isUnlisted: whether the node's own list lacks the other one. Packets cannot show that.
    private static func finding(
        _ place: NodePair, in number: Int32, since: CaptureTime, isForgotten: Bool, isUnlisted: Bool,
        _ evidence: [Finding.Evidence],
        _ cluster: ObservedCluster
    ) -> Finding {
        let (node, link) = (place.from, place.reversed)
        var finding = Finding(
            .halfConfiguredNode, .critical, Finding.Place(node: node, link: place), since: since,
            summary:
                "\(cluster.name(node).capitalizedFirst) "
                + (isForgotten ? "no longer knows" : "does not know")
                + " \(cluster.name(link.from)), "
                // Most filters leave out the attempts to reach a wrong address.
                + (cluster.isCaptured
                    ? "has disabled it, or has a wrong URL for it." : "or has disabled it.")
                + (cluster.nodes[node]?.isIDCertain == false ? " It may also have the same id." : ""),
            effect:
                "Phones and calls of \(cluster.name(node)) are missing on "
                + "\(cluster.name(link.from)), and the other way round.",
            evidence: evidence, remedy: "")
        let (own, other, hasTable) = (cluster.name(node), cluster.name(link.from), cluster.hasTable(node))
        guard isUnlisted else {
            finding.remedy =
                "See whether \(own) lists \(other), as enabled and with the right URL. If it does, its answers are lost on the "
                + "way. Otherwise correct \(hasTable == false ? "its neighbor_node_info, and restart it" : "the table clusterer that it reads, and reload the table"). "
                + "Run this on \(own):"
            finding.calls = [.listNodes]
            return finding
        }
        // A server refuses its whole table if one row has a placeholder.
        let url =
            cluster.live.url(of: link.from)?.description
            ?? cluster.nodes[link.from]?.address.map { _ in cluster.url(of: link.from) }
        guard hasTable != false else {
            let entry = url.map { "cluster_id=\(number), node_id=\(link.from), url=\($0)" }
            finding.remedy = "Add \(other) to the settings of \(own), and restart it. \(cluster.restartLoss(of: node))"
            finding.commands = entry.map { [SettingsFault.line("clusterer", "neighbor_node_info", $0)] } ?? []
            return finding
        }
        finding.remedy =
            "Add \(other) to the table clusterer that \(own) reads, or correct its URL if it is there, and reload the "
            + "table. Then sync the contacts on both nodes:"
        finding.commands =
            url.map { ["INSERT INTO clusterer (cluster_id, node_id, url) VALUES (\(number), \(link.from), '\($0)');"] }
            ?? []
        finding.calls = [.reloadNodes, .syncPhones]
        return finding
    }
}

extension ObservedCluster {
    /// Returns whether a server has its nodes from the table clusterer; nil if that is unknown.
    /// - Parameter node: nil for all servers, if they agree.
    func hasTable(_ node: Int32?) -> Bool? {
        let reported = live.servers.filter { $0.key == node ?? $0.key }.values.compactMap(\.hasTable)
        let written = configurations.filter { $0.node == node ?? $0.node && !$0.isNewer }.compactMap(\.listsNodes).map {
            !$0
        }
        let answers = Set(reported.isEmpty ? written : reported)
        return answers.count == 1 ? answers.first : nil
    }
}
