import BINMessages
import BINReplica

extension DiagnosticRule {
    static let unreadableRecords: Self = Self(
        "unreadable-records", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The variables, profiles or key/values of a call or phone are damaged, or have an unknown type.

            opensips-bin passes these values on unchanged, but they may not survive a takeover.

            If a later release of OpenSIPS wrote them, upgrade opensips-bin.
            """
    ) { cluster in
        let kinds: [(UnusualRecords.Trait, ClusterRecord.Kind)] = [
            (.unreadableCall, .dialog), (.unreadableContact, .contact),
        ]
        return kinds.compactMap { trait, kind in
            guard let tally = cluster.unusualRecords[trait] else { return nil }
            return Finding(
                .unreadableRecords, .warning, Finding.Place(capability: kind.capability), since: nil,
                summary: "\(trait.describe(tally).capitalizedFirst).",
                effect: "These texts are kept unchanged, but it is unknown whether they survive a takeover.",
                evidence: [Finding.Evidence(untimed: "a text is damaged, or has an unknown type", at: cluster.end)],
                remedy: "Look at the texts. If a later release of OpenSIPS has written them, upgrade opensips-bin.",
                commands: ["opensips-bin \(kind)s --json"])
        }
    }

    static let lostVariables: Self = Self(
        "lost-variables", drain: .explainsNothing, takeover: .hindersNamedServer, summary: .confidential, traits: [],
        explanation: """
            A script copies a Boolean of `$json` into `$dlg_val`, and a server is older than 4.0.4.

            In a replicated call, that server loses the Boolean variable and all variables after it.

            Upgrade the server, or store numbers instead of Booleans.
            """
    ) { cluster in
        guard let tally = cluster.unusualRecords[.booleanVariable] else { return [] }
        return cluster.servers.compactMap { id in
            guard let releases = cluster.nodes[id]?.releases, releases.newest?.hasBooleanVariables == false,
                cluster.mayReceiveCalls(id)
            else { return nil }
            let name = cluster.name(id)
            return Finding(
                .lostVariables, .warning, Finding.Place(node: id, capability: CapabilityName.dialogs), since: nil,
                summary: "\(name.capitalizedFirst) runs \(releases), and loses variables of calls. "
                    + "\(UnusualRecords.Trait.booleanVariable.describe(tally)).",
                effect:
                    "It stops reading at a Boolean. After a takeover, these calls lack it and the variables after it.",
                evidence: [Finding.Evidence(untimed: "a dialog variable has the type 3", at: cluster.end)],
                remedy: "Upgrade \(name) to \(Release.firstWithBooleanVariables) or later. "
                    + "Until then, let the script store the numbers 0 and 1 instead of Booleans.")
        }
    }
}

extension ObservedCluster {
    /// Returns false only for a server that lists its capabilities, and has none for dialogs.
    fileprivate func mayReceiveCalls(_ id: Int32) -> Bool {
        live.servers[id].map { $0.capabilities[CapabilityName.dialogs] != nil } ?? true
    }
}
