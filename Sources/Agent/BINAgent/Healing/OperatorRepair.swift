import AgentProtocol
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINTransport
import ManagementProtocol
import NIOPosix
import Phrases
import Scheduling

/// Compares all servers with the server that an operator has named as right (HE-42).
final class OperatorRepair: Sendable {
    typealias Kind = RecordVersion.Kind

    enum RightServer {
        case node(Int32)
        /// Each record follows the server that serves it. The servers were equal at this Unix time, if it is known.
        case serving(equalAt: Int64?)
    }

    private let place: ServerState.Place
    private let local: LocalServer
    private let snapshots: SnapshotTaker
    private let others: PeerAgents
    private let thread: HealerThread
    private let failures: SharedValue<[Int32: PeerFailure]>
    /// The snapshot that another agent is fetching.
    private let offered = SharedValue<(ticket: Int32, packets: SyncPackets, usedAt: TimePoint)?>(nil)
    private let isPlanning = SharedValue(false)

    private static let starting = ServerFailure("the agent has just started")
    private static let byteLimit = 1 << 30
    private static let timeout = Duration.seconds(120)

    init(in run: HealingRun, _ snapshots: SnapshotTaker) {
        self.snapshots = snapshots
        place = run.place
        local = run.local
        others = run.peers
        thread = run.thread
        failures = run.failures
    }

    func heals(_ kind: Kind) -> Bool { place.healed.contains(kind) }

    /// Returns the plan, and the nodes that it leaves out. With `applies`, the agents begin to write it.
    func plan(
        following right: RightServer, kinds: [Kind], applies: Bool,
        where isWanted: @escaping @Sendable (Repair.Subject) -> Bool
    )
        async throws -> (plan: OperatorPlan, omissions: [String])
    {
        guard !isPlanning.act({ exchange(&$0, with: true) }) else { throw ServerFailure("another repair is running") }
        defer { isPlanning.act { $0 = false } }
        let (sources, packets, ids, start) = try await act { ($0.sources, $0.packets, $0.ids, $1) }
        var nodes = sources + [place.node]
        if case .serving = right { nodes.removeAll(where: isOnlyListed) }
        if case .node(let node) = right, !nodes.contains(node) {
            throw ServerFailure(
                "node \(node) is none of the servers, which are \(nodes.sorted().map(String.init).listed)")
        }
        if applies, let peer = try await act({ healer, _ in healer.reportingPeer }) {
            throw ServerFailure("the agent of node \(peer) only reports; upgrade it, or give it 'heal: on'")
        }
        func records(of node: Int32) async throws -> ServerRecords {
            let sync = try await node == place.node ? read { try await snapshot(of: kinds) } : fetch(kinds, of: node)
            guard let records = try await NIOThreadPool.singleton.offload({ ServerRecords(sync, packets, ids) })
            else { throw ServerFailure("the records of node \(node) cannot be decoded") }
            return records
        }
        var references: [Int32: ServerRecords] = [:]
        var choice: ServingChoice?
        switch right {
        case .node(let node): references[node] = try await records(of: node)
        case .serving(let equalAt):
            for node in nodes { references[node] = try await records(of: node) }
            choice = try await act { healer, _ in healer.servingChoice(equalAt: equalAt) }
        }
        var plan = OperatorPlan(following: choice, among: references, since: start)
        var omissions: [String] = []
        for other in nodes.sorted() where choice != nil || references[other] == nil {
            do {
                let theirs = if let known = references[other] { known } else { try await records(of: other) }
                plan = try await NIOThreadPool.singleton.offload { [plan] in
                    var plan = plan
                    plan.compare(theirs, of: other, where: isWanted)
                    return plan
                }
            } catch let failure as ServerFailure {
                omissions.append(failure.description)
            }
        }
        if plan.unreadable > 0 { omissions.append("\(plan.unreadable.counted("call")) cannot be read completely") }
        // The logs then have the changes that were on their way during the snapshots.
        try await Task.wait(for: .seconds(1))
        plan = try await act { [plan] healer, now in
            var plan = plan
            healer.review(&plan, applies: applies, at: now)
            return plan
        }
        thread.wake()
        return (plan, omissions)
    }

    /// Returns whether a node has a row, but neither a link nor an agent that has ever answered, as one that is being added.
    private func isOnlyListed(_ node: Int32) -> Bool {
        local.listedPeers?[node]?.isReachable == false && others.table.act { $0.hosts[node]?.heard == nil }
    }

    /// Ends the server's own sync of calls if that has failed. The server keeps the calls that it has (HE-55).
    func endFailedSync() async throws {
        let report = try await local.server?.client.syncReport(of: CapabilityName.dialogs, within: .seconds(5))
        guard let failed = FailedSync(report: report), let member = local.logs.members.source(in: place.cluster) else {
            return
        }
        let sync = try await read { try await snapshots.unsyncedCalls(in: place.cluster) }
        let (packets, ids, now) = try await thread.act { ($0.packets, $0.ids, $1) } ?? { throw Self.starting }()
        let writes = try await NIOThreadPool.singleton.offload { [place] in
            ServerRecords(sync, packets, ids).map { failed.writes(keeping: $0, of: place.node, at: now) } ?? []
        }
        guard !writes.isEmpty else { throw ServerFailure("the calls of node \(place.node) cannot be decoded") }
        try await ServerWriter(member: member, server: place.node).deliver(writes)
    }

    /// Calls `body` unless something keeps the healer from writing.
    private func act<Value: Sendable>(_ body: @escaping @Sendable (inout Healer, Instant) -> Value) async throws
        -> Value
    {
        let failures = failures.act { $0 }
        let result = try await thread.act { healer, now -> Result<Value, ServerFailure> in
            guard let obstacle = healer.status.obstacle else { return .success(body(&healer, now)) }
            return .failure(
                ServerFailure("the agents cannot repair at present, because \(obstacle.phrase(after: failures))"))
        }
        return try (result ?? .failure(Self.starting)).get()
    }

    private func snapshot(of kinds: [Kind]) async throws -> SyncPackets {
        try await snapshots.snapshot(of: kinds.filter(heals))
    }

    private func read(_ take: () async throws -> SyncPackets) async throws -> SyncPackets {
        do { return try await take() } catch  where !Task.isCancelled {
            throw ServerFailure("the records of node \(place.node) cannot be read: \(error)")
        }
    }

    private func fetch(_ kinds: [Kind], of node: Int32) async throws -> SyncPackets {
        var request = SnapshotRequest(ticket: .random(in: 1 ... .max), kinds: kinds)
        var packets: SyncPackets = []
        var size = 0
        let isInReach = try await act { healer, _ in !healer.unreadSources.contains(node) }
        let deadline = TimePoint.now + Self.timeout * 2
        while size < Self.byteLimit, request.offset < 1 << 20, .now < deadline {
            let answer = await others.ask(
                .askSnapshot(request), of: node, within: isInReach ? Self.timeout : .seconds(2)
            ).answer
            guard case .snapshot(let part) = answer else {
                let reason = if case .refusal(let reason) = answer { reason } else { "\(AgentFault.malformed)" }
                throw ServerFailure("the records of node \(node) cannot be read: \(reason)")
            }
            guard request.take(part, into: &packets) else { return packets }
            size += part.count + 64
        }
        throw ServerFailure("node \(node) has too many records to compare")
    }

    /// Answers the agent of a peer.
    func answer(_ request: SnapshotRequest) async throws -> AgentMessage.Content {
        if request.packet == 0, request.offset == 0 {
            let packets = try await snapshot(of: request.kinds)
            offered.act { $0 = (request.ticket, packets, .now) }
        }
        return offered.act { offer in
            guard let packets = offer?.packets, offer?.ticket == request.ticket else {
                return .refusal("another repair is running")
            }
            offer = request.packet < packets.count ? (request.ticket, packets, .now) : nil
            return .snapshot(request.part(of: packets))
        }
    }

    /// Frees a snapshot whose reader has given up.
    func expire() { offered.act { if $0.map({ .now - $0.usedAt > .seconds(30) }) == true { $0 = nil } } }
}
