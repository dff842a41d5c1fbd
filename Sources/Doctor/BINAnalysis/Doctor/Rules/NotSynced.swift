import BINMessages
import ManagementProtocol
import Phrases
import ServerFacts

extension DiagnosticRule {
    static let notSynced: Self = Self(
        "not-synced", drain: .explainsPeers, takeover: .hindersNamedServer, summary: .plain, traits: [.linkEffect],
        needsAnswers: true, consequences: [.differentData],
        explanation: """
            A node has announced for a long time that its data are not complete, although another node could sync it. \
            Its sync was never requested, never answered, or failed.

            The node lacks phones or calls from before its start.

            Request a sync by hand. If it fails again, look for errors in the logs of that node and its donor.
            """
    ) { cluster in
        cluster.ids.flatMap { id in
            // Other modules may accept only certain donors, so they count only if the server says why it waits.
            let reports = cluster.live.examined[id]?.latest.syncReports ?? [:]
            let capabilities = (cluster.nodes[id]?.capabilities ?? [:]).filter {
                [CapabilityName.contacts, CapabilityName.dialogs].contains($0.key) || reports[$0.key] != nil
            }
            let waiting = capabilities.filter { name, state in
                // Servers give up an unfinished sync after 15 s.
                !state.isSynced && cluster.end.seconds(since: state.since) > 18 && cluster.knowsState(of: name, on: id)
                    && (cluster.live.isPassive
                        || cluster.nodes.values.contains { $0.capabilities[name]?.isSynced == true && $0.id != id })
            }
            return CapabilityRank.sorted(waiting.keys).prefix(1).map { name in
                var finding = Finding(
                    .notSynced, name == CapabilityName.contacts ? .critical : .warning,
                    Finding.Place(node: id, capability: name), since: waiting[name]?.since,
                    summary:
                        "\(cluster.name(id).capitalizedFirst) still waits for the data of "
                        + "\(CapabilityRank.sorted(waiting.keys).listed).",
                    effect: "On \(cluster.name(id)), \(SharedData.loss(of: name)).",
                    evidence: waiting.sorted { $0.key < $1.key }.map {
                        Finding.Evidence($0.value.since, nil, "\(cluster.name(id)) announces \($0.key) as not synced")
                    },
                    remedy: name == CapabilityName.dialogs
                        ? "The difference disappears as the missing calls end. Sync only if the other node has all calls of this one:"
                        : "Request a sync on \(cluster.name(id)):",
                    calls: name == CapabilityName.dialogs ? [.listCalls, .syncCalls] : [.syncPhones])
                guard let report = reports[name] else { return finding }
                finding.evidence.append(
                    Finding.Evidence(
                        cluster.end, nil,
                        report.isEmpty ? "it has never asked for a sync" : "its latest report: \(report)"))
                if report.isEmpty || ![CapabilityName.contacts, CapabilityName.dialogs].contains(name) {
                    finding.calls = []
                    finding.remedy =
                        report.isEmpty
                        ? "A module asks for a sync only while its sharing tag is active. Check the spelling and the owner of that tag."
                        : "Check that another node has these data, and that one node is a seed."
                }
                return finding
            }
        }
    }
}
