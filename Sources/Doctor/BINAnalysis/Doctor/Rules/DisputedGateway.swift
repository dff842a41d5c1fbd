extension DiagnosticRule {
    static let disputedGateway: Self = Self(
        "disputed-gateway", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [.ofPast],
        explanation: """
            Several nodes probe the same destination of load_balancer, dispatcher or drouting, and get different \
            results. Each node replicates its result, and so overrules the other nodes.

            The destination goes in and out of use on all nodes, even on nodes that reach it.

            Let only one node probe: use the same cluster_sharing_tag on all nodes. Or find out why one node gets no \
            answers.
            """
    ) { cluster in
        cluster.gateways.disputes.map { gateway, dispute in
            Finding(
                .disputedGateway, .warning, Finding.Place(capability: gateway.capability), since: dispute.turns.first,
                summary: "\(cluster.names(dispute.nodes).capitalizedFirst) disagree on the state of \(gateway.name).",
                effect: "The destination goes in and out of use on all nodes.",
                evidence: [dispute.turns.evidence(nil, "one node overrules the other")],
                remedy:
                    "Find out why a node gets no answer to its probes, or give the module the same cluster_sharing_tag "
                    + "on all nodes, so that only one probes.")
        }
    }
}
