import AgentProtocol
import BINFormats
import BINServices
import NIOHTTP1

/// An operator's request that a server owns its tags without a majority (FO-18).
struct LoneOrder {
    private let node: Int32
    private let planner: Planner
    private let view: FailoverView?

    init(for node: Int32, _ planner: Planner, _ view: FailoverView?) {
        (self.node, self.planner, self.view) = (node, planner, view)
    }

    /// Throws a `ConsoleProblem` unless the order is complete, needed, and would take effect.
    func check(_ reason: String, _ seconds: Int64?) throws {
        guard !reason.isEmpty, seconds != nil else {
            throw ConsoleProblem(.badRequest, "this order needs 'reason' and 'seconds'")
        }
        guard let view else { throw ConsoleProblem(.notFound, AgentSite.noTags) }
        if let obstacle = obstacle(in: view) {
            throw ConsoleProblem(.conflict, "node \(node) does not own its tags alone, because \(obstacle)")
        }
    }

    private func obstacle(in view: FailoverView) -> String? {
        guard node == planner.node else { return "only its own agent takes this order" }
        guard planner.order(for: .alone(node)) == nil else { return nil }
        let tags = view.tags.filter { $0["preference"]?.array?.contains(.of(node)) == true && $0["policy"] == "quorum" }
        if tags.isEmpty { return "it can have no tag that needs a majority" }
        if tags.allSatisfy({ $0["owner"] != .null }) {
            return "each of its tags has an owner; if that has just failed, try again in a few seconds"
        }
        if planner.isPaused { return "failover is paused; 'opensips-bin failover pause --end --force' ends that" }
        if planner.drained.contains(node) { return "it is drained; 'opensips-bin failover resume --force' ends that" }
        return nil
    }
}
