import BINCapture
import BINMessages
import ManagementProtocol

extension DiagnosticRule {
    package static let stuckLink: Self = Self(
        "stuck-link", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.hasSeveralSources],
        needsAnswers: true, consequences: [.notSynced, .lostUpdates, .noSeed, .differentData],
        explanation: """
            A node does not start using a link, although its peer answers PINGs. This happens if the PONG arrives \
            before the node has recorded that it sent the PING, usually after a restart. The management interface \
            shows the link as "Probe".

            After that PONG, the node sends nothing of its own: no topology, no capabilities and no PING. It asks for \
            no sync, so phones and calls from before its start are missing. Its own changes do not reach the other \
            node.

            Disable the stuck node, and then enable it again.
            """
    ) { cluster in
        idleLinks(in: cluster) + oneSidedLinks(in: cluster)
    }

    /// Returns findings for links that only the other end reports as up.
    private static func oneSidedLinks(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.missingLinks.keys.sorted().compactMap { pair in
            // While a link breaks, its ends notice it at different times.
            guard let missing = cluster.live.missingLinks[pair], cluster.live.missingLinks[pair.reversed] == nil,
                cluster.end.seconds(since: missing.since) > 15
            else { return nil }
            var stuck = finding(
                pair, in: cluster.links.keys.min() ?? 1, since: missing.since,
                [
                    evidence(pair, missing),
                    Finding.Evidence(cluster.end, pair.reversed, "node \(pair.to) uses the link"),
                ], cluster)
            if missing.state.map(ListedLink.init) == .down {
                stuck.remedy =
                    "It calls the link Down, so it was disabled, or it waits for node_timeout after a failure. That wait ends by itself, by default within a minute. Otherwise: \(stuck.remedy)"
            }
            return stuck
        }
    }

    private static func idleLinks(in cluster: ObservedCluster) -> [Finding] {
        cluster.allLinks.compactMap { number, pair, link in
            let since: CaptureTime
            let evidence: [Finding.Evidence]
            if let pong = link.idleSincePong, cluster.end.seconds(since: pong) > 2.5,
                link.lastPacket.seconds(since: pong) > 1
            {
                since = pong
                evidence = [
                    Finding.Evidence(pong, pair.reversed, "PONG that should bring the link up"),
                    Finding.Evidence(link.lastPacket, pair, "only PONGs since then"),
                ]
            } else if let pong = link.idleSincePong, cluster.probesInSilence(pair),
                let missing = cluster.live.missingLinks[pair]
            {
                since = pong
                evidence = [
                    Finding.Evidence(pong, pair.reversed, "PONG that should bring the link up"),
                    Self.evidence(pair, missing),
                ]
            } else if let answers = link.onlyAnswers, answers.count > 4, answers.duration > 10,
                !isOldDialect(pair.from, in: cluster)
            {
                since = link.lastInitiative ?? answers.first
                evidence = [
                    Finding.Evidence(answers.first, pair, "PONG"),
                    Finding.Evidence(answers.last, pair, "\(answers.count) PONGs, but no PING and no data"),
                ]
            } else if let detours = cluster.detours[pair] ?? nil, detours.count > 2, detours.duration > 2,
                link.unanswered == nil,
                cluster.refusals(pair) == nil, cluster.connections[pair]?.lost == nil,
                let answer = cluster.lastPacket(pair.reversed), answer > detours.first,
                !(link.lastInitiative.map { $0 > detours.first } ?? false)
            {
                since = detours.first
                evidence = [detours.evidence(pair, "packets go through another node")]
            } else {
                return nil
            }
            return finding(pair, in: number, since: since, evidence, cluster)
        }
    }

    private static func finding(
        _ pair: NodePair, in number: Int32, since: CaptureTime, _ evidence: [Finding.Evidence],
        _ cluster: ObservedCluster
    ) -> Finding {
        Finding(
            .stuckLink, .critical, Finding.Place(node: pair.from, link: pair), since: since,
            summary:
                "\(cluster.name(pair.from).capitalizedFirst) does not use its link to "
                + "\(cluster.name(pair.to)), although that node answers.",
            effect:
                "Changes on \(cluster.name(pair.from)) do not reach \(cluster.name(pair.to)). "
                + "If the link has been stuck since the start, the node also lacks the earlier phones and calls.",
            evidence: evidence,
            remedy:
                "Let \(cluster.name(pair.from)) leave the cluster and return. Once its links are up, sync the phones on each node. "
                + "Run on \(cluster.name(pair.from)):",
            calls: [.setStatus(cluster: number, isEnabled: false), .setStatus(cluster: number, isEnabled: true)])
    }

    /// Returns whether a node runs 2.3, in which links work differently.
    private static func isOldDialect(_ node: Int32, in cluster: ObservedCluster) -> Bool {
        cluster.nodes[node]?.releases.isSubset(of: ReleaseSet(.series(2, 3))) ?? false
    }
}

extension ObservedCluster {
    /// Returns whether a node has sent nothing since its PONG came, and still calls the link "Probe".
    ///
    /// If both ends are stuck, this silence is the only sign, because neither end sends a PING.
    func probesInSilence(_ pair: NodePair) -> Bool {
        live.missingLinks[pair]?.state.map(ListedLink.init) == .probe
            && links.values.contains { $0[pair]?.idleSincePong.map { end.seconds(since: $0) > 10 } == true }
    }
}
