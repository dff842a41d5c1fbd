import BINMessages

extension DiagnosticRule {
    static let fullPipe: Self = Self(
        "full-pipe", drain: .explainsNothing, takeover: .unaffected, summary: .confidential, traits: [.ofPast],
        explanation: """
            A shared rate-limit pipe gets more requests than its limit allows, interval after interval.

            Each node adds the other nodes' counts to its own, and refused requests count too. If the counts of the \
            other nodes already reach a node's limit, that node refuses every request. If that holds for all nodes, \
            almost nothing gets through.

            Raise the limit, or give each node a pipe of its own with a share of the limit.
            """
    ) { cluster in
        cluster.overloadedPipes.map { name, overload in
            Finding(
                .fullPipe, overload.isStarved ? .critical : .notice, Finding.Place(capability: CapabilityName.pipes),
                since: overload.period.first,
                summary: "The pipe \(name) was full for \(Int(overload.period.duration)) s.",
                effect: overload.isStarved
                    ? "Each node refuses almost all requests, because the other nodes alone fill the pipe."
                    : "The nodes refuse the requests above the limit.",
                evidence: [
                    Finding.Evidence(
                        overload.period.last, nil,
                        "the nodes count \(overload.total) requests per interval; the limit allows \(overload.capacity)"
                    )
                ],
                remedy:
                    "Unless this is intended, raise the limit, or give each node a pipe without /b and a share of it.")
        }
    }
}
