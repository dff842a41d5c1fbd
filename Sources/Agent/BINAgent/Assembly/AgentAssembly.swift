import AgentProtocol
import BINAnalysis
import BINManagement
import BINMember
import BINProvisioning
import BINQuestions
package import BINServices
import BINSources
import BINTransport
import BINWire
import LibC
import OpenSIPSBIN
import Scheduling
import ServiceLifecycle

/// Creates all parts of an agent, and connects them. Services start in the order of their lists, and stop in reverse.
///
/// All that the agent opens is a `Duty`, which begins again after a failure.
package struct AgentAssembly: Sendable {
    private let context: DutyContext
    private let report: @Sendable (DiagnosisReport) -> Void

    /// The memory for the past of the cluster, in bytes.
    private static let historyBytes = 32 << 20

    private var service: AgentService { context.service }
    private var settings: Provisioning { service.settings }
    private var agent: Agent { context.agent }

    /// Returns the part of an agent. It serves its page at once, also while it waits for its server.
    ///
    /// Throws only for wrong settings, or if the same agent runs already.
    /// - Parameter report: receives findings that appear or end, and what cannot be observed.
    package static func part(
        _ service: AgentService, in runner: ServiceRunner, _ output: any EventOutput,
        report: @escaping @Sendable (DiagnosisReport) -> Void
    ) async throws -> ServicePart {
        let lock = try lock(for: runner.address)
        let steps = AgentSteps(
            hasKey: service.keys != nil, hasTags: !service.settings.failover.isEmpty, hasMirror: service.store != nil,
            row: service.settings.rowChoice)
        let agent = Agent(steps, try Operations(service, output))
        if let seat = try await service.statedSeat() { agent.take(seat) }
        let context = DutyContext(service: service, agent: agent, metrics: runner.metrics, output: output)
        return try await Self(context: context, report: report).part(in: runner, holding: lock)
    }

    /// Keeps a second agent with the same settings from starting. It would wait for the ports of the first one, and take
    /// some of them at its next restart.
    private static func lock(for http: HostAndPort?) throws -> ProcessLock? {
        guard let http, http.port != 0 else { return nil }
        do throws(SystemError) {
            if let lock = try ProcessLock(name: "agent \(http)") { return lock }
        } catch {
            return nil
        }
        throw ServiceFailure(
            description: "another agent runs at \(http); stop that one, or name another address with --http")
    }

    // MARK: With or without a server

    private func part(in runner: ServiceRunner, holding lock: ProcessLock?) async throws -> ServicePart {
        let site = AgentSite(context)
        var services = agent.operations.services(of: agent, context.output)
        if let folder = service.runtimeFolder {
            services.append(try await site.control.duty(in: folder, site.respond).tried())
        }
        services.append(ServerDuty(context).duty(logger: runner.logger) { await self.services(beside: $0) })
        // The gossip stops first. It hands the tags over while the loopback node still works.
        if service.keys != nil { services.append(GossipDuty(context).duty(running: services(at:over:))) }
        let movesTags = !settings.failover.isEmpty
        var part = ServicePart(
            services: services, site: site.respond, connections: 512,
            reloads: [{ _ = await site.control.reload(with: nil) }],
            check: {
                // With tags, the watchdog is short, and only the leases count. It outlasts one lease, because a restart
                // costs more than a stall that the other agents bridge (FO-20).
                if movesTags { await agent.failoverSite?.check() } else { _ = AgentConsole(agent).picture(at: nil) }
            }, watchdog: movesTags ? max(.seconds(1), (service.plan ?? settings.failover.common).lease * 2) : nil,
            failing: context.failing,
            end: { withExtendedLifetime(lock) { agent.operations.files.release() } })
        part.access = { [agent] in agent.access }
        return part
    }

    // MARK: Once the server has answered

    private func services(beside group: ServerGroup) async -> [any Service] {
        let planMembers = service.plan?.nodes.compactMap(\.server?.member) ?? []
        let healing =
            settings.heal.mode == .off
            ? nil
            : Healers(
                agent.operations, settings, clusters: group.servers.first?.clusters.count ?? 1,
                idleGuests: Set(planMembers + settings.heal.readers))

        // The source tells of each change of the server, from the capture or from the loopback node.
        let isUnlinked: LoopbackMembers.StopHook = { [service] process in
            service.settings.agent.stopUnlinks || process.map(service.hasStopHook) == true
        }
        let members = LoopbackMembers(
            settings.rowChoice, tap: healing, isUnlinked: isUnlinked, prepare: service.prepareMember)
        let logs = LogFeed(members, ignoring: settings.node, readers: Set(settings.heal.readers))
        let rows = RowComparer(logs)
        let source = ServerSource(group, cluster: nil, supplement: logs, completing: rows.complete)
        source.add(members)
        source.add(rows)
        if service.store != nil { await source.findTraffic() }

        // Its observers: the past, the doctor, and the agent's only copy of the records.
        let node = group.servers.first?.id ?? 0
        let packets = PacketFile(files: agent.operations.files)
        let past = ConsolePast(
            at: source.endpoint, release: nil, memory: Self.historyBytes, file: nil, events: agent.events,
            earlier: packets.read)
        let doctor = ClusterDoctor(
            of: service.tagCluster ?? source.clusters.first ?? 1, in: source, release: nil, readsData: false)
        let replica = ServerReplica(
            of: node, in: source, past, matchingMode: settings.heal.matchingMode, hasMirror: service.store != nil)
        let live = LiveConsole(of: doctor, replica, past, isUnattended: true)
        let own = LocalServer(
            node, site: settings.sipAddress ?? "", live, replica, logs, rows, healing: healing,
            agent.operations.chronicle)
        agent.operations.planner.note(node: node)
        let snapshots = SnapshotTaker(of: source, own, report: report)
        source.add(own)
        source.add(CaptureWatch(context.failing))
        for guest in [settings.node].compactMap(\.self) + planMembers + settings.heal.readers { own.ignoreGuest(guest) }

        let others = PeerAgents(beside: own, absence: service.keys == nil ? .noKey : .ownAddressUnknown)
        logs.connect(others.pass)
        context.output.complain("beside node \(node) of cluster \(doctor.id)")
        if !settings.failover.isEmpty { doctor.note(movedTags: service.movedTags) }

        // The duties that read them: diagnosis, mirror, healing, programs and comparison.
        var services: [any Service] = live.jobs(
            completing: AgentDiagnosis(own, others, of: agent).complete, report: report)
        if let store = service.store { services.append(MirrorDuty(context).duty(beside: own, source, to: store)) }
        services = others.thread.hosting(services)
        for healer in healing?.all ?? [] {
            source.add(healer.watch(own))
            services.append(Job { try await healer.run(beside: own, others, snapshots, context.output) })
        }
        let programs = AgentHost(own, others, source, settings) { agent.gossipNode }
            .clientAPI { agent.operations.settings.current.settings.programs.publishes }
        own.clientAPI.act { $0 = programs }
        let judge = JoinJudge(own: own, others: others, acceptsUnknown: settings.allowsDialogSync)
        services += [
            Job { try await members.keepJudging(by: judge) }, Job { await programs.run() },
            Job { try await snapshots.run() }, Job { await packets.keep(past) },
            Job {
                await rows.run(reading: own.syncRequests) { Set(own.doctors.flatMap(\.cluster.disputedCapabilities)) }
            },
        ]
        agent.state.act { $0 = .running(own, others) }
        agent.arrival.ring()
        return services + EventThread.start().hosting(ServicePart.source(source).services)
    }

    // MARK: While the gossip has its ports

    /// Failover is among these services. Without the ports, it could undo the work of another agent.
    @Sendable private func services(at seat: Seat, over link: AgentLink) async throws -> [any Service] {
        var services: [any Service] = [
            Job { try await agent.operations.planner.share(over: link.gossip, movesTags: seat.plan != nil) }
        ]
        if !seat.isWitness {
            services.append(
                Stages(wait: agent.hosts) { hosts in
                    let reports = hosts.others.jobs(over: link, port: seat.url.port)
                    try await ServiceRunner.run(reports, logger: service.gossipLogger)
                })
            if let state = settings.state ?? service.plan?.state {
                services.append(ScriptStateDuty(context).duty(state, over: link.gossip, at: seat))
            }
        }
        return try await services + FailoverDuty(context).services(at: seat, over: link.gossip)
    }
}
