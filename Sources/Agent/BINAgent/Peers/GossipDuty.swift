import BINGossip
import BINManagement
import BINNode
import BINProvisioning
import BINQuestions
import BINServices
import BINTransport
import BINWire
import Scheduling
import ServiceLifecycle

/// Takes part in the gossip, which carries the reports and searches of the agents, and their votes on tags.
struct GossipDuty: Sendable {
    private let context: DutyContext

    init(_ context: DutyContext) { self.context = context }

    private var agent: Agent { context.agent }

    /// - Parameter services: returns what runs while this process has the ports of the gossip.
    func duty(running services: @escaping @Sendable (Seat, AgentLink) async throws -> [any Service]) -> some Service {
        let thread = EventThread.start()
        return Duty<(Seat, AgentLink)>(.gossip, in: context.failing) {
            let seat = try await seat()
            return (seat, try await link(at: seat, on: thread, agent.operations.files))
        } use: { seat, link in
            defer {
                agent.gossip.act { $0.node = nil }
                agent.failover.act { $0.site = nil }
            }
            await agent.operations.settings.useKeys(in: link.gossip)
            for lease in context.service.settings.programs.leases {
                await link.gossip.setCandidate(false, for: lease.name)
            }
            agent.gossip.act { $0.node = link.gossip }
            context.output.complain("other agents reach this one at \(seat.url)")
            let own: [any Service] = [complaints(of: link.gossip), Hosted(runtime: link.thread, service: link.gossip)]
            try await ServiceRunner.run(own + services(seat, link), logger: context.service.gossipLogger)
        }
    }

    /// Waits until the settings or the server show the place of this agent.
    private func seat() async throws -> Seat {
        try await agent.arrival.first { agent.isWaiting && agent.seat.act { $0 } == nil ? nil : () }
        if let stated = agent.seat.act({ $0 }) { return stated }
        let own = try await agent.hosts().own
        if let seat = try context.service.seat(inPlanAs: own.node) { return seat }
        return context.service.seat(of: own.node, in: own.console.doctor.id, at: try await address(beside: own))
    }

    /// Waits until it is known at which address other hosts reach this one.
    private func address(beside own: LocalServer) async throws -> BINEndpoint {
        while true {
            if let url = context.service.settings.agent.url { return url }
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
        configuration.memory = context.service.stateFolder.map { "\($0)/agent-\(seat.cluster)-\(seat.node)" }
        if let plan = seat.plan {
            configuration = try context.service.failoverService(of: seat.node).gossip(plan, plan.node(seat.node))
        }
        if !context.service.settings.programs.leases.isEmpty {
            // All voters need the same timing, also those that move no tags.
            configuration.member.timing = (context.service.plan ?? context.service.settings.failover.common).timing
            configuration.member.flags += context.service.settings.programs.leases
        }
        configuration.member.neighbours += context.service.settings.agent.neighbours.filter { $0 != seat.url }
        configuration.member.site = context.service.settings.agent.site ?? configuration.member.site
        configuration.member.groups += context.service.settings.agent.groups
        configuration.logger = context.service.gossipLogger
        #if Sodium
            configuration.keys = context.service.keys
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

    private func complaints(of gossip: GossipNode) -> Job {
        let events = gossip.events()
        return Job.once {
            var said: Set<GossipMistake> = []
            for await event in events {
                if case .memberUp = event.event { said = [] }
                guard let mistake = GossipMistake(event.event) else { continue }
                agent.gossip.act { $0.status.refusals[mistake] = .now }
                if said.insert(mistake).inserted { context.output.complain("warning: \(mistake)") }
            }
        }
    }
}
