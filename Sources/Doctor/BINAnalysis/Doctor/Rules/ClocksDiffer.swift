extension DiagnosticRule {
    static let clocksDiffer: Self = Self(
        "clocks-differ", drain: .explainsNothing, takeover: .hindersAll, summary: .plain, traits: [],
        explanation: """
            The nodes' clocks differ. Nodes send the expiry of phones and calls as a time of day, and nothing corrects \
            for the difference.

            If a node's clock is fast, its phones expire too late on the other nodes, and their phones expire too \
            early on it. If the clock is slow, the opposite happens.

            Synchronise the clocks of all nodes.
            """
    ) { cluster in
        let offsets = cluster.ids.compactMap { id in cluster.nodes[id]?.clockOffset.map { (node: id, offset: $0) } }
        guard offsets.count > 1 else { return [] }
        let sorted = offsets.map(\.offset).sorted()
        // Of two clocks in the middle, the one that agrees with the observer's is right.
        let usual = [sorted[(sorted.count - 1) / 2], sorted[sorted.count / 2]].min { abs($0) < abs($1) } ?? 0
        return offsets.filter { abs($0.offset - usual) > 5 }.map { node, offset in
            let difference = offset - usual
            return Finding(
                .clocksDiffer, abs(difference) > 300 ? .critical : abs(difference) > 60 ? .warning : .notice,
                Finding.Place(node: node),
                since: cluster.nodes[node]?.firstSign,
                summary:
                    "The clock of \(cluster.name(node)) is \(String(tenths: abs(difference))) s "
                    + "\(difference > 0 ? "fast" : "slow").",
                effect:
                    "Phones expire \(difference > 0 ? "too early" : "too late") on "
                    + "\(cluster.name(node)), and its own \(difference > 0 ? "too late" : "too early") elsewhere.",
                evidence: offsets.map {
                    Finding.Evidence(
                        cluster.end, nil,
                        "the clock of \(cluster.name($0.node)) differs from the capture by "
                            + "\(String(tenths: $0.offset)) s"
                    )
                },
                remedy:
                    "Synchronise the clock of \(cluster.name(node)). A step forward lets the phones and calls of that period expire at once:",
                commands: ["chronyc makestep"])
        }
    }
}
