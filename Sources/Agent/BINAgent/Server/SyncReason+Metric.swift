import BINHealing
import Metrics

extension SyncReason {
    /// Counts a sync in the metric `bin_agent_syncs`.
    func count(syncOf capability: String) {
        Counter(label: "bin_agent_syncs", dimensions: [("capability", capability), ("reason", name)]).increment()
    }

    private var name: String {
        switch self {
        case .routine: "routine"
        case .link: "link"
        case .conflict: "conflict"
        case .repair: "repair"
        case .difference: "difference"
        case .serverSync: "server_sync"
        case .takeover, .lostTag: "takeover"
        case .staleReplica: "stale_replica"
        case .program: "program"
        case .logGap: "log_gap"
        case .lateChanges: "late_changes"
        case .claim: "claim"
        case .start: "start"
        case .operator: "operator"
        }
    }
}
