import BINMessages

extension DiagnosticRule {
    static let differentAoRFormat: Self = Self(
        "different-aor-format", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        needsRestart: true,
        explanation: """
            Some nodes store phones as "user", others as "user@domain". The parameter use_domain of usrloc differs.

            Each node has all phones, but looks them up under its own form of the name. So it reaches only the phones that \
            registered on nodes with the same setting.

            Set use_domain to the same value on all nodes, and restart the nodes that you changed.
            """
    ) { cluster in
        let nodes = cluster.ids.compactMap { cluster.nodes[$0] }
        // A node with both forms gets its names from the script.
        let plain = Set(nodes.filter { $0.aors.plain > 0 && $0.aors.withDomain == 0 }.map(\.id))
        let qualified = Set(nodes.filter { $0.aors.plain == 0 && $0.aors.withDomain > 0 }.map(\.id))
        guard !plain.isEmpty, !qualified.isEmpty else { return [] }
        // The minority is wrong. With as many on both sides, the default decides: servers use no domain.
        let wrong = plain.count < qualified.count ? plain : qualified
        let value = wrong == plain ? 1 : 0
        return wrong.sorted().map { id in
            Finding(
                .differentAoRFormat, .critical, Finding.Place(node: id, capability: CapabilityName.contacts),
                since: cluster.nodes[id]?.aors.exampleTime,
                summary:
                    "\(cluster.name(id).capitalizedFirst) names phones "
                    + "\(value == 0 ? "with" : "without") a domain, the others \(value == 0 ? "without" : "with") one.",
                effect:
                    "Calls through \(cluster.name(id)) do not reach phones that registered elsewhere, "
                    + "and other nodes do not reach its phones.",
                evidence: nodes.compactMap { node in
                    node.aors.exampleTime.map {
                        Finding.Evidence($0, nil, "\(cluster.name(node.id)) registers \"\(node.aors.example)\"")
                    }
                },
                remedy: "Use the same value on all nodes, and restart \(cluster.name(id)):",
                commands: ["modparam(\"usrloc\", \"use_domain\", \(value))"])
        }
    }
}
