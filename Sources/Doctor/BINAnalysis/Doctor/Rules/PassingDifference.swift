import BINCapture
import BINMessages
import Phrases
import ServerFacts

extension DiagnosticRule {
    package static let passingDifference: Self = Self(
        "passing-difference", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            The servers have a difference that ends by itself, so the agents do not repair it. One server has removed \
            a phone or call, but another server, which handles that record, keeps it until it expires. Or the probes \
            of a gateway fail on some nodes only.

            A kept call counts against limits, and can be billed until its timeout. A node whose probes fail avoids \
            the gateway until the gateway answers again.

            Nothing needs to be done. To remove kept records now, run 'repair --right NODE' with a node that lacks \
            them.
            """
    ) { cluster in
        cluster.live.differences.compactMap { leftovers($0, in: cluster) }
            + cluster.live.lists.filter(cluster.differsOnlyByProbes).map { failedProbes($0, in: cluster) }
    }

    private static func leftovers(_ difference: LiveObservations.DataDifference, in cluster: ObservedCluster)
        -> Finding?
    {
        guard let end = difference.end else { return nil }
        let isAboutCalls = difference.capability == CapabilityName.dialogs
        let records = difference.surplus.count.counted(isAboutCalls ? "call" : "phone")
        return Finding(
            .passingDifference, .notice, Finding.Place(node: difference.node, capability: difference.capability),
            since: nil,
            summary: "\(cluster.name(difference.node).capitalizedFirst) keeps \(records) that another node has "
                + "\(isAboutCalls ? "ended" : "removed"), until \(WallClock.local.text(end)) at the latest.",
            effect: isAboutCalls
                ? "These calls count against limits, and can be billed until their timeout."
                : "Calls to these phones still go to their former addresses.",
            evidence: [Finding.Evidence(difference.time, nil, "kept: \(difference.surplus.listed(atMost: 3))")],
            remedy: "None is needed: the agents take nothing from the server that serves a record. "
                + "'opensips-bin repair --right NODE', with a node that lacks them, prints a plan that removes them now."
        )
    }

    private static func failedProbes(_ comparison: ListComparison, in cluster: ObservedCluster) -> Finding {
        let nodes = cluster.names(comparison.nodesWithFailedProbes)
        let gateways = comparison.differences.map(\.row).listed(atMost: 3)
        return Finding(
            .passingDifference, .notice, Finding.Place(capability: comparison.data.capability), since: nil,
            summary:
                "Some \(comparison.list.name) are out of use only on \(nodes), until they answer the probes there: \(gateways).",
            effect: "Calls through \(nodes) avoid these gateways.",
            evidence: [Finding.Evidence(cluster.end, nil, "Probing on \(nodes), and Active elsewhere: \(gateways)")],
            remedy:
                "The agents do not pass on a failed probe. If this lasts, check the path from \(nodes) to these gateways."
        )
    }
}

extension ListComparison {
    /// The state in which `dispatcher` and `drouting` list a gateway that an answer brings back. `load_balancer` lists none.
    fileprivate static let probing = "Probing"

    fileprivate var nodesWithFailedProbes: [Int32] {
        Set(differences.flatMap { $0.values.filter { $1 == Self.probing }.keys }).sorted()
    }
}

extension ObservedCluster {
    /// Returns whether gateways differ only by failed probes that their nodes repeat, and each node has a gateway left.
    func differsOnlyByProbes(_ comparison: ListComparison) -> Bool {
        guard isHealed, !comparison.differences.isEmpty, let usable = comparison.list.usable else { return false }
        return comparison.differences.allSatisfy {
            $0.values.count == comparison.rows.count && Set($0.values.values) == [usable, ListComparison.probing]
        }
            && comparison.rows.values.allSatisfy { $0.values.contains(usable) }
            && comparison.nodesWithFailedProbes.allSatisfy { probes(comparison.data.module, on: $0) }
    }

    /// Returns whether a node is known to probe all gateways of a module itself.
    private func probes(_ module: String, on node: Int32) -> Bool {
        guard let file = configurations.first(where: { $0.node == node }), !file.isNewer,
            DutyCheck.sendsProbes(module, in: file)
        else { return false }
        switch file.probingMode(of: module) {
        case "all": return true
        case "by-shtag":
            guard let tag = file.tag(of: module), let cluster = file.number("\(module).cluster_id", default: 0),
                let server = live.servers[node]
            else { return false }
            return server.tags["\(tag)/\(cluster)"] ?? server.otherTags["\(tag)/\(cluster)"] ?? false
        default: return false
        }
    }
}
