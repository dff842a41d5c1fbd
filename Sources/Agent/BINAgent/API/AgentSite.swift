import AgentProtocol
import BINFormats
import BINManagement
import BINNode
import BINProvisioning
import BINServices
import BINWeb
import NIOHTTP1
import OpenSIPSBIN

/// The HTTP port of an agent. It checks each request once, and passes it to the handler of its ``AgentRoute``.
struct AgentSite: Sendable {
    let agent: Agent
    let control: ControlDuty
    private let console: ConsoleSite
    private let doctor: DoctorSite

    static let noTags = "this agent moves no tags; 'opensips-bin agent check' says why"

    init(_ context: DutyContext) {
        agent = context.agent
        control = ControlDuty(context)
        console = ConsoleSite(AgentConsole(agent))
        doctor = DoctorSite(metrics: context.metrics)
    }

    var planned: PlannedWorkSite { PlannedWorkSite(agent: agent) }
    private var service: AgentService { agent.operations.settings.current }

    @Sendable func respond(_ request: HTTPRequest) async -> HTTPResponse {
        let routes = AgentRoute.all.filter { $0.http.matches(request.path) }
        guard let first = routes.first else { return await console.respond(request) }
        if let refusal = await routes.map(\.http).refusal(of: request) { return refusal }
        return await (routes.first { $0.method == request.method } ?? first).handler(self, request)
    }

    /// Returns whether a command only asks for records or for a report, although it sends a POST request.
    private static func isQuestion(_ message: AgentMessage) -> Bool {
        switch message.content {
        case .askReport, .search, .compare: true
        default: false
        }
    }

    // MARK: Handlers

    func health(_ request: HTTPRequest) async -> HTTPResponse {
        let failure = [DutyName.gossip, .failover, .mirror].compactMap(agent.operations.failing.reason(of:)).first
        if let problem = agent.problem ?? failure ?? agent.mirror.act({ $0 })?.problem() {
            return .text(.serviceUnavailable, problem)
        }
        return await agent.failoverSite?.respond(request) ?? .text(.ok, "ok")
    }

    func passToDoctor(_ request: HTTPRequest) async -> HTTPResponse {
        await AgentMetrics(agent: agent).update(doctor)
        return await doctor.respond(request)
    }

    /// Answers the request of a command to this agent or to another one (AG-15).
    func passToAgent(_ request: HTTPRequest) async -> HTTPResponse {
        let asked = try? AgentMessage(decoding: request.body)
        if asked.map(Self.isQuestion) != true, let refusal = await request.refusal(needing: .write) { return refusal }
        guard var message = asked, !message.content.isAnswer
        else { return .text(.badRequest, "this path takes the request of an agent, with POST") }
        if case .askSite = message.content { return .text(.badRequest, "programs have paths of their own") }
        switch (agent.state.act { $0 }, message.content) {
        case (.waiting, _), (.witness, _): message.content = .refusal(agent.absence)
        case (.running(let own, _), let asked) where own.node == message.node: message.content = await own.answer(asked)
        case (_, .unknown): message.content = .refusal("the agent has an earlier version")
        case (.running(_, let others), let asked): message.content = await others.pass(asked, to: message.node).answer
        }
        guard let bytes = try? message.encoded() else { return .text(.badGateway, "\(AgentFault.tooLong)") }
        return HTTPResponse(status: .ok, type: "application/octet-stream", body: .bytes(bytes))
    }

    func passToPrograms(_ request: HTTPRequest) async -> HTTPResponse {
        await agent.localServer?.clientAPI.act { $0 }?.respond(request)
            ?? ClientAPI.response(to: ClusterError(.unavailable, agent.absence))
    }

    func passToGossip(_ request: HTTPRequest) async -> HTTPResponse {
        guard let gossip = agent.gossipNode else { return Self.alone }
        return await GossipSite(beside: gossip).respond(request)
    }

    func passToFailover(_ request: HTTPRequest) async -> HTTPResponse {
        await agent.failoverSite?.respond(request) ?? .text(.notFound, Self.noTags)
    }

    func moveTag(_ request: HTTPRequest) async -> HTTPResponse {
        guard agent.operations.planner.isPaused else { return await passToFailover(request) }
        return .text(.conflict, "failover is paused; 'opensips-bin failover pause --end' ends that")
    }

    func withHealers(_ answer: (Healers) async throws -> HTTPResponse) async -> HTTPResponse {
        guard service.settings.heal.mode != .off else {
            return .text(.notFound, "this agent does not heal: give it 'heal: on', or --heal")
        }
        guard let healers = agent.localServer?.healing else { return .text(.serviceUnavailable, agent.absence) }
        do {
            return try await answer(healers)
        } catch let failure as ServerFailure {
            return .text(.conflict, failure.description)
        } catch {
            return .text(.serviceUnavailable, "the agent stops")
        }
    }

    func withJoining(_ answer: (JoiningSite) async -> HTTPResponse) async -> HTTPResponse {
        guard case .running(let own, let others) = agent.state.act({ $0 }) else {
            return .text(.serviceUnavailable, agent.absence)
        }
        return await answer(JoiningSite(own: own, others: others))
    }

    func testNotification() async -> HTTPResponse {
        await agent.operations.notifier.test().map { .text(.conflict, $0) } ?? .text(.ok, "ok")
    }

    private static let alone = HTTPResponse.text(
        .serviceUnavailable, "this agent talks to no other; 'opensips-bin agent check' says why")

    func report() async -> HTTPResponse {
        (try? await SupportReport(agent: agent).json()).map { .json($0.text) }
            ?? .text(.serviceUnavailable, "the agent stops")
    }

    func keys() async -> HTTPResponse {
        guard let gossip = agent.gossipNode else { return Self.alone }
        let nodes = await AgentReload.rings(in: gossip).map { node, isAlive, ring -> JSONValue in
            ["node": .of(node), "alive": .bool(isAlive), "keys": .array(ring.fingerprints.map { .string($0) })]
        }
        return .json(JSONValue.object([("nodes", .array(nodes))]).text)
    }

}
