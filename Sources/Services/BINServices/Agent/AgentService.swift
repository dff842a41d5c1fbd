import AgentProtocol
import BINAnalysis
import BINCapture
import BINFormats
package import BINGossip
package import BINManagement
package import BINMember
import BINNode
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
    /// The keys of the gossip; nil if the agent stays alone.
    package var keys: GossipKeys?
    package var token: String?
    /// The path of the configuration file.
    package var configurationFile: String?
    /// The contents of the files that systemd passes on, by name.
    package var credentials: [String: [UInt8]] = [:]
    /// The folder for the ``ControlSocket``; nil for none.
    package var runtimeFolder: String?
    package var version = ""
    /// Gives a member of the servers' cluster its certificates and its logger.
    package var prepareMember: @Sendable (inout ClusterNode.Configuration) throws -> Void = { _ in }
    /// Returns the settings that the files have now, with other ``credentials``.
    package var reread: @Sendable ([String: [UInt8]]) async throws -> AgentService = { _ in
        throw ServiceFailure(description: "the agent has no files")
    }
    package var gossipLogger = Logger(label: "bin.gossip")
    package var logger = Logger(label: "bin.failover")

    /// The memory for the past of the cluster, in bytes.
    private static let historyBytes = 32 << 20

    package init(_ settings: Provisioning) { self.settings = settings }

    package var access: ConsoleAccess { ConsoleAccess(token: token, opensReads: settings.agent.opensReads) }

    /// Returns the part of the agent. It serves its page at once, also while it waits for its server.
    /// - Parameter report: receives findings that appear or end, and what cannot be observed.
    package func part(
        in runner: ServiceRunner, _ output: any EventOutput,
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
                hasKey: keys != nil, hasTags: !settings.failover.isEmpty, hasMirror: store != nil,
                row: settings.rowChoice), Operations(self))
        var services = model.operations.services(of: model, output)
        if let runtimeFolder {
            do {
                services.append(try await ControlSocket(in: runtimeFolder) { await reload($0, model, output) })
            } catch {
                output.complain(
                    "warning: only SIGHUP reloads this agent, because of \(runtimeFolder): \(SocketFailure(error))")
            }
        }
        if let seat { model.operations.planner.note(node: seat.node) }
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
        if keys != nil { services.append(meeting(at: seat, model, runner.metrics, output)) }
        return ServicePart(
            services: services, site: AgentSite(model, runner.metrics).respond, connections: 512,
            reloads: [{ _ = await reload(nil, model, output) }],
            check: {
                // With tags, the watchdog is short, and only the leases count.
                guard settings.failover.isEmpty else { return await model.parts.act { $0.failover }?.check() ?? () }
                _ = model.picture(at: nil)
            }, watchdog: settings.failover.isEmpty ? nil : max(.seconds(1), (plan ?? settings.failover.common).lease))
    }

    /// Reloads the agent, and logs the result.
    private func reload(_ credentials: [String: [UInt8]]?, _ model: AgentConsole, _ output: any EventOutput) async
        -> Result<String, ServiceFailure>
    {
        do {
            let sentence = try await model.operations.settings.reload(credentials, model.parts.act { $0.gossip })
            let isOld = credentials == nil && !self.credentials.isEmpty
            output.complain(sentence + (isOld ? "; only 'systemctl reload' passes on new keys and a new token" : ""))
            return .success(sentence)
        } catch {
            output.complain("error: \(error)")
            return .failure(error)
        }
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
            : Healers(
                model.operations.settings.heal, settings, folder: stateFolder,
                clusters: group.servers.first?.clusters.count ?? 1,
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
        let own = LocalServer(
            node, site: settings.sipAddress ?? "", live, replica, logs, healing: healing,
            model.operations.chronicle)
        model.operations.planner.note(node: node)
        let snapshots = SnapshotTaker(of: source, own, report: report)
        source.add(own)
        for guest in [settings.node].compactMap(\.self) + planMembers + settings.heal.readers { own.ignoreGuest(guest) }
        let others = PeerAgents(beside: own, absence: keys == nil ? .noKey : .ownAddressUnknown)
        logs.connect(others.pass)
        output.complain("beside node \(own.node) of cluster \(live.doctor.id)")
        if !settings.failover.isEmpty {
            doctor.note(movedTags: movedTags)
        }
        var services: [any Service] = live.jobs(
            completing: AgentDiagnosis(own, others, parts: model.parts, model.operations).complete, report: report)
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
        for healer in healing?.all ?? [] {
            source.add(healer.watch(own))
            services.append(Job { try await healer.run(beside: own, others, snapshots, output) })
        }
        model.parts.act { $0.healing = healing }
        let programs = AgentHost(own, others, source, settings) { model.parts.act { $0.gossip } }
            .clientAPI { model.operations.settings.current.settings.programs.publishes }
        own.clientAPI.act { $0 = programs }
        services += [Job { await programs.run() }, Job { try await snapshots.run() }]
        model.state.act { $0 = .running(own, others) }
        model.arrival.ring()
        return services + EventThread.start().hosting(ServicePart.source(source).services)
    }
}
