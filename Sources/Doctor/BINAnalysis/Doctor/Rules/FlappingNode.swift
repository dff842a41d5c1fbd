import BINCapture

extension DiagnosticRule {
    static let flappingNode: Self = Self(
        "flapping-node", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [.ofPast],
        needsAnswers: true,
        consequences: [
            .nodeDown, .oneWayLink, .brokenLink, .halfConfiguredNode, .stuckLink, .lostUpdates,
            .notSynced, .clocksDiffer,
        ],
        explanation: """
            A node stops answering for some seconds, again and again, and then continues. Its process did not restart. An \
            overloaded machine, the migration of a virtual machine, or slow storage can be the cause.

            During each pause, the other nodes consider the node down. The node misses the changes to phones and calls \
            made during the pause, and its SIP users wait.

            Find out why the machine stalls. Longer timeouts only hide the pauses.
            """
    ) { cluster in
        // The outages that each node had in the eyes of each other node.
        var outages: [Int32: [NodePair: [ClosedRange<CaptureTime>]]] = [:]
        for (_, pair, link) in cluster.allLinks {
            let restart = cluster.nodes[pair.to]?.restartedAt
            // Until a server has replaced its connection to a restarted peer, its answers to that peer are lost.
            let recoveries = (cluster.live.restarts[pair.from]?.times ?? []).map { $0...$0.adding(seconds: 60) }
            let excused = recoveries + [pair.from, pair.to].flatMap { cluster.live.drains[$0] ?? [] }
            let ended = link.outages.filter { outage in
                !excused.contains(where: outage.overlaps)
                    && restart.map { !outage.contains($0) && !outage.contains($0.adding(seconds: 1)) } ?? true
            }
            if !ended.isEmpty { outages[pair.to, default: [:]][pair, default: []] += ended }
        }
        let flapping = outages.filter { $0.value.values.contains(where: isFrequent) }
        // While a link flaps, both ends miss answers. The node with trouble on most links is the cause.
        guard
            let worst = flapping.max(by: { left, right in
                let (one, other) = (left.value, right.value)
                return (one.count, one.values.reduce(0) { $0 + $1.count }, left.key)
                    < (other.count, other.values.reduce(0) { $0 + $1.count }, right.key)
            }), let (pair, times) = worst.value.max(by: { ($0.value.count, $1.key) < ($1.value.count, $0.key) }),
            let first = times.first, let last = times.last
        else { return [] }
        let node = worst.key
        let period = Int(last.upperBound.seconds(since: first.lowerBound).rounded())
        return [
            Finding(
                .flappingNode, .critical, Finding.Place(node: node), since: first.lowerBound,
                summary:
                    "\(cluster.name(node).capitalizedFirst) stopped answering \(times.count) times in "
                    + "\(period) s, and returned each time.",
                effect:
                    "Phones and calls of \(cluster.name(node)) wait meanwhile. Changes on other nodes are lost there.",
                evidence: times.suffix(6).map {
                    Finding.Evidence(
                        $0.lowerBound, pair,
                        "PING answered after \(String(tenths: $0.upperBound.seconds(since: $0.lowerBound))) s")
                },
                remedy:
                    "Find out why the machine of \(cluster.name(node)) stalls for seconds: overload, "
                    + "migration of a virtual machine, storage. Otherwise its network fails for that long.",
                commands: ["journalctl -k --since -1h", "vmstat 1"])
        ]
    }

    /// Returns whether three outages began within ten minutes, or two within one minute.
    private static func isFrequent(_ outages: [ClosedRange<CaptureTime>]) -> Bool {
        let starts = outages.map(\.lowerBound)
        return zip(starts, starts.dropFirst(2)).contains { $1.seconds(since: $0) < 600 }
            || zip(starts, starts.dropFirst()).contains { (5...60).contains($1.seconds(since: $0)) }
    }
}

extension String {
    /// Creates a text with one digit after the point.
    init(tenths value: Double) {
        let tenths = Int((abs(value) * 10).rounded())
        self = "\(value < 0 && tenths > 0 ? "-" : "")\(tenths / 10).\(tenths % 10)"
    }
}
