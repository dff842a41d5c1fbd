import BINCapture
import BINMessages
import BINWire

extension DiagnosticRule {
    static let differentData = DiagnosticRule(
        "different-data",
        explanation: """
            A node lacks phones or calls that the others have, or keeps some that are gone elsewhere. A live diagnosis asks \
            each node once for its data and compares them. It leaves out what changed in the meantime.

            Every link may be up and every capability synced: nodes send each change once, and do not repeat those that were \
            lost.

            Sync the contacts on this node. What it has too much stays until it expires.
            """
    ) { cluster in
        let compared = cluster.live.differences.map { difference -> Finding in
            let noun = difference.capability == CapabilityName.dialogs ? "call" : "phone"
            func names(_ names: [String]) -> String {
                let more = names.count > 3 ? ["\(names.count - 3) more"] : []
                return (names.prefix(3) + more).listed
            }
            let lacks = difference.missing.isEmpty ? nil : "lacks \(difference.missing.count.counted(noun))"
            let keeps =
                difference.surplus.isEmpty
                ? nil : "has \(difference.surplus.count.counted(noun)) that most others do not have"
            let evidence = [
                difference.missing.isEmpty ? nil : "missing: \(names(difference.missing))",
                difference.surplus.isEmpty ? nil : "only there: \(names(difference.surplus))",
            ].compactMap { $0 }
            return finding(
                difference.node, difference.capability, at: difference.time,
                "\([lacks, keeps].compactMap { $0 }.listed)", hasMissing: !difference.missing.isEmpty, evidence,
                in: cluster)
        }
        return compared + differentCounts(in: cluster)
    }

    /// Compares the numbers of contacts in the reports of management interfaces, unless the contacts were compared.
    private static func differentCounts(in cluster: ObservedCluster) -> [Finding] {
        guard !cluster.live.differences.contains(where: { $0.capability == CapabilityName.contacts }) else { return [] }
        let counts = cluster.live.servers.filter { $0.value.capabilities[CapabilityName.contacts] != nil }
            .compactMapValues(\.contacts)
        guard counts.count > 1, let most = counts.values.max() else { return [] }
        // Servers keep expired contacts for up to a minute.
        let lacking = counts.filter { most - $0.value > max(2, most / 10) }
        return lacking.sorted { $0.key < $1.key }.map { node, count in
            finding(
                node, CapabilityName.contacts, at: cluster.end, "has \(count.counted("phone")), another node \(most)",
                hasMissing: true,
                counts.sorted { $0.key < $1.key }.map { "node \($0) has \($1.counted("phone"))" }, in: cluster)
        }
    }

    private static func finding(
        _ node: Int32, _ capability: String, at time: CaptureTime, _ difference: String, hasMissing: Bool,
        _ evidence: [String], in cluster: ObservedCluster
    ) -> Finding {
        let isAboutCalls = capability == CapabilityName.dialogs
        // A sync of contacts removes none.
        let canSync = hasMissing || isAboutCalls
        return Finding(
            "different-data", .warning, Finding.Place(node: node, capability: capability), since: nil,
            summary: "\(cluster.name(node).capitalizedFirst) \(difference).",
            effect: hasMissing
                ? "On \(cluster.name(node)), "
                    + (isAboutCalls ? "these calls end if their own node fails." : "these phones cannot be reached.")
                : "\(cluster.name(node).capitalizedFirst) "
                    + (isAboutCalls ? "counts calls that have ended." : "calls phones that have left."),
            evidence: evidence.map { Finding.Evidence(time, nil, $0) },
            remedy: canSync
                ? "Sync the data on \(cluster.name(node)):"
                : "These phones stay until they expire, unless you remove them on \(cluster.name(node)):",
            commands: [
                canSync
                    ? "opensips-cli -x mi \(isAboutCalls ? "dlg_cluster_sync" : "ul_cluster_sync")"
                    : "opensips-cli -x mi ul_rm table_name=location aor=PHONE"
            ])
    }
}
