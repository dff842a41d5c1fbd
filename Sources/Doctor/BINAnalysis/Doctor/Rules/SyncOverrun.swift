import ServerFacts

extension DiagnosticRule {
    static let syncOverrun: Self = Self(
        "sync-overrun", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [], needsAnswers: true,
        needsRestart: true, consequences: [.notSynced, .lostUpdates],
        explanation: """
            A sync has more packets than the receiving node can queue. From 4.0 on, a server closes the connection \
            when a few hundred packets wait for its workers.

            The rest of the sync is lost, so the node lacks some phones or calls. The node does not repeat the sync by itself.

            Let the node queue more packets. Raise sync_packet_size on the sender if it is below its default.
            """
    ) { cluster in
        cluster.syncs.compactMap { sync in
            // A server queues some 280 packets, or only ten if its system has smaller queues (Spec/framing.md, TR-10).
            guard sync.packets > 200 || (sync.packets > 5 && sync.abortedAt != nil), let first = sync.firstPacket,
                let last = sync.lastPacket,
                cluster.end.seconds(since: last) > 2, !cluster.coverage.hasHole(from: sync.requester, after: first),
                cluster.nodes[sync.requester]?.capabilities[sync.capability].map({ !$0.isSynced }) ?? true
            else { return nil }
            let isSmall = sync.bytes / sync.packets < 16_384
            let link = NodePair(sync.donor, sync.requester)
            var evidence = [
                Finding.Evidence(first, link, "first SYNC"),
                Finding.Evidence(last, link, "last of \(sync.packets) SYNC packets"),
            ]
            if let closed = sync.abortedAt {
                evidence.append(
                    Finding.Evidence(closed, link.reversed, "node \(sync.requester) closes the connection"))
            }
            if let request = sync.requestedAt {
                evidence.insert(Finding.Evidence(request, link.reversed, "SYNC_REQ"), at: 0)
            }
            evidence.append(
                Finding.Evidence(
                    cluster.end, nil, "\(cluster.name(sync.requester)) never announced \(sync.capability) as synced"))
            return Finding(
                .syncOverrun, .critical, Finding.Place(node: sync.requester, link: link, capability: sync.capability),
                since: sync.requestedAt ?? first,
                summary:
                    "The sync of \(sync.capability) from node \(sync.donor) to node \(sync.requester) "
                    + "broke off: \(sync.packets) packets are more than the node can queue.",
                effect: "On node \(sync.requester), \(SharedData.loss(of: sync.capability)).", evidence: evidence,
                remedy: isSmall
                    ? "Let the sync fit into fewer packets: restore the default of sync_packet_size on node "
                        + "\(sync.donor), and restart that node once another one has all data. Then restart node "
                        + "\(sync.requester):"
                    : "Let node \(sync.requester) queue more packets. That takes effect with its next start:",
                commands: [
                    isSmall
                        ? "modparam(\"clusterer\", \"sync_packet_size\", 32768)"
                        : "sysctl -w net.unix.max_dgram_qlen=4096"
                ])
        }
    }
}
