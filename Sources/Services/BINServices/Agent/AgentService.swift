import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
import BINGossip
package import BINManagement
package import BINMember
package import BINNode
package import BINProvisioning
import BINQuestions
import BINSources
package import BINStore
import BINTransport
package import BINWeb
import BINWire
import LibC
package import Logging
import ManagementProtocol
import Metrics
import NIOHTTP1
import OpenSIPSBIN
import Scheduling
import ServiceLifecycle

/// The settings of an agent, from which its part is assembled: a console of the local server, a member of that server, the
/// link to the other agents, healing, failover, a mirror, and the API for programs.
package struct AgentService: Sendable {
    /// The configuration file, with the options applied.
    package var settings: Provisioning
    /// The management interfaces among which the agent looks for its server; none for the usual places.
    package var interfaces: [ServerGroup.Interface] = []
    /// The folder in which the agent remembers the other agents and its votes; nil for none.
    package var stateFolder: String?
    package var store: StoreLocation?
    /// The plan that the key `tags` names.
    package var plan: FailoverPlan?
    /// The id of this node among those that vote on tags; nil to find it out.
    package var node: Int32?
    /// Gives the gossip its keys and its logger; nil if the agent stays alone.
    package var prepareGossip: (@Sendable (inout GossipNode.Configuration) throws -> Void)?
    /// Gives a member of the servers' cluster its certificates and its logger.
    package var prepareMember: @Sendable (inout ClusterNode.Configuration) throws -> Void = { _ in }
    /// Gives a running gossip member its keys again.
    package var reload: @Sendable (GossipNode) async -> Void = { _ in }
    package var logger = Logger(label: "bin.failover")

    /// The memory for the past of the cluster, in bytes.
    private static let historyBytes = 32 << 20

    package init(_ settings: Provisioning) { self.settings = settings }

    /// Returns the part of the agent. It serves its page at once, also while it waits for its server.
    /// - Parameter report: receives findings that appear or end, and what cannot be observed.
    package func part(
        in runner: ServiceRunner, access: ConsoleAccess, _ output: any EventOutput,
        report: @escaping @Sendable (DiagnosisReport) -> Void
    ) async throws -> ServicePart {
        if let stateFolder {
            WholeFile(stateFolder + "/").createFolders()
            guard LibC.access(stateFolder, W_OK) == 0 else {
                throw ServiceFailure(
                    description: "cannot write to the folder \(stateFolder): \(SystemError.last); --state names another"
                )
            }
        }
        let seat = try await statedSeat()
        let model = AgentConsole(
            AgentSteps(
                hasKey: prepareGossip != nil, hasTags: !settings.failover.isEmpty, hasMirror: store != nil,
                row: settings.rowChoice))
        var services: [any Service] = []
        if let seat, seat.isWitness {
            model.state.act { $0 = .witness(seat.node) }
        } else {
            services.append(
                Stages {
                    try await findServer(among: interfaces(at: seat), for: model, output)
                } then: { group in
                    try await ServiceRunner.run(
                        self.services(beside: group, model, runner.metrics, output, report), logger: runner.logger)
                })
        }
        // The meeting stops first. It hands the tags over while the member still works.
        if prepareGossip != nil { services.append(meeting(at: seat, model, runner.metrics, access, output)) }
        return ServicePart(
            services: services, site: site(model, access, runner.metrics), connections: 512,
            reloads: [{ if let gossip = model.parts.act({ $0.gossip }) { await reload(gossip) } }],
            check: {
                // With tags, the watchdog is short, and only the leases count.
                guard settings.failover.isEmpty else { return await model.parts.act { $0.failover }?.check() ?? () }
                _ = model.picture(at: nil)
            }, watchdog: settings.failover.isEmpty ? nil : max(.seconds(1), (plan ?? settings.failover.common).lease))
    }

    private func site(_ model: AgentConsole, _ access: ConsoleAccess, _ metrics: PrometheusRegistry) -> ServicePart.Site
    {
        let console = ConsoleSite(model, access: access)
        let doctor = DoctorSite(metrics: metrics)
        return { request in
            let (mirror, failover, healing) = model.parts.act { ($0.mirror, $0.failover, $0.healing) }
            switch request.path {
            case "/healthz":
                if let problem = model.problem ?? mirror?.problem() { return .text(.serviceUnavailable, problem) }
                return await failover?.respond(request) ?? .text(.ok, "ok")
            case "/metrics", "/findings":
                if let refusal = access.refusal(of: request) { return refusal }
                Self.measure(model, doctor, hasPeers: prepareGossip != nil)
                await failover?.measure()
                healing?.measure()
                return await doctor.respond(request)
            case AgentMessage.path:
                if let refusal = access.refusal(of: request) { return refusal }
                return await model.pass(request)
            case let path where HealingService.Route(rawValue: path) != nil:
                if let refusal = access.refusal(of: request) { return refusal }
                guard settings.heal.mode != .off else {
                    return .text(.notFound, "this agent does not heal: give it 'heal: on', or --heal")
                }
                return await healing?.respond(request) ?? .text(.serviceUnavailable, model.absence)
            case let path where path == "/failover" || path.hasPrefix("/tags/") || path.hasPrefix("/drained/"):
                if let refusal = access.refusal(of: request) { return refusal }
                return await failover?.respond(request)
                    ?? .text(.notFound, "this agent moves no tags; 'opensips-bin agent check' says why")
            case let path where ProgramRoute.serves(path):
                if let refusal = access.refusal(of: request) { return refusal }
                return await model.clientAPI?.respond(request)
                    ?? ClientAPI.response(to: ClusterError(.unavailable, model.absence))
            case let path where GossipSite.serves(path):
                if let refusal = access.refusal(of: request) { return refusal }
                guard let gossip = model.parts.act({ $0.gossip }) else {
                    return .text(
                        .serviceUnavailable, "this agent talks to no other; 'opensips-bin agent check' says why")
                }
                return await GossipSite(beside: gossip).respond(request)
            default: return await console.respond(request)
            }
        }
    }

    private static func measure(_ model: AgentConsole, _ site: DoctorSite, hasPeers: Bool) {
        let picture = model.picture(at: nil)
        site.update(
            picture.findings, picture.verdict, runningNodes: picture.nodes.count(where: \.isRunning), at: picture.time)
        Gauge(label: "bin_agent_not_checked").record(picture.blindSpots.count)
        Gauge(label: "bin_agent_behind").record(model.isBehind ? 1 : 0)
        guard hasPeers else { return }
        Gauge(label: "bin_agent_hosts_unknown").record(
            model.view?["others"]?.array?.count { $0["known"] != .bool(true) } ?? 0)
    }

    /// Returns the server of this machine. Throws an error unless it answers, and belongs to a cluster.
    func server(among interfaces: [ServerGroup.Interface], timeout: Duration? = nil) async throws -> ServerGroup {
        var group = try await ServerGroup(interfaces, timeout: timeout)
        if interfaces.count > 1 {
            guard let own = await LocalTraffic(of: group)?.server else {
                try group.requireAll()
                throw ServerFailure("\(TrafficObstacle.elsewhere)")
            }
            group = try await ServerGroup([(own.id, own.client)], timeout: timeout)
        }
        _ = try group.clusters(only: tagCluster)
        try group.requireIDs()
        group.dialogFlags = settings.dialogFlags
        return group
    }

    private func findServer(
        among interfaces: [ServerGroup.Interface], for model: AgentConsole, _ output: any EventOutput
    )
        async throws -> ServerGroup
    {
        var last: String?
        while true {
            do { return try await server(among: interfaces) } catch  where !Task.isCancelled {
                if last != "\(error)" { output.complain("waiting for the server: \(error)") }
                last = "\(error)"
                model.state.act { $0 = .waiting("\(error)") }
            }
            try await Task.wait(for: .seconds(2))
        }
    }

    /// Returns the services of an agent that has found its server, in the order in which they start.
    private func services(
        beside group: ServerGroup, _ model: AgentConsole, _ metrics: PrometheusRegistry, _ output: any EventOutput,
        _ report: @escaping @Sendable (DiagnosisReport) -> Void
    ) async throws -> [any Service] {
        let planMembers = plan?.nodes.compactMap(\.server?.member) ?? []
        let healing =
            settings.heal.mode == .off
            ? nil
            : HealingService(
                settings.heal, folder: stateFolder, isFederated: settings.sipAddress?.isEmpty == false,
                idleGuests: Set(planMembers + settings.heal.readers))
        let logs = LogFeed(
            LoopbackMembers(settings.rowChoice, tap: healing, prepare: prepareMember), ignoring: settings.node,
            readers: Set(settings.heal.readers))
        let source =
            store == nil
            ? ServerSource(group, cluster: nil, logs: logs) : try await ServerSource(following: group, logs: logs)
        let node = group.servers.first?.id ?? 0
        let past = ConsolePast(
            at: source.endpoint, release: nil, memory: Self.historyBytes, file: nil, events: model.events)
        let doctor = ClusterDoctor(
            of: tagCluster ?? source.clusters.first ?? 1, in: source, release: nil, readsData: false)
        let replica = ServerReplica(
            of: node, in: source, past, matchingMode: settings.heal.matchingMode, hasMirror: store != nil)
        let live = LiveConsole(of: doctor, replica, past, isUnattended: true)
        let own = LocalServer(node, site: settings.sipAddress ?? "", live, replica, logs, healing: healing)
        let snapshots = SnapshotTaker(of: source, own, report: report)
        source.add(own)
        for guest in [settings.node].compactMap(\.self) + planMembers + settings.heal.readers { own.ignoreGuest(guest) }
        let others = PeerAgents(beside: own, absence: prepareGossip == nil ? .noKey : .ownAddressUnknown)
        logs.connect(others.pass)
        output.complain("beside node \(own.node) of cluster \(live.doctor.id)")
        if !settings.failover.isEmpty {
            doctor.note(movedTags: Set((plan ?? settings.failover.common).tags.map { "\($0.name)" }))
        }
        var services: [any Service] = live.jobs(
            completing: AgentDiagnosis(own, others, parts: model.parts).complete, report: report)
        if let store {
            var mirror = MirrorService(of: replica.follower)
            mirror.reportsProgress = false
            mirror.remedyForLoss =
                "stop the agent, and run 'opensips-bin mirror' once with --from, a free --id, and --restore or --replace"
            services += try await mirror.part(of: source, to: store, names: ScriptNames(settings), output, metrics)
                .services
            model.parts.act { [mirror] in $0.mirror = mirror }
        }
        services = others.thread.hosting(services)
        if let healing {
            source.add(healing.watch(own))
            services.append(Job { try await healing.run(beside: own, others, snapshots, output) })
            model.parts.act { $0.healing = healing }
            if settings.heal.mode == .on { live.doctor.noteHealing() }
        }
        let programs = AgentHost(own, others, source, settings) { model.parts.act { $0.gossip } }.clientAPI()
        own.clientAPI.act { $0 = programs }
        services += [Job { await programs.run() }, Job { try await snapshots.run() }]
        model.state.act { $0 = .running(own, others) }
        model.arrival.ring()
        return services + EventThread.start().hosting(ServicePart.source(source).services)
    }
}
