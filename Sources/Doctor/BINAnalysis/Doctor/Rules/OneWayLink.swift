import BINCapture
import Phrases

extension DiagnosticRule {
    static let oneWayLink: Self = Self(
        "one-way-link", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.linkSymptom],
        needsAnswers: true,
        consequences: [
            .halfConfiguredNode, .stuckLink, .stalledLink, .brokenLink, .lostUpdates, .notSynced,
            .noSeed,
            .syncOverrun, .missingLink,
        ],
        explanation: """
            Packets from one node to another do not arrive, although the opposite direction works. Each direction has \
            its own connection, and the usual cause is a firewall that blocks one of them.

            Neither node considers the link up, because either its PING or the answering PONG is lost. Changes of \
            phones and calls are lost until both nodes notice. With three nodes or more, later changes go through \
            another node.

            Let TCP pass from the node whose packets are lost to the other node's BIN port.
            """
    ) { cluster in
        var findings: [Finding] = []
        for pair in cluster.connections.keys.sorted() {
            guard let lost = cluster.connections[pair]?.lost, cluster.connections[pair.reversed]?.lost == nil,
                cluster.lastPacket(pair.reversed).map({ $0.seconds(since: lost.first) > 1 }) ?? false
            else { continue }
            let repeated = "TCP packets repeated \(lost.count.counted("time")) without acknowledgement"
            let attempts = cluster.connections[pair]?.unanswered == nil ? nil : cluster.connectionTrouble(on: [pair])
            findings.append(
                finding(
                    pair, since: lost.first, attempts?.evidence ?? [Finding.Evidence(lost.last, pair, repeated)],
                    in: cluster))
        }
        for (_, pair, pings) in cluster.unansweredLinks {
            // The destination runs and knows the sender, but its answers do not come.
            let silent = pair.reversed
            guard cluster.refusals(pair) == nil, cluster.connections[pair]?.lost == nil,
                cluster.isAlive(silent.from, after: pings.first),
                !cluster.ignores(silent, since: pings.first),
                !findings.contains(where: { $0.place.link == silent || $0.place.link == pair }),
                cluster.refusals(silent) == nil
            else { continue }
            findings.append(
                finding(silent, since: pings.first, [pings.evidence(pair, "PING without PONG")], in: cluster))
        }
        return findings
    }

    private static func finding(
        _ pair: NodePair, since: CaptureTime, _ evidence: [Finding.Evidence], in cluster: ObservedCluster
    ) -> Finding {
        let source = cluster.nodes[pair.from]?.address.map { "\($0)" } ?? "ADDRESS"
        var evidence = evidence
        if let last = cluster.lastPacket(pair.reversed) {
            evidence.append(Finding.Evidence(last, pair.reversed, "the opposite direction works"))
        }
        return Finding(
            .oneWayLink, cluster.hasDetour(pair) ? .warning : .critical, Finding.Place(link: pair), since: since,
            summary: "Packets from \(cluster.name(pair.from)) to \(cluster.name(pair.to)) do not arrive.",
            effect: cluster.effect(
                ofBroken: pair,
                withoutDetour:
                    "Phones and calls of \(cluster.name(pair.from)) are missing on \(cluster.name(pair.to)), "
                    + "and ended ones remain there."),
            evidence: evidence,
            remedy:
                "Let TCP from \(cluster.name(pair.from)) to the BIN port of \(cluster.name(pair.to)) "
                + "pass. Sync the phones once the link is up. Lost acknowledgements and a wrong MTU give this finding, too. "
                + "Look first for a firewall rule on \(cluster.name(pair.to)):",
            commands: ["iptables -I INPUT -p tcp -s \(source) --dport \(cluster.listeningPort(of: pair.to)) -j ACCEPT"])
    }
}
