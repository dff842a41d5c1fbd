import BINMessages
import Phrases

extension DiagnosticRule {
    static let syncDropsCalls: Self = Self(
        "sync-drops-calls", drain: .explainsNothing, takeover: .hindersAll, summary: .confidential, traits: [],
        consequences: [.differentData],
        explanation: """
            A running server received a sync that lacked some of its calls. The server then deletes those calls, \
            unless they have a sharing tag. A server that is the backup for a tag asks for such a sync whenever any \
            node comes up.

            The deleted calls go on, but the server no longer finds them for a BYE, for accounting or for a time limit.

            Set cluster_auto_sync of the module dialog to 0, or give each call a sharing tag.
            """
    ) { cluster in
        cluster.syncs.compactMap { sync in
            guard sync.capability == CapabilityName.dialogs, let request = sync.requestedAt, let end = sync.endedAt,
                let node = cluster.nodes[sync.requester], !node.releases.overlaps(keepingReleases),
                !node.hasStarted(after: request.adding(seconds: -20)), !cluster.coverage.isOneSided,
                !cluster.coverage.hasHole(from: sync.donor, after: request),
                case let count = cluster.calls.untaggedCalls(
                    of: sync.requester, missingFrom: request...max(request, end)),
                count > 0
            else { return nil }
            let link = NodePair(sync.donor, sync.requester)
            return Finding(
                .syncDropsCalls, .critical, Finding.Place(node: sync.requester, capability: sync.capability),
                since: end,
                summary:
                    "\(cluster.name(sync.requester).capitalizedFirst) dropped \(count.counted("call")) that the sync "
                    + "from \(cluster.name(sync.donor)) lacked.",
                effect: "The server no longer finds these calls for a BYE, for accounting or for a time limit.",
                evidence: [
                    Finding.Evidence(request, link.reversed, "SYNC_REQ"),
                    Finding.Evidence(end, link, "SYNC_END, without these calls"),
                ],
                remedy: "Keep running servers from syncing their calls by themselves, from their next start on:",
                commands: ["modparam(\"dialog\", \"cluster_auto_sync\", 0)"])
        }
    }

    /// The releases in which a sync may delete no calls (DL-25). A server of 3.2.0 kept them.
    private static let keepingReleases = ReleaseSet(.from((2, 1), through: (3, 2)))
}
