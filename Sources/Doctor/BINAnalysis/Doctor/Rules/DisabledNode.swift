import BINMessages

extension DiagnosticRule {
    static let disabledNode: Self = Self(
        "disabled-node", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [],
        consequences:
            linkRules + [.failedConnection, .unansweredPing, .missingLoopbackNode],
        explanation: """
            A running server was disabled, with clusterer_set_status or by the column state of the table clusterer. \
            Either another node lists the server as disabled, or the server has disabled itself and reports all its \
            links as Down. With a table, the disabled state outlasts a restart.

            The disabled server and its peers exchange no phones or calls, although the network works.

            Enable the server on the node that disabled it. Then repair the data that now differ.
            """
    ) { cluster in
        let servers = cluster.live.servers.sorted { $0.key < $1.key }
        let own = servers.filter { cluster.hasDisabledItself($0.key) }.map { id, report in
            finding(
                id, on: id,
                summary: "\(cluster.name(id).capitalizedFirst) has probably disabled itself in the cluster.",
                evidence: Finding.Evidence(report.time, nil, "node \(id) calls all links Down, and tries none of them"),
                in: cluster)
        }
        let others = servers.flatMap { id, report in
            report.links.filter { $1 == ServerReport.disabled && cluster.live.servers[$0] != nil }.keys.sorted().map {
                peer in
                finding(
                    peer, on: id,
                    summary: "\(cluster.name(id).capitalizedFirst) has disabled \(cluster.name(peer)), which runs.",
                    evidence: Finding.Evidence(
                        report.time, NodePair(id, peer), "node \(id) lists node \(peer) as disabled"),
                    in: cluster)
            }
        }
        return own + others
    }

    private static func finding(
        _ node: Int32, on server: Int32, summary: String, evidence: Finding.Evidence, in cluster: ObservedCluster
    ) -> Finding {
        let isOwn = node == server
        let link = isOwn ? nil : NodePair(server, node)
        return Finding(
            .disabledNode, link.map(cluster.hasDetour) == true ? .warning : .critical,
            Finding.Place(node: server, link: link),
            since: isOwn ? cluster.live.allLinksDown[node]?.since : nil, summary: summary,
            effect: cluster.effect(ofBroken: link), evidence: [evidence],
            remedy: "Unless this is planned, enable it on \(cluster.name(server)):",
            calls: [.setStatus(of: isOwn ? nil : node, cluster: cluster.id ?? 1, isEnabled: true)])
    }
}

extension ObservedCluster {
    /// Returns whether a server calls all links Down while packets reach it. No command lists its own state (MI-24).
    fileprivate func hasDisabledItself(_ id: Int32) -> Bool {
        guard let down = live.allLinksDown[id], end.seconds(since: down.since) > DiagnosticRule.patience else {
            return false
        }
        if down.wasSudden { return true }
        // A server that is enabled answers a PING, and then tries the link again at once.
        return unansweredLinks.contains { _, pair, pings in
            pair.to == id && live.servers[id]?.links[pair.from] != nil && pings.first > down.since
                && connections[pair]?.failure == nil && connections[pair.reversed]?.failure == nil
        }
    }
}
