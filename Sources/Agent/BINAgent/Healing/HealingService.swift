import AgentProtocol
import BINHealing
import BINMember
import BINProvisioning
import BINServices
import BINSources
import BINTransport
import NIOPosix
import Scheduling

/// Runs the ``Healer`` of one cluster.
///
/// Each task of a ``HealingRun`` sleeps until the ``ServerState`` changes, a packet or a page arrives, or the healer has a deadline.
final class HealingService: Sendable {
    typealias Kind = RecordVersion.Kind

    struct State: Sendable {
        var place: ServerState.Place?
        var knowsAllPeers = false
        /// Why nothing is repaired.
        var obstacle: HealingProblem? = .justStarted
        /// Why the own server may stay wrong although repairs go ahead.
        var doubt: HealingProblem?
        /// Why another server may, as a phrase after "because".
        var stopOfPeer: String?
        var isStopped = false
        /// The registrar of the latest server process that was examined.
        var registrar = ServerTraits.Registrar.unknown
        /// The capabilities for which the server waits for a donor.
        var awaited: Set<String> = []
        var size = (entries: 0, waiting: 0, left: 0)
        /// The latest time at which a lasting difference caused a sync.
        var differedAt: TimePoint?

        /// Why the healing of the own server is not shown to work.
        var problem: HealingProblem? { obstacle ?? doubt }

        /// Adds the state of a further cluster. A failure hides a lesser problem.
        mutating func merge(_ other: State) {
            guard other.obstacle != .unneeded else { return }
            if problem == nil || problem?.isFailure == false && other.problem?.isFailure == true {
                obstacle = other.obstacle
                doubt = other.doubt
            }
            stopOfPeer = stopOfPeer ?? other.stopOfPeer
            isStopped = isStopped || other.isStopped
            size = (size.entries + other.size.entries, size.waiting + other.size.waiting, size.left + other.size.left)
            differedAt = differedAt ?? other.differedAt
        }
    }

    /// The things that the healers of all clusters have in common.
    struct Common: Sendable {
        /// The settings, which a reload changes.
        let settings: Published<HealSettings>
        let files: AgentFiles
        let failing: FailingDuties
        /// The kinds to heal.
        let kinds: [Kind]
        /// The branch flags that the configuration names.
        let flags: [String]?
        /// The members of this toolkit that change no records.
        let idleGuests: Set<Int32>
        let journal: SharedValue<RepairJournal>
        /// Learn of each tick at which a healer needs a snapshot.
        let snapshotNeeds = Subscribers()
    }

    let common: Common
    /// The position of its cluster among those that have something to heal.
    let rank: Int
    let thread = HealerThread()
    let state = SharedValue(State())
    let server = Published(ServerState())
    /// The start of the server. It is asked anew after each gap.
    let serverStart = Published(ServerStart())
    let sharers = SharedValue<PingSharers?>(nil)
    let operatorRepair = SharedValue<OperatorRepair?>(nil)
    private let pages: PageServer

    /// The thread that decodes syncs and writes the file.
    static let worker = NIOThreadPool.oneThread()

    init(_ common: Common, rank: Int) {
        self.common = common
        self.rank = rank
        pages = PageServer(thread)
    }

    var settings: HealSettings { common.settings.value }
    var journal: SharedValue<RepairJournal> { common.journal }
    var place: ServerState.Place? { state.act { $0.place } }
    var isLinked: Bool { server.value.isLinked }

    /// Returns an observer of the source that keeps ``server`` up to date.
    func watch(_ local: LocalServer) -> some SourceObserver { Watch(service: self, local: local) }

    private struct Watch: SourceObserver {
        let service: HealingService
        let local: LocalServer

        var interests: Interests { .gaps }

        func note(_ event: SourceEvent) {
            guard case .tick = event else { return }
            let state = ServerState(
                of: local, rank: service.rank, wanted: service.common.kinds, idleGuests: service.common.idleGuests)
            service.server.update { $0 = state }
        }
    }

    /// Heals until the task is cancelled. Begins anew if the server changes its release or its cluster.
    func run(beside local: LocalServer, _ peers: PeerAgents, _ snapshots: SnapshotTaker, _ output: any EventOutput)
        async throws
    {
        async let _ = thread.beat()
        try await thread.runtime.run {
            while true {
                let place = server.value.place
                do {
                    let run = try HealingRun(of: self, at: place.get(), local, peers, output)
                    sharers.act { $0 = PingSharers(run.packets) }
                    operatorRepair.act { $0 = OperatorRepair(in: run, snapshots) }
                    defer { operatorRepair.act { $0 = nil } }
                    try await run.heal()
                } catch let problem as HealingProblem {
                    state.act { state in
                        state.place = nil
                        state.obstacle = problem
                    }
                    try await thread.replace { _ in nil }
                    try await server.wait { $0.place != place }
                }
            }
        }
    }

    /// Answers the agent of a peer.
    func page(for request: LedgerRequest) async throws -> AgentMessage.Content {
        try await pages.answer(request)
            ?? .refusal(state.act { $0.obstacle?.description } ?? "its agent has just started")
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

    // MARK: Snapshots

    /// Returns those of some kinds that the healer takes from a snapshot which begins now.
    func beginSnapshot(of kinds: [Kind]) async throws -> [Kind] {
        try await thread.act { $0.beginReading(of: kinds, at: $1) } ?? []
    }

    /// - Parameter packets: nil if a sync has failed.
    func endSnapshot(_ packets: SyncPackets?) async throws {
        guard let (format, ids) = try await thread.act({ healer, _ in (healer.packets, healer.ids) }) else { return }
        let records = try await Self.worker.offload { packets.flatMap { ServerRecords($0, format, ids) } }
        try await thread.act { $0.endReading(records, at: $1) }
        thread.wake()
    }
}

extension HealingService {
    func receive(_ packet: [UInt8], in cluster: Int32, isRoutine: Bool) {
        guard place?.cluster == cluster else { return }
        sharers.act { $0?.note(packet, at: thread.clock.now) }
        thread.receive(.packet(packet), isRoutine: isRoutine)
    }

    func noteGap(in cluster: Int32) {
        guard place?.cluster == cluster else { return }
        serverStart.update { $0 = ServerStart(gaps: $0.gaps &+ 1) }
        thread.receive(.gap, isRoutine: false)
    }

    func comesUpAlone(in cluster: Int32) -> Bool {
        settings.mode == .on && state.act { $0.knowsAllPeers && $0.place?.cluster == cluster }
    }
}
