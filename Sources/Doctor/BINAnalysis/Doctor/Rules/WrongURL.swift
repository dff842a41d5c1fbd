import BINWire

extension DiagnosticRule {
    static let wrongURL: Self = Self(
        "wrong-url", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [.hasSeveralSources],
        needsAnswers: true, needsRestart: true,
        consequences: [
            .oneWayLink, .brokenLink, .halfConfiguredNode, .stuckLink, .notSynced, .noSeed,
            .lostUpdates, .missingLink, .differentData,
        ],
        explanation: """
            A node has a wrong address or port for another running node.

            The node sends both its PINGs and its PONGs to that wrong address. So neither node gets a PONG, the link \
            never comes up, and the two nodes do not exchange phones and calls.

            Correct the URL in the settings of the node that fails to connect: the parameter neighbor_node_info, or \
            the other node's row in the table clusterer.
            """
    ) { cluster in
        var findings = wrongPorts(in: cluster)
        for pair in cluster.connections.keys.sorted() {
            guard let refused = cluster.refusals(pair), cluster.isAlive(pair.to, after: refused.first),
                // At its own port, a node refuses connections only while it starts.
                cluster.connections[pair]?.port != cluster.listeningPort(of: pair.to),
                // The node reaches the other one all the same, so the refused connections had another purpose.
                !(cluster.lastPacket(pair).map { $0 > refused.first } ?? false)
            else { continue }
            let place = "port \(cluster.connections[pair]?.port ?? 0)"
            let evidence = refused.firstAndLast(pair, "connection to \(place) fails")
            findings.append(finding(pair, evidence, to: place, in: cluster))
        }
        let explained = Set(findings.compactMap(\.place.link))
        for stray in cluster.strayConnections {
            guard let attempts = stray.state.refused ?? stray.state.lost else { continue }
            for (_, pair, _) in cluster.unansweredLinks
            where pair.to == stray.node && cluster.lastPacket(pair.reversed) == nil
                && !explained.contains(pair.reversed) && !cluster.connects(pair.from, to: stray)
            {
                let place = "\(stray.address):\(stray.state.port)"
                let evidence = attempts.firstAndLast(pair.reversed, "connection to \(place) fails")
                findings.append(finding(pair.reversed, evidence, to: place, in: cluster))
            }
        }
        for (_, pair, pings) in cluster.unansweredLinks {
            // The node knows its peer and reaches others, but does not even try to connect. So it tries at another
            // place, which the capture does not cover.
            let silent = pair.reversed
            guard cluster.hasSent(silent), cluster.lastPacket(silent) == nil, cluster.connections[silent] == nil,
                cluster.sendsToOthers(silent, after: pings.first),
                !findings.contains(where: { $0.place.link == silent })
            else { continue }
            let evidence = pings.firstAndLast(pair, "PING without PONG")
            findings.append(finding(silent, evidence, to: "another address or port", in: cluster))
        }
        return findings
    }

    /// Returns findings for servers that list another port for a node than the one at which the member reaches it.
    private static func wrongPorts(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.missingLinks.sorted { $0.key < $1.key }.compactMap { pair, missing in
            // A node can have several addresses and transports, so only another port of the same transport is wrong.
            guard cluster.end.seconds(since: missing.since) > patience, let report = cluster.live.servers[pair.from],
                let listed = report.urls[pair.to], let url = cluster.live.urls[pair.to],
                listed.transport == url.transport, listed.port != url.port
            else { return nil }
            let signs = [
                evidence(pair, missing),
                Finding.Evidence(report.time, pair, "clusterer_list on node \(pair.from) shows \(listed)"),
            ]
            return finding(
                pair, signs, to: "port \(listed.port)", but: "but it listens at port \(url.port)", in: cluster)
        }
    }

    private static func finding(
        _ pair: NodePair, _ evidence: [Finding.Evidence], to place: String,
        but reason: String = "where nothing listens", in cluster: ObservedCluster
    ) -> Finding {
        var evidence = evidence
        if let sign = cluster.nodes[pair.to]?.lastSign {
            evidence.append(Finding.Evidence(sign, nil, "\(cluster.name(pair.to)) runs"))
        }
        return Finding(
            .wrongURL, cluster.hasDetour(pair) ? .warning : .critical, Finding.Place(node: pair.from, link: pair),
            since: evidence.first?.time,
            summary:
                "\(cluster.name(pair.from).capitalizedFirst) looks for \(cluster.name(pair.to)) at "
                + "\(place), \(reason).",
            effect: cluster.effect(
                ofBroken: pair,
                withoutDetour: "The two nodes do not exchange phones and calls. Each finds only its own phones."),
            evidence: evidence,
            remedy:
                "Correct the URL of \(cluster.name(pair.to)) in the table clusterer, and reload it. Without a table, correct it "
                + "in the settings of \(cluster.name(pair.from)), and restart that node.",
            commands: [
                "modparam(\"clusterer\", \"neighbor_node_info\", "
                    + "\"cluster_id=\(cluster.cluster(of: pair)),node_id=\(pair.to),url=\(cluster.url(of: pair.to))\")"
            ])
    }
}

extension ObservedCluster {
    /// Returns whether a node connects to the same address and port as `stray`. Then these belong to another node.
    fileprivate func connects(_ node: Int32, to stray: StrayConnections) -> Bool {
        strayConnections.contains {
            $0.node == node && $0.address == stray.address && $0.state.port == stray.state.port
        }
    }
}
