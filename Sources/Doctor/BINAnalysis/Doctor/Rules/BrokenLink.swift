import BINMessages
import Phrases

extension DiagnosticRule {
    static let brokenLink: Self = Self(
        "broken-link", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.linkSymptom],
        needsAnswers: true,
        consequences: [
            .halfConfiguredNode, .stuckLink, .stalledLink, .lostUpdates, .notSynced, .missingLink,
        ],
        explanation: """
            Two nodes run, but no packet passes between them in either direction. The network between them is broken, \
            or a firewall blocks it.

            With three nodes or more, packets go through a third node that reaches both. Without such a node, both sides \
            continue alone: phones and calls differ, and a sharing tag can be active twice.

            Repair the network. The link can need another minute to return. Unless agents heal the servers, sync the \
            contacts afterwards, because the nodes do not exchange missed changes by themselves.
            """
    ) { cluster in
        let broken = cluster.connections.keys.sorted().filter { pair in
            guard pair.from < pair.to, let one = cluster.connections[pair]?.lost ?? unanswered(pair, in: cluster),
                let other = cluster.connections[pair.reversed]?.lost ?? unanswered(pair.reversed, in: cluster)
            else { return false }
            return cluster.isAlive(pair.from, after: one.first) && cluster.isAlive(pair.to, after: other.first)
        }
        return cluster.places(of: broken).map { place in
            let pairs = place.link.map { [$0] } ?? broken
            let attempts = pairs.flatMap { [$0, $0.reversed] }.compactMap { pair in
                (cluster.connections[pair]?.lost ?? unanswered(pair, in: cluster)).map { (pair, $0) }
            }
            let peers = Set(pairs.flatMap { [$0.from, $0.to] })
            return Finding(
                .brokenLink, .critical, place, since: attempts.map(\.1.first).min(),
                summary: place.node.map { "\(cluster.name($0).capitalizedFirst) is cut off from all other nodes." }
                    ?? "No packet gets through between \(cluster.names(peers)).",
                effect: cluster.effect(ofBroken: place.link),
                evidence: attempts.map { $1.evidence($0, "no answer") },
                remedy:
                    "Repair the network between the nodes: TCP must reach \(peers.sorted().map(cluster.url).listed(atMost: 4)). The link can need another minute to return. Then get the missed changes:",
                calls: [.syncPhones])
        }
    }

    private static func unanswered(_ pair: NodePair, in cluster: ObservedCluster) -> Attempts? {
        cluster.unansweredLinks.first { $0.pair == pair }?.pings
    }
}
