import BINCapture
import BINMessages

extension DiagnosticRule {
    static let muteNode: Self = Self(
        "mute-node", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.linkSymptom],
        needsAnswers: true, consequences: [.missingLink, .lostUpdates, .notSynced, .noSeed],
        explanation: """
            A node receives the packets of other nodes, but sends them nothing. A peer notices the silence only when \
            one of its PINGs gets no answer. A peer that has data to send sends no PINGs, so it still reports the link \
            as up.

            The mute node hangs, or was disabled with clusterer_set_status or in its clusterer table. A ping_interval \
            above 20 seconds also causes this finding on a node without traffic.

            The node drops its peers' changes, and they do not get its changes. Enable the node, and then sync the \
            contacts.
            """
    ) { cluster in
        let all = cluster.silentDirections.filter { cluster.hasLastingFlow($0.pair.reversed, in: $0.cluster) }
        let silences = all.filter { one in
            cluster.wouldShow(one.pair) || all.contains { $0.pair.from == one.pair.from && $0.pair.to != one.pair.to }
        }
        return Dictionary(grouping: silences, by: \.pair.from).sorted { $0.key < $1.key }.map { node, silences in
            let (name, peers) = (cluster.name(node), Set(silences.map(\.pair.to)))
            return Finding(
                .muteNode, .critical, Finding.Place(node: node), since: silences.map(\.since).min(),
                summary:
                    "\(name.capitalizedFirst) takes the packets of \(cluster.names(peers)), but sends nothing back.",
                effect:
                    "Its new phones and calls are missing there. If it is disabled, it also drops those of the others.",
                evidence: silences.map {
                    Finding.Evidence(
                        $0.since, $0.pair, "no data and no PING for \(Int(cluster.end.seconds(since: $0.since))) s")
                },
                remedy:
                    "The packets do not show why. If \(name) was disabled, enable it there. Otherwise look at its log. "
                    + "Once its links are up, sync the phones on each node.",
                calls: [.listNodes, .setStatus(cluster: silences[0].cluster, isEnabled: true)]
            ).withoutCause
        }
    }
}

extension ObservedCluster {
    /// The number of seconds for which a working node may send nothing.
    private static let silenceLimit = 20.0

    /// The directions without a packet for 20 seconds, in which the opposite direction delivered data.
    var silentDirections: [(cluster: Int32, pair: NodePair, since: CaptureTime)] {
        allLinks.compactMap { number, pair, link in
            let back = pair.reversed
            guard let data = link.data, link.hasReturnFrames, connections[pair]?.lost == nil,
                connections[pair]?.refused == nil
            else { return nil }
            let signs = [lastPacket(back), (detours[back] ?? nil)?.last, coverage.lastHoles[back.from]]
            let since = signs.compactMap { $0 }.reduce(data.first, max)
            return data.last.seconds(since: since) > Self.silenceLimit && link.hasFlow(at: end)
                ? (number, back, since) : nil
        }
    }

    /// Returns whether the receiver has had time to answer. After a cut or a restart, one direction returns first.
    fileprivate func hasLastingFlow(_ pair: NodePair, in cluster: Int32) -> Bool {
        guard let link = links[cluster]?[pair], let start = link.flowStart, let data = link.data else { return false }
        return data.last.seconds(since: start) > Self.silenceLimit
    }

    /// Returns whether the filter of the capture passes a direction. Nodes can listen on different ports.
    fileprivate func wouldShow(_ pair: NodePair) -> Bool {
        lastPacket(pair) != nil || allLinks.contains { $0.pair.to == pair.to && $0.link.data != nil }
    }
}
