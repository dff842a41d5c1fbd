import AgentOperations
import AgentProtocol
import BINAnalysis
import BINFormats
import BINNode
import BINProvisioning
import BINWeb
import BINWire
import ManagementProtocol
import Metrics
import NIOHTTP1
import OpenSIPSBIN

/// The HTTP port of an agent. It checks each request once, and passes it to the part that has its path.
struct AgentSite: Sendable {
    private let model: AgentConsole
    private let console: ConsoleSite
    private let doctor: DoctorSite

    static let noTags = "this agent moves no tags; 'opensips-bin agent check' says why"

    init(_ model: AgentConsole, _ metrics: PrometheusRegistry) {
        self.model = model
        console = ConsoleSite(model)
        doctor = DoctorSite(metrics: metrics)
    }

    private var service: AgentService { model.operations.settings.current }

    @Sendable func respond(_ request: HTTPRequest) async -> HTTPResponse {
        let routes = AgentRoute.all.filter { $0.matches(request.path) }
        let route = routes.first { $0.method == request.method }
        // Programs that supervise the process have no token, and some ask with another method.
        if routes.first?.part == .health { return await respond(request, in: .health) }
        if let refusal = service.access.refusal(of: request, onlyReads: Self.isQuestion(request)) { return refusal }
        if let route { return await respond(request, in: route.part) }
        guard !routes.isEmpty else { return await console.respond(request) }
        let methods = routes.map(\.method.rawValue)
        var response = HTTPResponse.text(.methodNotAllowed, "this path takes \(methods.listed)")
        response.headers = [("allow", methods.joined(separator: ", "))]
        return response
    }

    private func respond(_ request: HTTPRequest, in part: AgentRoute.Part) async -> HTTPResponse {
        let parts = model.parts.act { $0 }
        switch part {
        case .health:
            let failure = [DutyName.gossip, .failover, .mirror].compactMap(model.operations.failing.reason(of:)).first
            if let problem = model.problem ?? failure ?? parts.mirror?.problem() {
                return .text(.serviceUnavailable, problem)
            }
            return await parts.failover?.respond(request) ?? .text(.ok, "ok")
        case .description: return AgentRoute.description
        case .doctor:
            measure()
            await measureLeases()
            await parts.failover?.measure()
            parts.healing?.measure()
            return await doctor.respond(request)
        case .agents: return await model.pass(request)
        case .history: return await ClusterHistory.respond(to: request, model)
        case .report: return await report()
        case .keys: return await keys(in: parts.gossip)
        case .notify: return await model.operations.notifier.test().map { .text(.conflict, $0) } ?? .text(.ok, "ok")
        case .planned: return await PlannedWorkSite(model: model).respond(request)
        case .healing:
            guard service.settings.heal.mode != .off else {
                return .text(.notFound, "this agent does not heal: give it 'heal: on', or --heal")
            }
            return await parts.healing?.respond(request) ?? .text(.serviceUnavailable, model.absence)
        case .failover:
            if request.path.hasPrefix("/tags/"), model.operations.planner.isPaused {
                return .text(.conflict, "failover is paused; 'opensips-bin failover pause --end' ends that")
            }
            return await parts.failover?.respond(request) ?? .text(.notFound, Self.noTags)
        case .programs:
            return await model.clientAPI?.respond(request)
                ?? ClientAPI.response(to: ClusterError(.unavailable, model.absence))
        case .gossip:
            guard let gossip = parts.gossip else { return Self.alone }
            return await GossipSite(beside: gossip).respond(request)
        }
    }

    private static let alone = HTTPResponse.text(
        .serviceUnavailable, "this agent talks to no other; 'opensips-bin agent check' says why")

    /// Returns whether a command only asks for records or for a report, although it sends a POST request.
    private static func isQuestion(_ request: HTTPRequest) -> Bool {
        guard request.path == AgentMessage.path else { return false }
        switch (try? AgentMessage(decoding: request.body))?.content {
        case .askReport?, .search?, .compare?: return true
        default: return false
        }
    }

    private func report() async -> HTTPResponse {
        (try? await SupportReport(model: model).json()).map { .json($0.text) }
            ?? .text(.serviceUnavailable, "the agent stops")
    }

    private func keys(in gossip: GossipNode?) async -> HTTPResponse {
        guard let gossip else { return Self.alone }
        let nodes = await AgentReload.rings(in: gossip).map { node, isAlive, ring -> JSONValue in
            ["node": .of(node), "alive": .bool(isAlive), "keys": .array(ring.fingerprints.map { .string($0) })]
        }
        return .json(JSONValue.object([("nodes", .array(nodes))]).text)
    }

    private func measureLeases() async {
        for lease in await model.clientAPI?.leases() ?? [] {
            Gauge(label: "bin_agent_lease_holder", dimensions: [("lease", lease.name)]).record(lease.node ?? 0)
        }
    }

    private func measure() {
        let (picture, planner) = (model.picture(at: nil), model.operations.planner)
        doctor.update(
            picture.findings, picture.verdict, runningNodes: picture.nodes.count(where: \.isRunning), at: picture.time)
        Gauge(label: "bin_agent_not_checked").record(picture.blindSpots.count)
        Gauge(label: "bin_agent_behind").record(model.isBehind ? 1 : 0)
        Gauge(label: "bin_agent_silenced_findings").record(picture.silenced.count)
        Gauge(label: "bin_agent_failover_paused").record(planner.isPaused ? 1 : 0)
        // A drain without an end must not hide a dead host for good.
        let drain = planner.node.flatMap { planner.order(for: .drain($0)) }
        Gauge(label: "bin_agent_drained_until_seconds").record(drain.map { $0.until ?? Chronicle.now + 86_400 } ?? 0)
        guard service.keys != nil else { return }
        let drained = planner.drained
        Gauge(label: "bin_agent_hosts_unknown").record(
            model.view?["others"]?.array?.count {
                $0["known"] != .bool(true) && !drained.contains($0["node"]?.int32 ?? 0)
            }
                ?? 0)
    }
}
