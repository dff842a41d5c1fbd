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
    /// Writes the settings for `agent fence` into that folder.
    package var saveRecord: @Sendable () throws -> Void = {}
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
    ///
    /// All that the agent opens is a ``Duty``. So this throws only for wrong settings, or if the same agent runs already.
    /// - Parameter report: receives findings that appear or end, and what cannot be observed.
    package func part(
        in runner: ServiceRunner, _ output: any EventOutput,
        report: @escaping @Sendable (DiagnosisReport) -> Void
    ) async throws -> ServicePart {
        let lock = try lock(for: runner.address)
        let operations = try Operations(self, output)
        let model = AgentConsole(
            AgentSteps(
                hasKey: keys != nil, hasTags: !settings.failover.isEmpty, hasMirror: store != nil,
                row: settings.rowChoice), operations)
        if let seat = try await statedSeat() { model.take(seat) }
        var services = operations.services(of: model, output)
        if let runtimeFolder { services.append(try await control(in: runtimeFolder, model, output).tried()) }
        services.append(
            Duty<ServerGroup?>(.server, in: operations.failing) {
                try await findServer(for: model)
            } use: { group in
                guard let group else { return try await Job.once {}.run() }
                try await ServiceRunner.run(
                    self.services(beside: group, model, runner.metrics, output, report), logger: runner.logger)
            })
        // The meeting stops first. It hands the tags over while the member still works.
        if keys != nil { services.append(meeting(model, runner.metrics, output)) }
        return ServicePart(
            services: services, site: AgentSite(model, runner.metrics).respond, connections: 512,
            reloads: [{ _ = await reload(nil, model, output) }],
            check: {
                // With tags, the watchdog is short, and only the leases count.
                guard settings.failover.isEmpty else { return await model.parts.act { $0.failover }?.check() ?? () }
                _ = model.picture(at: nil)
            }, watchdog: settings.failover.isEmpty ? nil : max(.seconds(1), (plan ?? settings.failover.common).lease),
            failing: operations.failing,
            end: { withExtendedLifetime(lock) { operations.files.release() } })
    }

    /// Keeps a second agent with the same settings from starting. It would wait for the ports of the first one, and take
    /// some of them at its next restart.
    private func lock(for http: HostAndPort?) throws -> ProcessLock? {
        guard let http, http.port != 0 else { return nil }
        do throws(SystemError) {
            if let lock = try ProcessLock(name: "agent \(http)") { return lock }
        } catch {
            return nil
        }
        throw ServiceFailure(
            description: "another agent runs at \(http); stop that one, or name another address with --http")
    }

    private func control(in folder: String, _ model: AgentConsole, _ output: any EventOutput) -> Duty<ControlSocket> {
        Duty(.runtimeFolder, in: model.operations.failing) {
            guard await !ControlSocket.isListening(in: folder) else {
                throw ServiceFailure(description: "another agent uses the folder \(folder)")
            }
            try await BlockingWork.run { _ in try saveRecord() }
            return try await ControlSocket(in: folder) { order in
                switch order {
                case .reload(let credentials): await reload(credentials, model, output)
                case .unlink: await model.unlink()
                }
            }
        } use: {
            try await $0.run()
        }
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

    /// Returns nil for a witness. Its address, or that of a node in a plan, may reach this host only after the start.
    private func findServer(for model: AgentConsole) async throws -> ServerGroup? {
        if model.seat.act({ $0 }) == nil, let seat = try await statedSeat() { model.take(seat) }
        let seat = model.seat.act { $0 }
        guard seat?.isWitness != true else { return nil }
        do { return try await server(among: interfaces(at: seat)) } catch  where !Task.isCancelled {
            let mayBeWitness =
                seat == nil && interfaces.isEmpty
                && (plan ?? settings.failover.common).nodes.contains { $0.server == nil }
            let reason = "\(error)" + (mayBeWitness ? "; nor has this host the address of a witness" : "")
            model.state.act { $0 = .waiting(reason) }
            throw ServiceFailure(description: reason)
        }
    }

    /// Returns the service that keeps a store equal to the replica.
    private func mirror(
        of replica: ServerReplica, in source: ServerSource, to store: StoreLocation, _ model: AgentConsole,
        _ metrics: PrometheusRegistry, _ output: any EventOutput
    ) -> some Service {
        var draft = MirrorService(of: replica.follower)
        draft.reportsProgress = false
        draft.remedyForLoss =
            "stop the agent, and run 'opensips-bin mirror' once with --from, a free --id, and --restore or --replace"
        let closed = draft
        model.parts.act { $0.mirror = closed }
        return Duty<(MirrorService, [any Service])>(.mirror, in: model.operations.failing) {
            Gauge(label: "bin_copy_current").record(0)
            // Opening blocks, for seconds if Redis does not answer.
            return try await withBlockingThread { () async throws -> (MirrorService, [any Service]) in
                var mirror = closed
                var services = try await mirror.part(
                    of: source, to: store, names: ScriptNames(settings), output, metrics
                ).services
                try await source.requireChanges()
                if case .sqlite(let path) = store {
                    services.append(Job { [identity = FileIdentity(path)] in try await identity.watch() })
                }
                return (mirror, services)
            }
        } use: { mirror, services in
            model.parts.act { $0.mirror = mirror }
            defer { model.parts.act { $0.mirror = closed } }
            try await ServiceRunner.run(services, logger: gossipLogger)
        }
    }

    /// Returns the services of an agent that has found its server, in the order in which they start.
    private func services(
        beside group: ServerGroup, _ model: AgentConsole, _ metrics: PrometheusRegistry, _ output: any EventOutput,
        _ report: @escaping @Sendable (DiagnosisReport) -> Void
    ) async -> [any Service] {
        let planMembers = plan?.nodes.compactMap(\.server?.member) ?? []
        let healing =
            settings.heal.mode == .off
            ? nil
            : Healers(
                model.operations, settings,
                clusters: group.servers.first?.clusters.count ?? 1,
                idleGuests: Set(planMembers + settings.heal.readers))
        let logs = LogFeed(
            LoopbackMembers(settings.rowChoice, tap: healing, prepare: prepareMember), ignoring: settings.node,
            readers: Set(settings.heal.readers))
        let source = ServerSource(group, cluster: nil, logs: logs)
        if store != nil { await source.findTraffic() }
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
        source.add(CaptureWatch(model.operations.failing))
        for guest in [settings.node].compactMap(\.self) + planMembers + settings.heal.readers { own.ignoreGuest(guest) }
        let others = PeerAgents(beside: own, absence: keys == nil ? .noKey : .ownAddressUnknown)
        logs.connect(others.pass)
        output.complain("beside node \(own.node) of cluster \(live.doctor.id)")
        if !settings.failover.isEmpty {
            doctor.note(movedTags: movedTags)
        }
        var services: [any Service] = live.jobs(
            completing: AgentDiagnosis(own, others, parts: model.parts, model.operations).complete, report: report)
        if let store { services.append(mirror(of: replica, in: source, to: store, model, metrics, output)) }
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
