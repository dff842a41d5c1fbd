import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINGossip
package import BINManagement
import BINMember
package import BINNode
package import BINProvisioning
import BINQuestions
import BINSources
package import BINStore
package import BINWeb
import BINWire
import LibC
import ManagementProtocol
import Metrics
import NIOHTTP1
import ServiceLifecycle

/// The settings of an agent, from which its part is assembled: a console of the local server, the link to the other agents,
/// and a mirror.
package struct AgentService: Sendable {
    /// The configuration file, with the options applied.
    package var settings: Provisioning
    /// The management interfaces among which the agent looks for its server; none for the usual places.
    package var interfaces: [ServerGroup.Interface] = []
    /// The folder in which the agent remembers the other agents; nil for none.
    package var stateFolder: String?
    package var store: StoreLocation?
    /// Gives the gossip its keys and its logger; nil if the agent stays alone.
    package var prepareGossip: (@Sendable (inout GossipNode.Configuration) throws -> Void)?
    /// Gives a running gossip member its keys again.
    package var reload: @Sendable (GossipNode) async -> Void = { _ in }

    /// The memory for the past of the cluster, in bytes.
    private static let historyBytes = 32 << 20

    package init(_ settings: Provisioning) { self.settings = settings }

    /// The things that exist only once the server has answered.
    private struct Running: Sendable {
        var gossip: GossipNode?
        var mirror: MirrorService?
    }

    /// Returns the part of the agent. It serves its page at once, also while it waits for its server.
    /// - Parameter report: receives findings that appear or end, and what cannot be observed.
    package func part(
        in runner: ServiceRunner, access: ConsoleAccess, _ output: any EventOutput,
        report: @escaping @Sendable (DiagnosisReport) -> Void
    ) throws -> ServicePart {
        if let stateFolder {
            WholeFile(stateFolder + "/").createFolders()
            guard LibC.access(stateFolder, W_OK) == 0 else {
                throw ServiceFailure(description: "cannot write to the folder \(stateFolder): \(SystemError.last)")
            }
        }
        let (model, running) = (AgentConsole(), SharedValue(Running()))
        let (console, doctor) = (ConsoleSite(model, access: access), DoctorSite(metrics: runner.metrics))
        let main = Stages {
            try await findServer(for: model, output)
        } then: { group in
            try await ServiceRunner.run(
                services(beside: group, model, running, runner.metrics, output, report), logger: runner.logger)
        }
        let site: ServicePart.Site = { request in
            switch request.path {
            case "/healthz":
                let problem = model.problem ?? running.act { $0.mirror }?.problem()
                return .text(problem == nil ? .ok : .serviceUnavailable, problem ?? "ok")
            case "/metrics", "/findings":
                if let refusal = access.refusal(of: request) { return refusal }
                Self.measure(model, doctor, hasPeers: prepareGossip != nil)
                return await doctor.respond(request)
            case AgentMessage.path:
                if let refusal = access.refusal(of: request) { return refusal }
                return await model.pass(request)
            default: return await console.respond(request)
            }
        }
        return ServicePart(
            services: [main], site: site, connections: 512,
            reloads: [{ if let gossip = running.act({ $0.gossip }) { await reload(gossip) } }],
            check: { _ = model.picture(at: nil) })
    }

    private static func measure(_ model: AgentConsole, _ site: DoctorSite, hasPeers: Bool) {
        let picture = model.picture(at: nil)
        site.update(picture.findings, runningNodes: picture.nodes.count(where: \.isRunning), at: picture.time)
        Gauge(label: "bin_agent_not_checked").record(picture.blindSpots.count)
        guard hasPeers else { return }
        Gauge(label: "bin_agent_hosts_unknown").record(
            model.view?["others"]?.array?.count { $0["known"] != .bool(true) } ?? 0)
    }

    /// Waits until the server of this machine answers, and belongs to a cluster.
    private func findServer(for model: AgentConsole, _ output: any EventOutput) async throws -> ServerGroup {
        var last: String?
        while true {
            do {
                var group = try await ServerGroup(interfaces)
                if interfaces.count > 1 {
                    guard let own = await LocalTraffic(of: group)?.server else {
                        try group.requireAll()
                        throw ServerFailure(LocalTraffic.elsewhere)
                    }
                    group = try await ServerGroup([(own.id, own.client)])
                }
                _ = try group.clusters(only: nil)
                try group.requireIDs()
                group.dialogFlags = settings.dialogFlags
                return group
            } catch  where !Task.isCancelled {
                if last != "\(error)" { output.complain("waiting for the server: \(error)") }
                last = "\(error)"
                model.state.act { $0 = .waiting("\(error)") }
            }
            try await Task.sleep(for: .seconds(2))
        }
    }

    /// Returns the services of an agent that has found its server, in the order in which they start.
    private func services(
        beside group: ServerGroup, _ model: AgentConsole, _ running: SharedValue<Running>,
        _ metrics: PrometheusRegistry,
        _ output: any EventOutput, _ report: @escaping @Sendable (DiagnosisReport) -> Void
    ) async throws -> [any Service] {
        let source = store == nil ? ServerSource(group, cluster: nil) : try await ServerSource(following: group)
        let live = LiveConsole(
            of: source, release: nil, memory: Self.historyBytes, history: nil, events: model.events, isUnattended: true
        )
        let own = OwnHost(group.servers.first?.id ?? 0, site: settings.sipAddress ?? "", live)
        source.add(own)
        if let guest = settings.node { live.doctor.ignoreGuest(guest) }
        let others = OtherHosts(
            beside: own,
            absence: prepareGossip == nil
                ? "this agent has no key to talk to others"
                : "the address of this host is unknown; name it as 'listen' of 'agent'")
        output.complain("beside node \(own.node) of cluster \(live.doctor.id)")
        let unwatched = own.otherClusters.map { "cluster \($0), because an agent watches only one" }
        var services: [any Service] = live.jobs { picture in
            picture.findings = others.table.act { $0.settle(picture.findings, at: others.uptime) }
            own.note(picture.findings)
            others.table.act { $0 }.complete(&picture, seenFrom: own.node, doubt: own.doubt)
            picture.blindSpots += unwatched
            if others.uptime < .seconds(LocalLinks.silenceLimit + 5) {
                picture.blindSpots.append("silent nodes, because the agent has just started")
            }
        } report: {
            report($0)
        }
        if let store {
            var mirror = MirrorService(.sweep, release: settings.release, matchesCallID: false)
            mirror.reportsProgress = false
            services += try await mirror.part(of: source, to: store, names: ScriptNames(settings), output, metrics)
                .services
            running.act { [mirror] in $0.mirror = mirror }
        }
        services += ServicePart.source(source).services
        if prepareGossip != nil {
            services.append(
                Stages {
                    try await address(beside: group)
                } then: { url in
                    try await meet(others, beside: own, at: url, running, output)
                })
        }
        model.state.act { $0 = .running(own, others) }
        return services
    }

    // MARK: Other agents

    /// Waits until it is known at which address other hosts reach this one.
    private func address(beside group: ServerGroup) async throws -> BINEndpoint {
        while true {
            if let url = settings.agent.url { return url }
            let interfaces = group.servers.map { ServerGroup.Interface($0.id, $0.client) }
            if let latest = try? await ServerGroup(interfaces), let host = await LocalTraffic(of: latest)?.ownHost() {
                return BINEndpoint(host: host, port: AgentSettings.defaultPort)
            }
            try await Task.sleep(for: .seconds(5))
        }
    }

    /// Takes part in the gossip of the agents, and exchanges reports and digests with its members.
    private func meet(
        _ others: OtherHosts, beside own: OwnHost, at url: BINEndpoint, _ running: SharedValue<Running>,
        _ output: any EventOutput
    ) async throws {
        var member = GossipConfiguration(cluster: own.console.doctor.id, node: own.node, url: url)
        member.neighbours = settings.agent.neighbours.filter { $0 != url }
        var configuration = GossipNode.Configuration(member: member)
        configuration.memory = stateFolder.map { "\($0)/agent-\(member.cluster)-\(member.node)" }
        try prepareGossip?(&configuration)
        let link = try AgentLink(configuration)
        running.act { $0.gossip = link.gossip }
        let events = link.gossip.events()
        let complaints = Job.once {
            var said: Set<String> = []
            for await event in events {
                if case .memberUp = event.event { said = [] }
                if let sentence = event.event.complaintOfAgent, said.insert(sentence).inserted {
                    output.complain(sentence)
                }
            }
        }
        output.complain("other agents reach this one at \(url)")
        let gossip = Listening(service: link.gossip, failure: "cannot listen for other agents at \(url)")
        try await ServiceRunner.run(
            [complaints, gossip] + others.jobs(over: link, port: url.port), logger: configuration.logger)
    }
}

extension GossipEvent {
    /// The sentence about a mistake of the operator that this event shows.
    fileprivate var complaintOfAgent: String? {
        switch self {
        case .refused(.unreadable): "a packet cannot be decrypted: each agent needs the same key file"
        case .refused(.wrongClock): "the clock of another agent differs by more than five minutes, so it is not heard"
        case .identityConflict: "another agent has the node id of this one: run one agent beside each server"
        default: nil
        }
    }
}
