import AgentProtocol
import BINCapture
import BINFormats
import BINHealing
import BINMember
import BINProvisioning
import BINServices
import BINSources
import BINTransport
import BINWire
import Scheduling

/// The life of one healer: from the time at which its server has a place, until that changes.
struct HealingRun: Sendable {
    let service: HealingService
    let place: ServerState.Place
    let packets: RecordPackets
    let local: LocalServer
    let peers: PeerAgents
    let output: any EventOutput
    /// The nodes whose logs are needed, and whether they must answer at once.
    let sources = Published<Set<Int32>>([])
    let needsRecentPages = Published(true)
    /// The nodes that are asked more often, because a write waits for them.
    let awaitedSources = Published<Set<Int32>>([])
    /// The traits of the server, under the start of the process that was examined.
    let traits = Published<[String: ServerTraits]>([:])
    /// The latest failed request for the log of each peer.
    let failures = SharedValue<[Int32: PeerFailure]>([:])

    var thread: HealerThread { service.thread }
    var member: MemberSource? { local.logs.members.source(in: place.cluster) }
    var writer: ServerWriter? { member.map { ServerWriter(member: $0, server: place.node) } }

    /// The present settings of the healer.
    var settings: Healer.Settings {
        let wanted = service.settings
        var settings = Healer.Settings(node: place.node)
        settings.kinds = place.healed
        settings.unlogged = place.unlogged
        settings.flags = service.common.flags
        settings.writes = wanted.mode == .on
        settings.removalShare = Int(wanted.removalLimit)
        settings.restore = wanted.restore
        return settings
    }

    init(
        of service: HealingService, at place: ServerState.Place, _ local: LocalServer, _ peers: PeerAgents,
        _ output: any EventOutput
    )
        throws(HealingProblem)
    {
        let routing = Routing(cluster: place.cluster, source: place.row, destination: place.node)
        guard let packets = RecordPackets(place.release, routing: routing) else { throw .unsupported(place.release) }
        self.service = service
        self.place = place
        self.packets = packets
        self.local = local
        self.peers = peers
        self.output = output
    }

    /// Heals until the place of the server changes.
    func heal() async throws {
        let save = try await LedgerSaver.start(self)
        let watch = ServerWatch(run: self)
        var tasks: [@Sendable () async throws -> Void] = [
            { try await tick() }, { try await watch.askForStart() }, { try await watch.watchTraits() },
            { try await watch.watchSyncs() }, { await PageReader(run: self).readLogs() },
            { try await RepairSender(run: self).send() }, { try await LinkDuties(run: self).perform() },
            { try await watch.askForFlags() }, { try await tell() },
        ]
        if let save { tasks.append(save) }
        try await race(tasks)
    }

    /// Returns an alarm that rings after each tick of the healer.
    func alarmAfterTicks() -> Alarm {
        let alarm = Alarm()
        thread.ticks.add(alarm)
        return alarm
    }

    /// Passes the state of the server to the healer after each change, and at its deadlines. Returns when the place has changed.
    private func tick() async throws {
        service.server.subscribers.add(thread.alarm)
        service.serverStart.subscribers.add(thread.alarm)
        traits.subscribers.add(thread.alarm)
        service.common.settings.subscribers.add(thread.alarm)
        var linkedSince: TimePoint?
        while case let server = service.server.value, server.place == .success(place) {
            let start = server.isLinked ? service.serverStart.value.text : nil
            linkedSince = start == nil ? nil : linkedSince ?? .now
            // The server describes itself just after the first contact (GU-7).
            let mayBeFederated = linkedSince.map { .now - $0 > .seconds(3) } == true ? server.mayBeFederated : nil
            let pause = try await thread.act { healer, now in
                let settings = settings
                healer.adopt(settings)
                service.journal.act { $0.writes = settings.writes }
                healer.tick(links: server.links, serverStart: start, at: now)
                if let traits = start.flatMap({ traits.value[$0] }) { healer.note(traits) }
                if place.healed.contains(.cache) {
                    healer.note(server.hasSyncedCache ? .complete : .waiting, of: .cache)
                }
                if let tags = server.tags { healer.note(tags: Set(tags.filter(\.value).keys), among: Set(tags.keys)) }
                if let mayBeFederated { healer.note(mayBeFederated: mayBeFederated) }
                publish(healer, beside: server, isListening: start != nil)
                return server.links.values.contains(where: \.holdsPackets) ? .milliseconds(25) : healer.longestPause
            }
            thread.ticks.ring()
            try await thread.alarm.wait(until: .now + (pause ?? Polling.server))
        }
    }

    private func publish(_ healer: Healer, beside server: ServerState, isListening: Bool) {
        let status = healer.status
        let failures = failures.act { $0 }
        let cause = isListening ? nil : server.loopbackObstacle.map(HealingProblem.loopback)
        service.state.act { state in
            state.obstacle = cause ?? status.obstacle.map { server.syncProblem ?? .obstacle($0, failures: failures) }
            state.doubt = server.syncProblem ?? status.doubt.map(HealingProblem.doubt)
            state.isStopped = status.isStopped
            state.stopOfPeer = status.stopOfPeer
            state.size = status.size
            state.knowsAllPeers = healer.knowsAllPeers
        }
        sources.update { $0 = Set(healer.sources) }
        needsRecentPages.update { $0 = healer.needsRecentPages }
        awaitedSources.update { $0 = healer.awaitedSources }
        if !healer.snapshotRequests.isEmpty { service.common.snapshotNeeds.ring() }
    }

    /// Reports the repairs, at most every five seconds.
    private func tell() async throws {
        let ticks = alarmAfterTicks()
        var wasStopped = false
        var toldAt = TimePoint.now
        while true {
            try await ticks.wait()
            guard .now - toldAt >= .seconds(5) else { continue }
            toldAt = .now
            service.operatorRepair.act { $0 }?.expire()
            let (isStopped, doubt) = service.state.act { ($0.isStopped, $0.doubt?.description ?? "") }
            if exchange(&wasStopped, with: isStopped) != isStopped {
                output.complain(isStopped ? "the agent holds removals back, because \(doubt)" : "the repairs go on")
            }
            guard let report = service.journal.act({ $0.summary() }) else { continue }
            output.show(report)
            local.console.events.append(report.name, report.values + [("text", .string(report.sentence))], at: .now)
        }
    }
}
