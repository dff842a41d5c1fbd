import BINCapture
import BINMessages

extension DiagnosticRule {
    package static let stalledLink: Self = Self(
        "stalled-link", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.linkSymptom],
        needsAnswers: true,
        consequences: [.halfConfiguredNode, .stuckLink, .lostUpdates, .notSynced, .differentData],
        explanation: """
            Two nodes report their link as up, but no data get through. The cause is a firewall, a broken network, or \
            a server that hangs. A server notices such a fault only when a PING gets no answer, and it sends no PINGs \
            while it has data to send.

            The signs are bytes that TCP cannot deliver, a link that is silent while its sender replicates to other \
            nodes, or a node that sends nothing for 15 seconds. A ping_interval above 15 seconds can also cause that \
            silence.

            The servers do not route around the link, so each lacks the new phones and calls of the other. Repair the \
            network, and then sync the contacts on both nodes.
            """
    ) { cluster in
        let signs = cluster.allLinks.compactMap { starvation(of: $0.pair, $0.link, in: $0.cluster, cluster) }
        // A node that does not call its link up is silent for that reason. The rule stuck-link says more then.
        let stalls = cluster.live.stalls.filter { $0.link.flatMap { cluster.live.missingLinks[$0]?.state } == nil }
        let byLink = Dictionary(grouping: signs + stalls) { $0.link.map { min($0, $0.reversed) } }
        return byLink.keys.compactMap { $0 }.sorted().map { pair in
            Finding(
                .stalledLink, .critical, Finding.Place(link: pair), since: byLink[pair]?.map(\.time).min(),
                summary:
                    "The link between \(cluster.names([pair.from, pair.to])) counts as up, but data do not get through.",
                effect: "The nodes miss each other's new phones and calls, and keep ended ones.",
                evidence: byLink[pair] ?? [],
                remedy:
                    "Look for a firewall rule, a broken network, a low MTU, or a server that hangs. Then sync the phones on both nodes:",
                calls: [.syncPhones])
        }
    }

    /// Returns evidence if a link has only retransmissions, while its sender replicates to another node.
    private static func starvation(
        of pair: NodePair, _ link: ObservedLink, in number: Int32, _ cluster: ObservedCluster
    ) -> Finding.Evidence? {
        guard link.data != nil, link.unanswered == nil, !cluster.showsDetour(pair),
            cluster.nodes[pair.to]?.lastClosure.map({ $0 < link.lastPacket }) ?? true
        else { return nil }
        let connection = cluster.connections[pair]
        let isRepeated = connection?.unacknowledged.map { $0.last.seconds(since: link.lastPacket) > 1 } ?? false
        // TCP doubles its pauses, so a capture that begins late has one retransmission, which looks like new data.
        let isBurst = link.lastPacket.seconds(since: link.firstPacket) < 0.1 && connection?.lastAccepted == nil
        guard isRepeated || isBurst else { return nil }
        for other in cluster.ids where other != pair.to {
            guard let data = cluster.links[number]?[NodePair(pair.from, other)]?.data, data.count >= 20 else {
                continue
            }
            let silence = isBurst ? data.duration : data.last.seconds(since: max(data.first, link.lastPacket))
            guard silence > 10 else { continue }
            return Finding.Evidence(
                link.lastPacket, pair, "no other data for \(Int(silence)) s, while node \(other) got data all the time")
        }
        return nil
    }
}
