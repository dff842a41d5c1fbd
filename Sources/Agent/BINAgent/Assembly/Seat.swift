import BINManagement
import BINProvisioning
import BINServices
import BINWire

/// The place of an agent in the gossip.
struct Seat: Sendable {
    let cluster: Int32
    let node: Int32
    let url: BINEndpoint
    /// The tags on which the agent votes; nil for none.
    var plan: FailoverPlan?
    var isWitness = false
}

extension AgentService {
    func seat(of node: Int32, in cluster: Int32, at url: BINEndpoint) -> Seat {
        Seat(cluster: cluster, node: node, url: url, plan: settings.failover.plan(for: node, at: url, in: cluster))
    }

    /// Returns the place of an agent that needs no server to know it: a witness, or a node of a plan.
    func statedSeat() async throws -> Seat? {
        let nodes = plan?.nodes ?? settings.failover.common.nodes
        var own = nodes.filter { $0.id == node }
        if node == nil {
            for other in nodes where other.server != nil || interfaces.isEmpty {
                if await LocalTraffic.isOwn(other.gossip.host) { own.append(other) }
            }
        }
        guard own.count == 1, let own = own.first else { return try node.flatMap(seat(inPlanAs:)) }
        if let seat = try seat(inPlanAs: own.id) { return seat }
        var seat = seat(of: own.id, in: tagCluster ?? 1, at: settings.agent.url ?? own.gossip)
        seat.isWitness = true
        return seat
    }

    /// Returns nil without a plan file.
    func seat(inPlanAs node: Int32) throws -> Seat? {
        guard let plan else { return nil }
        let own = try plan.node(node)
        return Seat(cluster: plan.cluster, node: node, url: own.gossip, plan: plan, isWitness: own.server == nil)
    }

    /// Returns the management interfaces among which the agent looks for its server.
    func interfaces(at seat: Seat?) -> [ServerGroup.Interface] {
        guard interfaces.isEmpty, let seat, let server = try? seat.plan?.node(seat.node).server else {
            return interfaces
        }
        return [(seat.node, server.client)]
    }
}
