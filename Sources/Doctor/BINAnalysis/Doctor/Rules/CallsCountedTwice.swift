import BINMessages
import BINReplica
import Phrases

extension DiagnosticRule {
    static let callsCountedTwice: Self = Self(
        "calls-counted-twice", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        explanation: """
            Calls are replicated without a sharing tag, and are in a replicated profile. Each node counts its copy of \
            a call as its own, and adds the other nodes' counts.

            The profile counts each call once per node, so a limit on it refuses calls too early.

            Give each call a sharing tag. Only the node on which that tag is active then counts the call.
            """
    ) { cluster in
        let doubled = cluster.calls.profiles.sorted { $0.key < $1.key }.compactMap { name, profile in
            copyCounter(of: profile, in: cluster).map { (name: name, sign: $0) }
        }
        guard let first = doubled.first else { return [] }
        let names = doubled.map(\.name).listed(atMost: 3)
        return [
            Finding(
                .callsCountedTwice, .warning, Finding.Place(capability: CapabilityName.profiles),
                since: first.sign.time,
                summary:
                    "Calls without a sharing tag count once per node in the "
                    + "\(doubled.count == 1 ? "profile" : "profiles") \(names).",
                effect: "The size of a profile is a multiple of its calls, so limits refuse calls too early.",
                evidence: [first.sign],
                remedy: "In the script of each node, give new calls a tag that is active on one node:",
                commands: ["set_dlg_sharing_tag(\"vip\");"])
        ]
    }

    /// Returns evidence that a node counts the calls of another one. A node that refuses their sockets would not.
    private static func copyCounter(of profile: CallCounts.Profile, in cluster: ObservedCluster) -> Finding.Evidence? {
        for (creator, created) in profile.untagged.sorted(by: { $0.key < $1.key })
        where profile.counts[creator]?.firstAboveZero != nil {
            for (node, count) in profile.counts.sorted(by: { $0.key < $1.key }) where node != creator {
                guard let rise = count.lastRise, rise > created else { continue }
                let sockets = [creator, node].map { Set((cluster.nodes[$0]?.dialogSockets ?? [:]).keys) }
                // Calls that still ring count too, but are not replicated yet.
                let hasNoCalls =
                    sockets[1].isEmpty && !cluster.coverage.isOneSided
                    && !cluster.coverage.hasHole(from: node, after: cluster.period.lowerBound)
                    && !sockets[0].contains { NodeSockets.address(of: $0) == cluster.nodes[creator]?.address }
                guard hasNoCalls || !sockets[0].isDisjoint(with: sockets[1]) else { continue }
                return Finding.Evidence(
                    created, NodePair(creator, node), "call without a tag; the counts of both nodes then rise")
            }
        }
        return nil
    }
}
