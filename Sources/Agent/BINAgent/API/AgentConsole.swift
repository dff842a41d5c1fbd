import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINMember
import BINQuestions
import BINServices
import BINSources
import ManagementProtocol
import NIOHTTP1
import Scheduling

/// The cluster as an agent shows it. Until the agent has found its server, that is the only finding.
struct AgentConsole: ConsoleModel {
    let agent: Agent

    init(_ agent: Agent) { self.agent = agent }

    private var operations: Operations { agent.operations }
    private var live: LiveConsole? { agent.localServer?.console }

    var events: EventLog { agent.events }
    var isLive: Bool { true }
    var period: ClosedRange<CaptureTime> { live?.period ?? agent.start...max(agent.start, .now) }
    var rates: TrafficRates { live?.rates ?? TrafficRates() }
    var incidents: [Incident] { [Incident](operations.chronicle.entries) }

    var staleness: String? {
        guard case .running(let own, let others) = agent.state.act({ $0 }) else { return agent.absence }
        return own.console.staleness ?? others.table.act { $0.omission ?? $0.staleReplica?.description }
    }

    var view: JSONValue? {
        let status = agent.status
        let (failover, steps) = (status.failover.view?.json ?? .null, AgentCheck(of: agent, status).json)
        let planned = JSONValue.array(operations.planner.active.map(\.json))
        guard case .running(let own, let others) = agent.state.act({ $0 }) else {
            let isWitness = if case .witness = agent.state.act({ $0 }) { true } else { false }
            return [
                "host": .string(LocalServer.name), "node": .null, "cluster": .null, "others": [], "steps": steps,
                "failover": failover, "planned": planned, "witness": .bool(isWitness),
            ]
        }
        let nodes = own.console.picture(at: nil).nodes.map(\.id).filter { $0 != own.node }
        return [
            "host": .string(LocalServer.name), "node": .of(own.node), "cluster": .of(own.console.doctor.id),
            "otherClusters": .array(own.otherDoctors.map { .of($0.id) }), "steps": steps,
            "heals": .bool(status.healing != nil), "failover": failover, "planned": planned,
            "others": .array(others.table.act { $0.json(of: nodes, at: others.uptime) }),
        ]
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
        if case .witness = agent.state.act({ $0 }) {
            picture.blindSpots = ["the whole cluster, because \(agent.absence)"]
        }
        if case .waiting(let reason?) = agent.state.act({ $0 }) {
            let finding = Finding(noServerSince: agent.start, reason)
            if let drain = operations.planner.node.flatMap({ operations.planner.order(for: .drain($0)) }) {
                picture.silenced = [SilencedFinding(finding, because: drain.phrase)]
            } else {
                picture.findings = [finding]
            }
        }
        let failures = operations.failures(
            memoryFailure: agent.gossip.act { $0.status.memoryFailure }, at: picture.time)
        picture.findings += failures.map(\.finding)
        operations.planner.active.applySilences(to: &picture)
        return picture
    }

    /// Waits until the latest picture is not older than a time. A diagnosis that is late is not awaited.
    func awaitPicture(from time: CaptureTime) async throws {
        let end = TimePoint.now + Polling.findings * 2
        while picture(at: nil).time < time, .now < end { try await Task.wait(for: Polling.findings / 20) }
    }

    func data(at time: CaptureTime?) async throws -> any ConsoleData {
        guard case .running(let own, let others) = agent.state.act({ $0 }) else {
            return ClusterData([], at: time ?? .now)
        }
        return time == nil ? ClusterWideData(own: own, others: others) : try await own.console.data(at: time)
    }

    func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        guard let own = agent.localServer else { throw ConsoleProblem(.serviceUnavailable, agent.absence) }
        return try await own.story(of: subject).story
    }

    func repairs(of subject: Timeline.Subject) async throws -> [JSONValue]? {
        try await agent.localServer?.healing?.repairs(of: subject, limit: 200)
    }
}

extension [Incident] {
    /// Returns the incidents that the history of an agent shows.
    init(_ entries: [HistoryEntry]) {
        self = []
        for entry in entries where entry.kind == .finding {
            guard let severity = entry.severity.flatMap(Finding.Severity.init) else { continue }
            let (start, end) = (CaptureTime(unixSeconds: entry.from), CaptureTime(unixSeconds: entry.to))
            note(Incident(start: start, end: end, severity: severity, summary: entry.summary))
        }
    }
}
