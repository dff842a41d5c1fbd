import AgentOperations
import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINManagement
import BINMember
import BINNode
import BINProvisioning
import BINQuestions
import BINReplica
import BINSources
import BINWeb
import ManagementProtocol
import NIOHTTP1
import OpenSIPSBIN
import Scheduling

/// The cluster as an agent shows it. Until the agent has found its server, that is the only finding.
final class AgentConsole: ConsoleModel {
    enum State: Sendable {
        /// The reason why no server can be asked, as a sentence; nil before the first attempt.
        case waiting(String?)
        case running(LocalServer, PeerAgents)
        /// The agent has no server, and only votes as this node.
        case witness(Int32)
    }

    /// The parts that start late, or only on request.
    struct Parts: Sendable {
        var gossip: GossipNode?
        var mirror: MirrorService?
        var failover: FailoverSite?
        var healing: Healers?
        var scriptState: ScriptState?
        /// Why the server cannot get its tags, as a phrase after "because".
        var tagObstacle: String?
        /// Why the tags may not move after a failure, in the same form.
        var tagDoubt: String?

        var tags: [FailoverPlan.Tag] = []
        var tagFailures: [TagFailure] = []
        var failoverView: FailoverView?
        /// Why the votes are not stored, as a sentence.
        var memoryFailure: String?
        /// The latest time at which the gossip showed each mistake.
        var refusals: [GossipMistake: TimePoint] = [:]

        /// Returns the parts that are not shown to work, as phrases after "not checked".
        /// - Parameter failed: the duties that have a finding instead.
        func blindSpots(besides failed: Set<DutyFailure.Duty> = []) -> [String] {
            let state = healing?.state
            let parts: [(duty: DutyFailure.Duty, name: String, reason: String?)] = [
                (.failover, "failover", tagObstacle ?? tagDoubt), (.mirror, "mirror", mirror?.problem()),
                (.healing, "healing", state?.problem?.description), (.healing, "healing", state?.stopOfPeer),
                (.scriptState, "shared state of the script", scriptState?.problem),
            ]
            return parts.filter { !failed.contains($0.duty) }.compactMap { part in
                part.reason.map { "the \(part.name), because \($0)" }
            }
        }
    }

    let state = SharedValue(State.waiting(nil))
    /// The seat that the settings give this agent; nil if they give none, or if the host still lacks its address.
    let seat = SharedValue<AgentService.Seat?>(nil)
    /// Learn when the agent has found its server, or its ``seat``.
    let arrival = Subscribers()
    let events = EventLog(memory: 4 << 20)
    let parts = SharedValue(Parts())
    private let start = CaptureTime.now
    private let steps: AgentSteps

    let operations: Operations

    init(_ steps: AgentSteps, _ operations: Operations) {
        self.steps = steps
        self.operations = operations
    }

    /// Waits until the server has answered.
    @Sendable func hosts() async throws -> (own: LocalServer, others: PeerAgents) {
        try await arrival.first {
            if case .running(let own, let others) = state.act({ $0 }) { (own, others) } else { nil }
        }
    }

    func take(_ seat: AgentService.Seat) {
        operations.planner.note(node: seat.node)
        self.seat.act { $0 = seat }
        if seat.isWitness { state.act { $0 = .witness(seat.node) } }
        arrival.ring()
    }

    /// Why the agent has no view of the cluster, as a phrase after "because".
    var absence: String {
        guard case .witness(let node) = state.act({ $0 }) else { return "the agent waits for its server" }
        return "this agent is the witness \(node), which only votes"
    }

    private var live: LiveConsole? { if case .running(let own, _) = state.act({ $0 }) { own.console } else { nil } }

    var clientAPI: ClientAPI? {
        if case .running(let own, _) = state.act({ $0 }) { own.clientAPI.act { $0 } } else { nil }
    }

    var isBehind: Bool { if case .running(let own, _) = state.act({ $0 }) { own.isBehind } else { false } }

    var isWaiting: Bool { if case .waiting = state.act({ $0 }) { true } else { false } }

    var isLive: Bool { true }
    var period: ClosedRange<CaptureTime> { live?.period ?? start...max(start, .now) }
    var rates: TrafficRates { live?.rates ?? TrafficRates() }
    var incidents: [Incident] { [Incident](operations.chronicle.entries) }

    var staleness: String? {
        guard case .running(let own, let others) = state.act({ $0 }) else { return absence }
        return own.console.staleness ?? others.table.act { $0.omission ?? $0.staleReplica?.description }
    }

    /// Why the agent cannot do its work at present; nil if it can.
    var problem: String? {
        switch state.act({ $0 }) {
        case .waiting(let reason): reason ?? "the agent looks for its server"
        case .running(let own, _): own.report.listing == nil ? own.report.failure : parts.act { $0.tagObstacle }
        case .witness: nil
        }
    }

    var view: JSONValue? {
        let failover = parts.act { $0.failoverView?.json } ?? .null
        let planned = JSONValue.array(operations.planner.active.map(\.json))
        guard case .running(let own, let others) = state.act({ $0 }) else {
            return [
                "host": .string(LocalServer.name), "node": .null, "cluster": .null, "others": [], "steps": stepList,
                "failover": failover, "planned": planned,
            ]
        }
        let nodes = own.console.picture(at: nil).nodes.map(\.id).filter { $0 != own.node }
        return [
            "host": .string(LocalServer.name), "node": .of(own.node), "cluster": .of(own.console.doctor.id),
            "otherClusters": .array(own.otherDoctors.map { .of($0.id) }), "steps": stepList,
            "heals": .bool(parts.act { $0.healing != nil }), "failover": failover, "planned": planned,
            "others": .array(others.table.act { $0.json(of: nodes, at: others.uptime) }),
        ]
    }

    /// The steps of `agent check`. Those that fail come first, and only once.
    private var stepList: JSONValue {
        let problems = operations.fileProblems(memoryFailure: parts.act { $0.memoryFailure })
        let failed = [AgentSteps.files(problems: problems)].compactMap(\.self) + operations.failing.steps
        let others = setUp.filter { step in !failed.contains { $0.name == step.name } }
        return .array((failed + others).map(\.json))
    }

    private var setUp: [AgentSteps.Step] {
        let (parts, state) = (parts.act { $0 }, state.act { $0 })
        let token = AgentSteps.token(of: operations.settings.current)
        if case .witness = state {
            return [AgentSteps.Step(name: "tags", isActive: true, state: absence), token]
        }
        guard case .running(let own, let others) = state else { return [AgentSteps.server(nil, problem: problem)] }
        let report = own.report
        let members = own.logs.members
        let table = others.table.act { $0 }
        let picture = own.console.picture(at: nil)
        let peers = picture.nodes.map(\.id).filter { $0 != own.node }
        let unused =
            parts.failover == nil ? "this agent does not vote: it is not connected yet, or in no preference" : nil
        let tags = (own.server?.clusters ?? [:]).flatMap { id, listing in listing.tags.keys.map { "\($0)/\(id)" } }
        var list = [
            AgentSteps.server(own.node, problem: report.listing == nil ? report.failure : nil),
            steps.key(
                others: peers.count, unknown: peers.compactMap { id in table.absence(of: id).map { (id, "\($0)") } }),
            steps.row(
                of: own.node, own.server?.clusters ?? [:], used: members.rows, beside: picture.findings,
                binAddress: own.binAddress, release: own.server?.release,
                hasTextTables: report.examination?.hasTextTables == true,
                obstacle: { members.obstacle(in: $0)?.description }),
            steps.tags(
                tags, servers: [own.node] + peers,
                hasRow: !members.rows.isEmpty, obstacle: parts.tagObstacle ?? parts.tagDoubt ?? unused),
            steps.mirror(problem: parts.mirror?.problem()),
        ]
        if let script = parts.scriptState { list.insert(AgentSteps.state(problem: script.problem), at: 3) }
        // A fault of the healing matters more than the steps that an operator has not taken.
        let limit = ServerState.limit(of: own)
        list.insert(AgentSteps.heal(parts.healing, limit: limit), at: parts.healing == nil ? list.count : 3)
        if let healing = parts.healing {
            list.append(AgentSteps.restore(healing.settings, of: healing.common.kinds, beside: report.examination))
        }
        if let step = AgentSteps.settings(files: report.examination?.files ?? [:]) { list.insert(step, at: 1) }
        return list + [token]
    }

    /// Answers the request of a command to this agent or to another one (AG-15).
    func pass(_ request: HTTPRequest) async -> HTTPResponse {
        guard request.method == .POST, var message = try? AgentMessage(decoding: request.body),
            !message.content.isAnswer
        else { return .text(.badRequest, "this path takes the request of an agent, with POST") }
        if case .askSite = message.content { return .text(.badRequest, "programs have paths of their own") }
        switch (state.act { $0 }, message.content) {
        case (.waiting, _), (.witness, _): message.content = .refusal(absence)
        case (.running(let own, _), let asked) where own.node == message.node: message.content = await own.answer(asked)
        case (_, .unknown): message.content = .refusal("the agent has an earlier version")
        case (.running(_, let others), let asked): message.content = await others.pass(asked, to: message.node).answer
        }
        guard let bytes = try? message.encoded() else { return .text(.badGateway, "\(AgentFault.tooLong)") }
        return HTTPResponse(status: .ok, type: "application/octet-stream", body: .bytes(bytes))
    }

    func hostNames() -> [Int32: String] { live?.hostNames() ?? [:] }

    func picture(at time: CaptureTime?) -> ClusterPicture {
        if let picture = live?.picture(at: time),
            !picture.nodes.isEmpty || picture.findings.count + picture.silenced.count > 0
        {
            return picture
        }
        var picture = ClusterPicture(at: time ?? .now)
        picture.blindSpots = ["the whole cluster, because no server has answered yet"]
        if case .witness = state.act({ $0 }) { picture.blindSpots = ["the whole cluster, because \(absence)"] }
        if case .waiting(let reason?) = state.act({ $0 }) {
            let finding = Finding(noServerSince: start, reason)
            if let drain = operations.planner.node.flatMap({ operations.planner.order(for: .drain($0)) }) {
                picture.silenced = [SilencedFinding(finding, because: drain.phrase)]
            } else {
                picture.findings = [finding]
            }
        }
        let failures = operations.failures(memoryFailure: parts.act { $0.memoryFailure }, at: picture.time)
        picture.findings += failures.map(\.finding)
        operations.planner.active.applySilences(to: &picture)
        return picture
    }

    func data(at time: CaptureTime?) async throws -> any ConsoleData {
        guard case .running(let own, let others) = state.act({ $0 }) else { return ClusterData([], at: time ?? .now) }
        return time == nil ? ClusterWideData(own: own, others: others) : try await own.console.data(at: time)
    }

    func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        guard let live else { throw ConsoleProblem(.serviceUnavailable, absence) }
        return try await live.story(of: subject)
    }

    func repairs(of subject: Timeline.Subject) async throws -> [JSONValue]? {
        try await parts.act { $0.healing }?.repairs(of: subject, limit: 200)
    }
}
