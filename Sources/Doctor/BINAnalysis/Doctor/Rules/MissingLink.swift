import BINCapture
import BINMessages
import Phrases

extension DiagnosticRule {
    static let missingLink: Self = Self(
        "missing-link", drain: .explainsPeers, takeover: .hindersAll, summary: .plain,
        traits: [.linkSymptom, .hasSeveralSources],
        consequences: [
            .notSynced, .lostUpdates, .differentData, .noSeed, .failedConnection, .unansweredPing,
        ],
        explanation: """
            Two nodes run, but have no link to each other. The management interface shows the link as "Probe" or \
            "Down". A capture shows refused connections, or packets that go through a third node.

            With three nodes or more, packets go through a third node that reaches both. Without such a node, the two \
            do not exchange phones and calls. Changes made just as the link broke are lost.

            The cause is a firewall, a wrong URL, a wrong cluster id, or a node that the other one does not know. A \
            capture on one of the two nodes usually shows the cause.
            """
    ) { cluster in
        if let node = cluster.isolatedNode { return [isolation(of: node, in: cluster)] }
        // The rule stuck-link reports the links that are stuck at both ends.
        let unexplained = brokenLinks(in: cluster).filter { finding in
            finding.place.link.map { [$0, $0.reversed].allSatisfy(cluster.probesInSilence) } != true
        }
        return unexplained + nodesWithoutLinks(in: cluster) + avoidedLinks(in: cluster)
            + unroutedNodes(in: cluster)
    }

    /// Returns the finding for a host that reaches no other. Nothing tells it whether they run.
    private static func isolation(of node: Int32, in cluster: ObservedCluster) -> Finding {
        let links = cluster.peers(of: node).map { NodePair(node, $0) }
        let states = links.compactMap { pair in
            cluster.live.unreached[pair.to].map {
                evidence(pair, .init(since: $0, state: cluster.live.servers[node]?.links[pair.to]))
            }
        }
        let signs = Array(states.prefix(6)) + (cluster.connectionTrouble(on: links)?.evidence ?? [])
        return Finding(
            .missingLink, .critical, Finding.Place(node: node), since: signs.map(\.time).min(),
            summary: "\(cluster.name(node).capitalizedFirst) reaches no other node.",
            effect: "It misses their changes, and they miss its own. This host cannot tell whether they run.",
            evidence: signs,
            remedy:
                "Check the network and the firewall of \(cluster.name(node)), with \(links.map { cluster.url(of: $0.to) }.listed(atMost: 3))."
        )
    }

    /// Returns findings for nodes that show signs of life, although no server has a route to them.
    private static func unroutedNodes(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.unreached.sorted { $0.key < $1.key }.compactMap { id, since in
            let links = cluster.live.servers.filter { $0.value.links[id] != nil }.keys.sorted().map { NodePair($0, id) }
            guard cluster.isKnownToRun(id), cluster.end.seconds(since: since) > patience, let first = links.first else {
                return nil
            }
            var finding = Finding(
                .missingLink, .critical, Finding.Place(link: min(first, first.reversed)), since: since,
                summary:
                    "\(cluster.name(id).capitalizedFirst) runs, but has no link to \(cluster.names(links.map(\.from))).",
                effect: ObservedCluster.linkEffect,
                evidence: links.map {
                    evidence($0, .init(since: since, state: cluster.live.servers[$0.from]?.links[id]))
                }, remedy: "")
            advise(&finding, about: links + links.map(\.reversed), in: cluster)
            return finding.withoutCause
        }
    }

    /// Sets the remedy: by the way in which the connections fail, or else a recording that shows that.
    private static func advise(_ finding: inout Finding, about links: [NodePair], in cluster: ObservedCluster) {
        if let (evidence, advice) = cluster.connectionTrouble(on: links) {
            finding.evidence += evidence
            return finding.remedy = advice
        }
        let ports = Set(links.map { cluster.listeningPort(of: $0.to) }).sorted()
        finding.remedy =
            "Check that \(Set(links.map { cluster.url(of: $0.to) }).sorted().listed(atMost: 4)) can be reached. Servers try a failed link only "
            + "after node_timeout, 60 s by default. To see why it fails, record on one of the nodes for two minutes:"
        finding.commands = [
            "timeout 120 tcpdump -i any -w capture.pcap '\(LiveCapture.filter(forAttemptsAnd: ports))'",
            "opensips-bin doctor capture.pcap",
        ]
    }

    /// Returns findings for captured links that running nodes have not used for a while, whatever the reason is.
    private static func avoidedLinks(in cluster: ObservedCluster) -> [Finding] {
        func lasting(_ attempts: Attempts?, _ pair: NodePair) -> Attempts? {
            guard let attempts, attempts.duration > patience, cluster.end.seconds(since: attempts.last) < patience,
                cluster.isAlive(pair.to, after: attempts.first.adding(seconds: patience))
            else { return nil }
            // Each start of a link has a few detours.
            let isUsed = [pair, pair.reversed].allSatisfy { cluster.lastPacket($0).map { $0 > attempts.last } ?? false }
            return isUsed ? nil : attempts
        }
        guard cluster.sharedIDs.isEmpty else { return [] }
        let signs = Set(cluster.detours.keys).union(cluster.connections.keys).sorted().flatMap { pair in
            let detour = lasting(cluster.detours[pair] ?? nil, pair).map { ($0, "sent through another node") }
            let isOwnPort = cluster.connections[pair]?.port == cluster.listeningPort(of: pair.to)
            let refusals = lasting(isOwnPort ? cluster.refusals(pair) : nil, pair).map { ($0, "connection refused") }
            return [refusals, detour].compactMap { $0 }.map {
                Finding.Evidence($0.first, pair, "\($1), \($0.count.counted("time"))")
            }
        }
        let byLink = Dictionary(grouping: signs) { $0.link.map { min($0, $0.reversed) } }
        return byLink.keys.compactMap { $0 }.sorted().map { pair in
            Finding(
                .missingLink, cluster.hasDetour(pair) ? .warning : .critical, Finding.Place(link: pair),
                since: byLink[pair]?.map(\.time).min(),
                summary: "\(cluster.names([pair.from, pair.to]).capitalizedFirst) run, but have no link to each other.",
                effect: cluster.effect(ofBroken: pair),
                evidence: byLink[pair] ?? [],
                remedy:
                    "The packets do not show why. Look for a firewall rule, and compare the URLs that both nodes list. "
                    + "Once the link is up, sync the phones on both.",
                calls: [.listNodes]
            ).withoutCause
        }
    }

    /// Returns findings for nodes that accept connections, but have a link neither to the member nor to another node.
    private static func nodesWithoutLinks(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.lostNodes.sorted { $0.key < $1.key }.compactMap { id, lost in
            guard lost.result == .accepted, lost.attempts.count > 1, lost.attempts.duration > patience else {
                return nil
            }
            return Finding(
                .missingLink, .critical, Finding.Place(node: id), since: lost.attempts.first,
                summary: "\(cluster.name(id).capitalizedFirst) accepts connections, but has no link to any other node.",
                effect:
                    "\(cluster.name(id).capitalizedFirst) and the others do not learn of each other's phones and calls.",
                evidence: [
                    Finding.Evidence(lost.attempts.last, nil, "\(lost.url) accepts connections, but sends no PONG")
                ],
                remedy:
                    "Compare the cluster id and the list of nodes on \(cluster.name(id)) with those of the others. If "
                    + "they are right, the server may hang: look at its log.",
                calls: [.listNodes])
        }
    }

    private static func brokenLinks(in cluster: ObservedCluster) -> [Finding] {
        let missing = cluster.live.missingLinks.filter { cluster.end.seconds(since: $0.value.since) > patience }
        let pairs = missing.keys.filter { $0.from < $0.to && missing[$0.reversed] != nil }.sorted()
        return cluster.places(of: pairs).map { place in
            let links = (place.link.map { [$0] } ?? pairs).flatMap { [$0, $0.reversed] }
            let nodes = Set(links.map(\.from))
            var finding = Finding(
                .missingLink, .critical, place, since: links.compactMap { missing[$0]?.since }.min(),
                summary: place.node.map { "\(cluster.name($0).capitalizedFirst) has no link to any other node." }
                    ?? "\(cluster.names(nodes).capitalizedFirst) have no link to each other.",
                effect: cluster.forwarder(between: nodes).map {
                    "Their packets go through node \($0). Changes from the time in which the link broke are lost."
                } ?? ObservedCluster.linkEffect,
                evidence: links.compactMap { pair in missing[pair].map { evidence(pair, $0) } },
                remedy: "")
            advise(&finding, about: links, in: cluster)
            return finding
        }
    }

    /// The time for which a link must be missing, in seconds. New nodes need some seconds for their links.
    static let patience = 8.0

    static func evidence(_ pair: NodePair, _ missing: LiveObservations.MissingLink) -> Finding.Evidence {
        let text = missing.state.map { "node \(pair.from) calls the link \"\($0)\"" }
        return Finding.Evidence(missing.since, pair, text ?? "node \(pair.from) reports no link to node \(pair.to)")
    }
}
