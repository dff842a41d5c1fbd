import AgentOperations
import AgentProtocol
import BINFailover
import BINGossip
import BINManagement
import BINMember
import BINMessages
import BINNode
import BINProvisioning
import BINSources
import BINTransport
import BINWeb
import BINWire
import ManagementProtocol
import Scheduling
import ServiceLifecycle

// Failover inside an agent. With a plan, it uses the ports and members of that plan. Otherwise it uses those of the agent.

extension AgentService {
    /// The cluster of the tags, if the settings state it.
    var tagCluster: Int32? { settings.failover.isEmpty ? nil : plan?.cluster ?? settings.failover.cluster }

    /// Why this host cannot take the address of a tag, as a sentence.
    package var missingInterface: String? { (plan ?? settings.failover.common).missingInterface }

    /// The tags that the agents move, each with its floating address if the agents also move that.
    var movedTags: [String: IPAddress?] {
        Dictionary((plan ?? settings.failover.common).tags.map { ("\($0.name)", $0.address?.address) }) { $1 }
    }

    func failoverService(of node: Int32) -> FailoverService {
        var service = FailoverService(node: node)
        // Without a memory, each start would leave the tags unguarded.
        service.memoryFolder = stateFolder
        service.adopts = stateFolder != nil
        service.prepareMember = prepareMember
        service.logger = logger
        return service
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

    /// Lets the gossip vote, and returns the services that move the tags of the server.
    func failover(
        at seat: Seat, over gossip: GossipNode, _ model: AgentConsole, _ metrics: PrometheusRegistry,
        _ output: any EventOutput
    ) async throws -> [any Service] {
        guard let plan = seat.plan else { return [] }
        let planner = model.operations.planner
        var pausable = failoverService(of: seat.node)
        pausable.planner = planner
        let service = pausable
        model.parts.act { $0.tags = plan.tags }
        for tag in plan.tags { await gossip.setCandidate(false, for: tag.name) }
        try await service.announce(plan, in: gossip, output)
        @Sendable func publish(_ node: FailoverNode?) {
            var site = FailoverSite([.init(plan.cluster, gossip, node)], metrics: metrics)
            site.plannedWork = {
                planner.active.filter { if case .silence = $0.subject { false } else { true } }.map(\.phrase)
            }
            model.parts.act { [site] in ($0.failover, $0.tagObstacle) = (site, nil) }
        }
        publish(nil)
        let doubts = Job {
            while true {
                let review = await model.parts.act { $0.failover }?.review()
                let disk = await gossip.disk
                model.parts.act { parts in
                    parts.failoverView = review.map { FailoverView(json: $0.summary) }
                    parts.memoryFailure = disk.failure ?? disk.shortage
                    parts.tagDoubt = review?.doubt ?? plan.weaknesses.first
                    parts.tagFailures = review?.failures ?? []
                }
                try await Task.wait(for: .seconds(1))
            }
        }
        let stated = try plan.node(seat.node).server
        guard stated != nil || plan.tags.contains(where: { $0.preference.contains(seat.node) }) else { return [doubts] }
        let stages = Duty<(FailoverPlan.Server, ClusterNode?)>(.failover, in: model.operations.failing) {
            if let stated { return (stated, try await service.listeningMember(plan, stated)) }
            try await gossip.set(FailoverNode.serverKey, to: Array(TagKeeper.Readiness.unknown.word.utf8))
            return try await member(for: plan, of: model, gossip)
        } use: { server, member in
            var services: [any Service] = []
            if stated == nil {
                services.append(Job { try await watchRow(for: plan, of: model, output) })
            } else if let member {
                services.append(member)
            }
            let own = plan.giving(seat.node, server)
            publish(try service.assemble(own, at: "agent", server, gossip, through: member, output, into: &services))
            try await ServiceRunner.run(services, logger: logger)
        }
        return [doubts, stages]
    }

    /// Waits until the agent is a member of its server, because only a member can take a tag away.
    private func member(for plan: FailoverPlan, of model: AgentConsole, _ gossip: GossipNode) async throws -> (
        FailoverPlan.Server, ClusterNode?
    ) {
        let own = try await model.hosts().own
        let members = own.logs.members
        while true {
            let obstacle = own.obstacle(to: plan)
            if obstacle == nil, let (node, url) = members.member(in: plan.cluster),
                let row = members.rows[plan.cluster],
                let server = own.server, await node.waitUntilListening()
            {
                return (planned(server, at: url, row), node)
            }
            model.parts.act { $0.tagObstacle = obstacle }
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
    private func watchRow(for plan: FailoverPlan, of model: AgentConsole, _ output: any EventOutput) async throws {
        let own = try await model.hosts().own
        while true {
            let obstacle = own.obstacle(to: plan)
            if model.parts.act({ exchange(&$0.tagObstacle, with: obstacle) }) == nil, let obstacle {
                output.complain("warning: the agent cannot take tags from its server, because \(obstacle)")
            }
            try await Task.wait(for: .seconds(1))
        }
    }

    private func planned(_ server: Server, at url: BINEndpoint, _ row: LoopbackRow) -> FailoverPlan.Server {
        FailoverPlan.Server(
            url: url, management: server.client.address, member: row.node, memberURL: row.url,
            sip: settings.failover.sip)
    }

    /// Ends the work of all tags, and makes the server give them up, after the agent has ended.
    /// - Returns: why the server may still have a tag; nil if it has none.
    package func fence(within limit: Duration, _ output: any EventOutput) async throws -> String? {
        guard !settings.failover.isEmpty, stateFolder.map(Planner.isPaused) != true else { return nil }
        if let seat = try await statedSeat(), let plan = seat.plan {
            return try await failoverService(of: seat.node).fence(plan, within: limit, output)
        }
        guard let group = try? await server(among: interfaces, timeout: .seconds(1)), let server = group.servers.first,
            let id = server.id
        else {
            await PlanCommands(plan: plan ?? settings.failover.common, node: node ?? 0, printer: output).endAll()
            return "the server does not answer, so it keeps any tag that it has"
        }
        if let plan { return try await failoverService(of: id).fence(plan, within: limit, output) }
        let cluster = try group.clusters(only: tagCluster).first ?? 1
        let url = await LocalTraffic(of: server, within: .seconds(1)).ownEndpoints().first
        let gossip = settings.agent.url ?? BINEndpoint(host: url?.host ?? "", port: AgentSettings.defaultPort)
        guard let plan = seat(of: id, in: cluster, at: gossip).plan, let listing = server.clusters[cluster],
            plan.tags.contains(where: { $0.preference.contains(id) })
        else { return nil }
        guard let row = settings.rowChoice.row(in: listing), let url else {
            await PlanCommands(plan: plan, node: id, printer: output).endAll()
            return plan.tags.first { listing.tags["\($0.name)"] == true }.map {
                "the server keeps the tag \($0.name), because it lists no loopback node, or its address is unknown"
            }
        }
        return try await failoverService(of: id).fence(
            plan.giving(id, planned(server, at: url, row)), within: limit, output)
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
    fileprivate func giving(_ node: Int32, _ server: Server) -> FailoverPlan {
        var plan = self
        for index in nodes.indices where nodes[index].id == node { plan.nodes[index].server = server }
        return plan
    }
}
