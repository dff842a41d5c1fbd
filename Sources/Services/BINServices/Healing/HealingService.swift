import AgentProtocol
import BINCapture
import BINFormats
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINProvisioning
import BINReplica
import BINReports
import BINSources
import BINStore
import BINTransport
import BINWeb
import BINWire
import ClusterProtocol
import ManagementProtocol
import NIOPosix
import Scheduling

/// Runs the ``Healer`` of an agent: gives it the server's packets, syncs and links, and sends its repairs.
final class HealingService: Sendable {
    /// The server as far as a healer depends on it.
    struct Place: Equatable, Sendable {
        let cluster: Int32
        let node: Int32
        let row: Int32
        let release: Release
        let kinds: [ClusterRecord.Kind]
    }

    struct State: Sendable {
        var place: Place?
        /// The start of the server. It is asked anew after each gap, which also changes the number.
        var serverStart: (text: String?, gaps: Int) = (nil, 0)
        var knowsAllPeers = false
        /// Why nothing is repaired, as a phrase after "because".
        var obstacle: String? = "the agent has just started"
        /// Why the own server may stay wrong although repairs go ahead, and why another one may, in the same form.
        var doubt: String?
        var stopOfPeer: String?
        var isStopped = false
        /// The capabilities for which the server waits for a donor.
        var awaited: Set<String> = []
        var size = (entries: 0, waiting: 0, left: 0)
        /// Why the log is only in memory, as a sentence.
        var fileFailure: String?
        /// The latest time at which a lasting difference caused a sync.
        var differedAt: TimePoint?

        /// Why the healing of the own server is not shown to work.
        var problem: String? { obstacle ?? doubt }
    }

    let settings: HealSettings
    let folder: String?
    let thread = HealerThread()
    let state = SharedValue(State())
    let journal: SharedValue<RepairJournal>
    let sharers = SharedValue<PingSharers?>(nil)
    let operatorRepair = SharedValue<OperatorRepair?>(nil)
    private let isFederated: Bool
    /// The members of this toolkit that change no records.
    let idleGuests: Set<Int32>

    /// The thread that decodes syncs and writes the file.
    static let worker = NIOThreadPool.oneThread()

    init(_ settings: HealSettings, folder: String?, isFederated: Bool, idleGuests: Set<Int32>) {
        (self.settings, self.folder, self.isFederated, self.idleGuests) = (settings, folder, isFederated, idleGuests)
        journal = SharedValue(RepairJournal(writes: settings.mode == .on))
    }

    var tap: LoopbackMembers.Tap {
        LoopbackMembers.Tap { [self] packet, cluster in
            guard state.act({ $0.place?.cluster }) == cluster else { return }
            if packet == nil { state.act { $0.serverStart = (nil, $0.serverStart.gaps &+ 1) } }
            if let packet { sharers.act { $0?.note(packet, at: thread.clock.now) } }
            thread.receive(packet.map { .packet($0) } ?? .gap)
        } comesUpAlone: { [self] cluster in
            settings.mode == .on && state.act { $0.knowsAllPeers && $0.place?.cluster == cluster }
        }
    }

    /// Answers the agent of a peer.
    func page(for request: LedgerRequest) async throws -> AgentMessage.Content {
        let page = try await thread.act { $0.page(for: request, at: $1) }
        return page.map { .ledger($0) } ?? .refusal(state.act { $0.obstacle } ?? "its agent has just started")
    }

    /// Notes whether the digests show a difference. Servers can lose a change on a link that shows no sign of it.
    func note(differs: Bool) async throws {
        let isDue = state.act { state in
            // A difference that no log explains lasts, and must not cause one sync after the other.
            guard differs, state.differedAt.map({ .now - $0 > .seconds(300) }) != false else {
                if !differs { state.differedAt = nil }
                return false
            }
            state.differedAt = .now
            return true
        }
        if isDue { try await thread.act { healer, _ in healer.noteDifference() } }
    }

    /// Heals until the task is cancelled. Begins anew if the server changes its release or its cluster.
    func run(beside own: OwnHost, _ others: OtherHosts, _ output: any EventOutput) async throws {
        while true {
            do {
                let place = try place(of: own)
                let routing = Routing(cluster: place.cluster, source: place.row, destination: place.node)
                guard let packets = RecordPackets(place.release, routing: routing) else {
                    throw ServerFailure(
                        "only the releases 3.4 to 4.0 can be healed, and the server runs \(place.release)")
                }
                sharers.act { $0 = PingSharers(packets) }
                operatorRepair.act { $0 = OperatorRepair(at: place, own, others, thread) }
                defer { operatorRepair.act { $0 = nil } }
                let file = try await start(at: place, packets, output)
                var tasks: [@Sendable () async throws -> Void] = [
                    { try await self.tick(place, own) }, { try await self.readLogs(place, own, others) },
                    { try await self.readServer(place, packets, own) }, { try await self.write(place, packets, own) },
                    { try await self.tell(output, own) }, { try await self.watchTraits(own) },
                    { try await self.askForStart(place, own) }, { try await self.watchSyncs(place, own) },
                    { try await self.beat() }, { try await self.freeLinks(place, packets, own, others) },
                    { try await self.correctCapabilities(place, packets, own, others) },
                ]
                if let file { tasks.append { try await self.save(to: file, place.release, own, output) } }
                try await race(tasks)
            } catch let failure as ServerFailure {
                state.act { ($0.place, $0.obstacle) = (nil, failure.description) }
                try await thread.replace { _ in nil }
                try await Task.wait(for: .milliseconds(200))
            }
        }
    }

    func place(of own: OwnHost) throws(ServerFailure) -> Place {
        guard !isFederated else { throw ServerFailure("the sites of a federation cannot be healed") }
        guard let server = own.server, let release = server.release else {
            throw ServerFailure("the server has not named its release")
        }
        let kinds = [ClusterRecord.Kind.contact, .dialog].filter { server.cluster(sharing: $0) != nil }
        let clusters = Set(kinds.compactMap(server.cluster(sharing:)))
        let cluster = clusters.first ?? own.console.doctor.id
        guard clusters.count < 2 else {
            throw ServerFailure("the server shares contacts and dialogs in different clusters")
        }
        guard let row = own.logs.members.rows[cluster] else {
            throw ServerFailure("the agent uses no row of its server")
        }
        return Place(cluster: cluster, node: own.node, row: row.node, release: release, kinds: kinds)
    }

    // MARK: Logs

    private func readLogs(_ place: Place, _ own: OwnHost, _ others: OtherHosts) async throws {
        let asked = SharedValue<Set<Int32>>([])
        try await withThrowingDiscardingTaskGroup { tasks in
            while true {
                let (nodes, isUrgent) =
                    try await thread.act { healer, _ in (healer.sources, healer.expectsLatePackets) } ?? ([], false)
                for node in nodes where asked.act({ $0.insert(node).inserted }) {
                    tasks.addTask {
                        defer { asked.act { _ = $0.remove(node) } }
                        while try await self.readPage(of: node, place, own, others) {}
                    }
                }
                try await Task.wait(for: .milliseconds(isUrgent ? 50 : 200))
            }
        }
    }

    /// Returns whether further entries or counts may wait.
    private func readPage(of node: Int32, _ place: Place, _ own: OwnHost, _ others: OtherHosts) async throws -> Bool {
        guard let (request, askedAt) = try await thread.act({ ($0.request(to: node), $1) }) else { return false }
        let answer = await others.ask(.askLedger(request), of: node, within: .seconds(2))
        guard case .ledger(let page) = answer else {
            let reason = if case .refusal(let reason) = answer { reason } else { "\(AgentFault.malformed)" }
            try await thread.act { healer, _ in healer.noteFailure(reason, of: node) }
            return false
        }
        guard
            let (passed, next) = try await thread.act({
                ($0.take(page, of: node, askedAt: askedAt, at: $1), $0.request(to: node))
            })
        else { return false }
        for packet in passed {
            await own.logs.members.member(in: place.cluster)?.node.pass(packet, to: place.node)
        }
        return page.hasMore && (next.run, next.next) != (request.run, request.next) || !page.counts.isEmpty
    }

    // MARK: Repairs

    private func write(_ place: Place, _ format: RecordPackets, _ own: OwnHost) async throws {
        var (notices, isBulk) = (RepairNotices(format), false)
        while true {
            // A member that the server cannot reach reads the records again anyway.
            let readers = settings.readers.filter {
                own.server?.clusters[place.cluster]?.peers[$0]?.isReachable == true
            }
            for notice in notices.take(for: readers, at: thread.clock.now) {
                await own.logs.members.member(in: place.cluster)?.node.pass(notice, to: place.node)
            }
            if isBulk, await !isSynced(place, own) {
                // The pause limits the packets that the server gets until the healer knows the state of its sync (CL-92).
                try await Task.wait(for: .milliseconds(25))
                try await noteSyncs(place, own)
            }
            let (repairs, isUrgent) =
                try await thread.act {
                    ($0.repairs(limit: Repair.batch, at: $1), $0.awaitsDialogs || $0.expectsLatePackets)
                }
                ?? ([], false)
            isBulk = repairs.count >= Repair.batch
            guard !repairs.isEmpty else {
                try await Task.wait(for: .milliseconds(isUrgent ? 20 : 100))
                continue
            }
            journal.act { $0.note(repairs, on: place.node, at: .now) }
            guard settings.mode == .on, let member = own.logs.members.member(in: place.cluster)?.node else { continue }
            var packets = repairs.flatMap(\.packets)[...]
            do {
                try await member.sendPaced(&packets, to: place.node)
                try await member.confirmAll(of: place.node)
            } catch {
                await member.abandonTransfer(to: place.node)
                try await thread.act { healer, _ in healer.noteDifference() }
            }
            // Noting a repair costs the server a sync. Protected calls need none, because the copy has them.
            if repairs.contains(where: { $0.reason != .protected }) { own.logs.noteRepairs() }
            notices.note(repairs, at: thread.clock.now)
        }
    }

    /// Returns whether the server had no sync of its own running when it confirmed the latest repairs.
    private func isSynced(_ place: Place, _ own: OwnHost) async -> Bool {
        let nodes = await own.logs.members.member(in: place.cluster)?.node.snapshot.nodes
        let synced = nodes?.first { $0.node == place.node }?.capabilities.filter(\.isSynced).map { "\($0.name)" } ?? []
        return settings.mode == .on && place.kinds.allSatisfy { synced.contains($0.capability) }
    }

    private func tell(_ output: any EventOutput, _ own: OwnHost) async throws {
        var wasStopped = false
        while true {
            try await Task.wait(for: .seconds(5))
            operatorRepair.act { $0 }?.expire()
            let (isStopped, doubt) = state.act { ($0.isStopped, $0.doubt ?? "") }
            if exchange(&wasStopped, with: isStopped) != isStopped {
                output.complain(isStopped ? "the agent holds removals back, because \(doubt)" : "the repairs go on")
            }
            guard let report = journal.act({ $0.summary() }) else { continue }
            output.show(report)
            own.console.events.append(report.name, report.values + [("text", .string(report.sentence))], at: .now)
        }
    }
}
