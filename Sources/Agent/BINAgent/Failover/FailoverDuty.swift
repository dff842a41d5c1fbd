import AgentProtocol
import BINFailover
import BINManagement
import BINMember
import BINNode
import BINProvisioning
import BINServices
import BINTransport
import ManagementProtocol
import Scheduling
import ServiceLifecycle

/// Moves the tags of the server. With a plan, it uses the member of that plan. Otherwise it uses the loopback node.
struct FailoverDuty: Sendable {
    private let context: DutyContext

    init(_ context: DutyContext) { self.context = context }

    private var agent: Agent { context.agent }

    /// Lets the gossip vote, and returns the services that move the tags of the server.
    func services(at seat: Seat, over gossip: GossipNode) async throws -> [any Service] {
        guard let plan = seat.plan else { return [] }
        let planner = agent.operations.planner
        var pausable = context.service.failoverService(of: seat.node)
        pausable.orders = planner
        let service = pausable
        agent.failover.act { $0.status.tags = plan.tags }
        for tag in plan.tags { await gossip.setCandidate(false, for: tag.name) }
        try await service.begin(plan, at: AgentService.planName, in: gossip, context.output)
        @Sendable func publish(_ node: FailoverNode?) {
            var site = FailoverSite([.init(plan.cluster, gossip, node)], metrics: context.metrics)
            site.plannedWork = {
                planner.active.filter { if case .silence = $0.subject { false } else { true } }.map(\.phrase)
            }
            agent.failover.act { [site] in ($0.site, $0.status.obstacle) = (site, nil) }
        }
        publish(nil)
        let doubts = Job {
            while true {
                let review = await agent.failoverSite?.review()
                let disk = await gossip.disk
                agent.gossip.act { $0.status.memoryFailure = disk.failure ?? disk.shortage }
                agent.failover.act { failover in
                    failover.status.view = review.map { FailoverView(json: $0.summary) }
                    failover.status.doubt = review?.doubt ?? plan.weaknesses.first
                    failover.status.failures = review?.failures ?? []
                }
                try await Task.wait(for: .seconds(1))
            }
        }
        let stated = try plan.node(seat.node).server
        guard stated != nil || plan.tags.contains(where: { $0.preference.contains(seat.node) }) else { return [doubts] }
        let stages = Duty<(FailoverPlan.Server, ClusterNode?)>(.failover, in: context.failing) {
            if let stated { return (stated, try await service.listeningMember(plan, stated)) }
            try await gossip.set(FailoverNode.serverKey, to: Array(TagKeeper.Readiness.unknown.word.utf8))
            return try await member(for: plan, gossip)
        } use: { server, member in
            var services: [any Service] = []
            if stated == nil {
                services.append(Job { try await watchRow(for: plan) })
            } else if let member {
                services.append(member)
            }
            let own = plan.giving(seat.node, server)
            publish(
                try service.assemble(
                    own, at: AgentService.planName, server, gossip, through: member, context.output, into: &services)
            )
            try await ServiceRunner.run(services, logger: context.service.logger)
        }
        return [doubts, stages]
    }

    /// Waits until the agent is a member of its server, because only a member can take a tag away.
    private func member(for plan: FailoverPlan, _ gossip: GossipNode) async throws -> (
        FailoverPlan.Server, ClusterNode?
    ) {
        let own = try await agent.hosts().own
        let members = own.logs.members
        while true {
            let obstacle = own.obstacle(to: plan)
            if obstacle == nil, let (node, url) = members.member(in: plan.cluster),
                let row = members.rows[plan.cluster],
                let server = own.server, await node.waitUntilListening()
            {
                return (context.service.planned(server, at: url, row), node)
            }
            agent.failover.act { $0.status.obstacle = obstacle }
            // A tag gets its first lease only when each server has said that it does not have the tag (FO-12).
            let listed = own.report.listing == nil ? nil : own.server?.clusters[plan.cluster]?.tags
            let report = TagReport(ofIdleNode: plan.tags.map { ($0.name, listed?["\($0.name)"]) }).value
            if await gossip.value(TagReport.key, of: own.node) != report {
                try? await gossip.set(TagReport.key, to: report)
            }
            try await Task.wait(for: .milliseconds(200))
        }
    }

    /// Reports it when the server ceases to obey the agent, as after the removal of the row.
    private func watchRow(for plan: FailoverPlan) async throws {
        let own = try await agent.hosts().own
        while true {
            let obstacle = own.obstacle(to: plan)
            if agent.failover.act({ exchange(&$0.status.obstacle, with: obstacle) }) == nil, let obstacle {
                context.output.complain("warning: the agent cannot take tags from its server, because \(obstacle)")
            }
            try await Task.wait(for: .seconds(1))
        }
    }
}

extension LocalServer {
    /// Returns why the agent cannot move the tags of a plan on its server, as a phrase after "because".
    fileprivate func obstacle(to plan: FailoverPlan) -> String? {
        let clusters = server?.clusters ?? [:]
        let members = logs.members
        for tag in plan.tags.map({ "\($0.name)" }) where clusters[plan.cluster]?.tags[tag] == nil {
            guard let other = clusters.filter({ $1.tags[tag] != nil }).keys.min() else { continue }
            return "the server has the tag \(tag) only in cluster \(other); name it \(tag)/\(other)"
        }
        let isListed =
            members.rows[plan.cluster].map { clusters[plan.cluster]?.peers[$0.node]?.isEnabled == true } == true
        if isListed, members.member(in: plan.cluster) != nil { return nil }
        return members.obstacle(in: plan.cluster)?.description ?? "the server does not list the loopback node"
    }
}

extension FailoverService {
    /// Returns the member of a plan, with its port open.
    fileprivate func listeningMember(_ plan: FailoverPlan, _ server: FailoverPlan.Server) async throws -> ClusterNode {
        let node = try ClusterNode(member(plan, server))
        do { try await node.listen() } catch {
            throw ServiceFailure(description: "cannot listen at \(server.memberURL): \(SocketFailure(error))")
        }
        return node
    }
}

extension FailoverPlan {
    func giving(_ node: Int32, _ server: Server) -> FailoverPlan {
        var plan = self
        for index in nodes.indices where nodes[index].id == node { plan.nodes[index].server = server }
        return plan
    }
}
