import BINMessages
import ManagementProtocol
import Phrases
import ServerFacts

extension DiagnosticRule {
    static let emptySeed: Self = Self(
        "empty-seed", drain: .explainsPeers, takeover: .hindersAll, summary: .plain, traits: [],
        consequences: [.differentData],
        explanation: """
            A seed has restarted, and found no donor within seed_fallback_interval, five seconds by default. The seed \
            then declared its empty data complete, and never asked for a sync again. The usual cause is a network or \
            link that came up too late.

            The seed lacks the phones and calls from before its start, and so does each node that syncs from the seed.

            Sync the seed once from another node. Raise seed_fallback_interval, so that the seed waits longer next \
            time.
            """
    ) { cluster in
        let lacking = Dictionary(grouping: cluster.live.differences.filter { !$0.missing.isEmpty }, by: \.node)
        return lacking.sorted { $0.key < $1.key }.compactMap { id, differences in
            // The first node of a cluster has the same report.
            guard let server = cluster.live.examined[id], let start = server.start,
                cluster.live.examined.values.contains(where: { $0.start.map { start.seconds(since: $0) > 5 } == true }),
                let found = differences.first(where: {
                    server.latest.syncReports[$0.capability]?.contains("fallback") == true
                })
            else { return nil }
            let noun = found.capability == CapabilityName.dialogs ? "call" : "phone"
            // A sync of calls would delete those that have begun on the seed since its start.
            let canSync = found.capability != CapabilityName.dialogs || !cluster.syncMayDeleteCalls(on: id)
            let advice =
                canSync
                ? "Let its next start wait longer, and sync \(cluster.name(id)) now:"
                : "Do not sync, which would delete the calls that only the seed has. The "
                    + "difference ends with the missing calls. Let its next start wait longer:"
            return Finding(
                .emptySeed, .critical, Finding.Place(node: id, capability: found.capability), since: start,
                summary:
                    "The seed, \(cluster.name(id)), gave up waiting for a donor, and lacks \(found.missing.count.counted(noun)).",
                effect: "On \(cluster.name(id)), \(SharedData.loss(of: found.capability)).",
                evidence: [
                    Finding.Evidence(
                        start, nil, "\(cluster.name(id)) starts while other nodes run, and falls back to its own data"),
                    Finding.Evidence(found.time, nil, "missing: \(found.missing.listed(atMost: 3))"),
                ],
                remedy: advice,
                commands: ["modparam(\"clusterer\", \"seed_fallback_interval\", 30)"],
                calls: canSync ? [.sync(found.capability)] : [])
        }
    }
}
