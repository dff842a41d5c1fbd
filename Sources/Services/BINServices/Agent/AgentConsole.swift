import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINMember
import BINQuestions
import BINReplica
import BINWeb
import NIOHTTP1

/// The cluster as an agent shows it. Until the agent has found its server, that is the only finding.
final class AgentConsole: ConsoleModel {
    enum State: Sendable {
        /// The reason why no server can be asked, as a sentence; nil before the first attempt.
        case waiting(String?)
        case running(OwnHost, OtherHosts)
    }

    let state = SharedValue(State.waiting(nil))
    let events = EventLog(memory: 4 << 20)
    private let start = CaptureTime.now

    private var live: LiveConsole? { if case .running(let own, _) = state.act({ $0 }) { own.console } else { nil } }

    var isLive: Bool { true }
    var period: ClosedRange<CaptureTime> { live?.period ?? start...max(start, .now) }
    var rates: TrafficRates { live?.rates ?? TrafficRates() }
    var incidents: [Incident] { live?.incidents ?? [] }

    var staleness: String? {
        guard case .running(let own, let others) = state.act({ $0 }) else { return "the agent waits for its server" }
        return own.console.staleness ?? others.table.act { $0.omission }
    }

    /// Why the agent knows nothing of its server at present; nil if the server answers.
    var problem: String? {
        switch state.act({ $0 }) {
        case .waiting(let reason): reason ?? "the agent looks for its server"
        case .running(let own, _): own.report.listing == nil ? own.report.failure : nil
        }
    }

    var view: JSONValue? {
        guard case .running(let own, let others) = state.act({ $0 }) else {
            return ["host": .string(OwnHost.name), "node": .null, "cluster": .null, "others": []]
        }
        let nodes = own.console.picture(at: nil).nodes.map(\.id).filter { $0 != own.node }
        return [
            "host": .string(OwnHost.name), "node": .of(own.node), "cluster": .of(own.console.doctor.id),
            "otherClusters": .array(own.otherClusters.map { .of($0) }),
            "others": .array(others.table.act { $0.json(of: nodes, at: others.uptime) }),
        ]
    }

    /// Answers the request of a command to this agent or to another one (AG-15).
    func pass(_ request: HTTPRequest) async -> HTTPResponse {
        guard request.method == .POST, var message = try? AgentMessage(decoding: request.body),
            !message.content.isAnswer
        else { return .text(.badRequest, "this path takes the request of an agent, with POST") }
        switch (state.act { $0 }, message.content) {
        case (.waiting, _): message.content = .refusal("the agent waits for its server")
        case (.running(let own, _), let asked) where own.node == message.node: message.content = await own.answer(asked)
        case (_, .unknown): message.content = .refusal("the agent has an earlier version")
        case (.running(_, let others), let asked): message.content = await others.pass(asked, to: message.node)
        }
        guard let bytes = try? message.encoded() else { return .text(.badGateway, "\(AgentFault.tooLong)") }
        return HTTPResponse(status: .ok, type: "application/octet-stream", body: .bytes(bytes))
    }

    func hostNames() -> [Int32: String] { live?.hostNames() ?? [:] }

    func picture(at time: CaptureTime?) -> ClusterPicture {
        if let picture = live?.picture(at: time), !picture.nodes.isEmpty || !picture.findings.isEmpty { return picture }
        var picture = ClusterPicture(at: time ?? .now)
        picture.blindSpots = ["the whole cluster, because no server has answered yet"]
        guard case .waiting(let reason?) = state.act({ $0 }) else { return picture }
        picture.findings = [Finding(noServerSince: start, reason)]
        return picture
    }

    func data(at time: CaptureTime?) async throws -> any ConsoleData {
        guard case .running(let own, let others) = state.act({ $0 }) else { return ClusterData([], at: time ?? .now) }
        return time == nil ? ClusterWideData(own: own, others: others) : try await own.console.data(at: time)
    }

    func story(of subject: Timeline.Subject) async throws -> ClusterStory {
        guard let live else { throw ConsoleProblem(.serviceUnavailable, "the agent waits for its server") }
        return try await live.story(of: subject)
    }
}
