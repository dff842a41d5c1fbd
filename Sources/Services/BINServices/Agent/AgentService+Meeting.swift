import BINGossip
import BINManagement
import BINMember
import BINNode
import BINProvisioning
import BINTransport
import BINWeb
import BINWire
import ManagementProtocol
import Scheduling
import ServiceLifecycle

// The gossip of an agent. It carries the reports and searches of the agents, and their votes on tags.

extension AgentService {
    /// The place of an agent in the gossip.
    struct Seat: Sendable {
        let cluster: Int32
        let node: Int32
        let url: BINEndpoint
        /// The tags on which the agent votes; nil for none.
        var plan: FailoverPlan?
        var isWitness = false
    }

    /// Returns the service that takes part in the gossip.
    ///
    /// Failover runs only while this process has the ports of the gossip. Otherwise it could undo the work of another agent.
    func meeting(_ model: AgentConsole, _ metrics: PrometheusRegistry, _ output: any EventOutput) -> some Service {
        let thread = EventThread.start()
        return Duty<(Seat, AgentLink)>(.gossip, in: model.operations.failing) {
            let seat = try await self.seat(for: model)
            return (seat, try await self.link(at: seat, on: thread, model.operations.files))
        } use: { seat, link in
            defer {
                model.parts.act { parts in
                    parts.gossip = nil
                    parts.failover = nil
                }
            }
            await model.operations.settings.useKeys(in: link.gossip)
            for lease in settings.programs.leases { await link.gossip.setCandidate(false, for: lease.name) }
            model.parts.act { $0.gossip = link.gossip }
            output.complain("other agents reach this one at \(seat.url)")
            var services: [any Service] = [
                complaints(of: link.gossip, model, output), Hosted(runtime: link.thread, service: link.gossip),
            ]
            services.append(
                Job { try await model.operations.planner.share(over: link.gossip, movesTags: seat.plan != nil) })
            let reports = Stages(wait: model.hosts) { hosts in
                try await ServiceRunner.run(
                    hosts.others.jobs(over: link, port: seat.url.port), logger: gossipLogger)
            }
            if !seat.isWitness { services.append(reports) }
            if let state = settings.state ?? plan?.state, !seat.isWitness {
                services.append(scriptState(state, over: link.gossip, at: seat, model, output))
            }
            services += try await failover(at: seat, over: link.gossip, model, metrics, output)
            try await ServiceRunner.run(services, logger: gossipLogger)
        }
    }

    private func scriptState(
        _ state: StateSettings, over gossip: GossipNode, at seat: Seat, _ model: AgentConsole, _ output: any EventOutput
    ) -> some Service {
        Duty<ManagementClient>(.scriptState, in: model.operations.failing) {
            while true {
                if let client = try await model.hosts().own.server?.client { return client }
                try await Task.wait(for: .milliseconds(200))
            }
        } use: { client in
            let address = try? seat.plan?.node(seat.node).server?.sip?.address
            let service = ScriptState(state, gossip, client, address: settings.agent.sip ?? address, output)
            model.parts.act { $0.scriptState = service }
            try await service.run()
        }
    }

    func seat(of node: Int32, in cluster: Int32, at url: BINEndpoint) -> Seat {
        Seat(cluster: cluster, node: node, url: url, plan: settings.failover.plan(for: node, at: url, in: cluster))
    }

    /// Waits until the settings or the server show the place of this agent.
    private func seat(for model: AgentConsole) async throws -> Seat {
        try await model.arrival.first { model.isWaiting && model.seat.act { $0 } == nil ? nil : () }
        if let stated = model.seat.act({ $0 }) { return stated }
        let own = try await model.hosts().own
        if let seat = try seat(inPlanAs: own.node) { return seat }
        return seat(of: own.node, in: own.console.doctor.id, at: try await address(beside: own))
    }

    /// Waits until it is known at which address other hosts reach this one.
    private func address(beside own: LocalServer) async throws -> BINEndpoint {
        while true {
            if let url = settings.agent.url { return url }
            if let server = own.server,
                let end = await LocalTraffic(of: server, within: .seconds(5)).ownEndpoints().first
            {
                return BINEndpoint(host: end.host, port: AgentSettings.defaultPort)
            }
            try await Task.wait(for: .seconds(2))
        }
    }

    private func gossip(at seat: Seat) throws -> GossipNode.Configuration {
        var configuration = GossipNode.Configuration(
            member: .init(cluster: seat.cluster, node: seat.node, url: seat.url))
        configuration.memory = stateFolder.map { "\($0)/agent-\(seat.cluster)-\(seat.node)" }
        if let plan = seat.plan {
            configuration = try failoverService(of: seat.node).gossip(plan, plan.node(seat.node))
        }
        if !settings.programs.leases.isEmpty {
            // All voters need the same timing, also those that move no tags.
            configuration.member.timing = (plan ?? settings.failover.common).timing
            configuration.member.flags += settings.programs.leases
        }
        configuration.member.neighbours += settings.agent.neighbours.filter { $0 != seat.url }
        configuration.member.site = settings.agent.site ?? configuration.member.site
        configuration.member.groups += settings.agent.groups
        configuration.logger = gossipLogger
        #if Sodium
            configuration.keys = keys
        #endif
        return configuration
    }

    /// Returns a member of the gossip that has its ports. It starts without a memory that cannot be used, and then waits for a
    /// moment before it votes (GS-35).
    private func link(at seat: Seat, on thread: any Runtime, _ files: AgentFiles) async throws -> AgentLink {
        try await BlockingWork.run { _ in try files.excludeOtherAgents() }
        let configuration = try gossip(at: seat)
        let link = try AgentLink(configuration, on: thread)
        do { try await thread.run { try await link.gossip.listen() } } catch {
            throw ServiceFailure(description: "cannot listen for other agents at \(seat.url): \(SocketFailure(error))")
        }
        if let path = configuration.memory { files.review(path, isDamaged: link.gossip.memoryFault != nil) }
        return link
    }

    private func complaints(of gossip: GossipNode, _ model: AgentConsole, _ output: any EventOutput) -> Job {
        let events = gossip.events()
        return Job.once {
            var said: Set<GossipMistake> = []
            for await event in events {
                if case .memberUp = event.event { said = [] }
                guard let mistake = GossipMistake(event.event) else { continue }
                model.parts.act { $0.refusals[mistake] = .now }
                if said.insert(mistake).inserted { output.complain("warning: \(mistake)") }
            }
        }
    }
}
