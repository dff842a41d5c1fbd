import BINCapture
import BINMessages

extension DiagnosticRule {
    static let missingLink = DiagnosticRule(
        "missing-link", consequences: ["not-synced", "lost-updates", "different-data", "no-seed"],
        explanation: """
            Two nodes run, but have no link to each other. A member of the cluster sees this in the links that each node \
            reports, and the management interface shows the link as "Probe" or "Down". A capture shows refused \
            connections, or packets that go through a third node.

            With three nodes or more, packets go through another node if it reaches both. Otherwise the two do not exchange \
            phones and calls. Changes from the time in which the link broke are lost.

            The cause is a firewall, a wrong URL, a wrong cluster id, or a node that the other one does not know. A member \
            cannot tell them apart, because it does not see the packets between two other nodes. A capture on one of \
            the two nodes mostly does.
            """
    ) { cluster in
        brokenLinks(in: cluster) + nodesWithoutLinks(in: cluster) + avoidedLinks(in: cluster)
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
        guard cluster.isCaptured, cluster.sharedIDs.isEmpty else { return [] }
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
            let hasDetour = cluster.hasDetour(pair)
            return Finding(
                "missing-link", hasDetour ? .warning : .critical, Finding.Place(link: pair),
                since: byLink[pair]?.map(\.time).min(),
                summary: "\(cluster.names([pair.from, pair.to]).capitalizedFirst) run, but have no link to each other.",
                effect: hasDetour
                    ? ObservedCluster.detourEffect : "The sides do not learn of each other's phones and calls.",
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
                "missing-link", .critical, Finding.Place(node: id), since: lost.attempts.first,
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
            let detour = cluster.ids.first { node in
                !nodes.contains(node) && nodes.allSatisfy { cluster.live.isLinked($0, node) }
            }
            return Finding(
                "missing-link", .critical, place, since: links.compactMap { missing[$0]?.since }.min(),
                summary: place.node.map { "\(cluster.name($0).capitalizedFirst) has no link to any other node." }
                    ?? "\(cluster.names(nodes).capitalizedFirst) have no link to each other.",
                effect: detour.map {
                    "Their packets go through node \($0). Changes from the time in which the link broke are lost."
                } ?? "The sides do not learn of each other's phones and calls.",
                evidence: links.compactMap { pair in missing[pair].map { evidence(pair, $0) } },
                remedy:
                    "Find out which packets are lost: run this on one of the nodes for half a minute, and give the "
                    + "file to opensips-bin doctor:",
                commands: [
                    "tcpdump -i any -w capture.pcap '\(LiveCapture.filter(forAttemptsAnd: [5555]))'",
                    "opensips-bin doctor capture.pcap",
                ])
        }
    }

    /// The time for which a link must be missing, in seconds. New nodes need some seconds for their links.
    static let patience = 8.0

    static func evidence(_ pair: NodePair, _ missing: LiveObservations.MissingLink) -> Finding.Evidence {
        let text = missing.state.map { "node \(pair.from) calls the link \"\($0)\"" }
        return Finding.Evidence(missing.since, pair, text ?? "node \(pair.from) reports no link to node \(pair.to)")
    }
}

extension LiveObservations {
    /// Returns whether both nodes use their link.
    func isLinked(_ one: Int32, _ other: Int32) -> Bool {
        missingLinks[NodePair(one, other)] == nil && missingLinks[NodePair(other, one)] == nil
    }
}
