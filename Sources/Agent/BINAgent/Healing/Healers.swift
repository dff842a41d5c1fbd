import AgentProtocol
import BINHealing
import BINMember
import BINProvisioning
import Scheduling

/// The healing of an agent: one ``HealingService`` for each cluster in which its server shares records.
///
/// Links, sharing tags and syncs belong to a cluster, so each has its own evidence and its own log.
final class Healers: Sendable {
    typealias Kind = RecordVersion.Kind

    let common: HealingService.Common
    let all: [HealingService]

    /// - Parameter clusters: the number of clusters to which the server belongs.
    init(_ operations: Operations, _ file: Provisioning, clusters: Int, idleGuests: Set<Int32>) {
        let reloadable = operations.settings.heal
        // The sites of a federation have different contacts.
        let isFederated = file.sipAddress?.isEmpty == false
        let common = HealingService.Common(
            settings: reloadable, files: operations.files, failing: operations.failing,
            kinds: file.heal.kinds.filter { $0 != .contact || !isFederated },
            flags: file.branchFlags, idleGuests: idleGuests,
            journal: SharedValue(RepairJournal(writes: reloadable.value.mode == .on)))
        self.common = common
        all = (0..<min(max(clusters, 1), Kind.allCases.count)).map { HealingService(common, rank: $0) }
    }

    var settings: HealSettings { common.settings.value }
    /// The service of the cluster with the contacts, or else with the calls.
    var main: HealingService { all[0] }
    var isBehind: Bool { all.contains(where: \.thread.isBehind) }

    /// The state of all clusters together.
    var state: HealingService.State {
        all.dropFirst().reduce(into: main.state.act { $0 }) { $0.merge($1.state.act { $0 }) }
    }

    func service(of kind: Kind) -> HealingService? { all.first { $0.place?.healed.contains(kind) == true } }

    /// Answers the agent of a peer.
    func page(for request: LedgerRequest) async throws -> AgentMessage.Content {
        guard let cluster = request.cluster else { return .refusal("its agent heals only beside agents from 1.0.0 on") }
        guard let service = all.first(where: { $0.place?.cluster == cluster }) else {
            return .refusal(state.obstacle?.description ?? "its agent heals nothing in cluster \(cluster)")
        }
        return try await service.page(for: request)
    }

    func answer(_ request: SnapshotRequest) async throws -> AgentMessage.Content? {
        try await (request.kinds.first.flatMap(service(of:)) ?? main).operatorRepair.act { $0 }?.answer(request)
    }

    /// Notes whether the digests show a difference.
    func note(differs: Bool) async throws { for service in all { try await service.note(differs: differs) } }

    /// The records that have ended on another server, and that the guard leaves on the own one.
    var refusedRemovals: Set<Repair.Subject> {
        get async throws {
            var subjects: Set<Repair.Subject> = []
            for service in all where service.state.act({ $0.size.left }) > 0 {
                let left = try await service.thread.act { healer, _ in healer.leftovers(limit: 2 * Leftovers.limit) }
                subjects.formUnion(left ?? [])
            }
            return subjects
        }
    }

    var snapshotRequests: [SyncScheduler.Request] {
        get async throws {
            var requests: [SyncScheduler.Request] = []
            for service in all {
                requests += try await service.thread.act { healer, _ in healer.snapshotRequests } ?? []
            }
            return requests
        }
    }
}

extension Healers: LoopbackMembers.Tap {
    func receive(_ packet: [UInt8], in cluster: Int32, isRoutine: Bool) {
        for service in all { service.receive(packet, in: cluster, isRoutine: isRoutine) }
    }

    func noteGap(in cluster: Int32) { for service in all { service.noteGap(in: cluster) } }

    func comesUpAlone(in cluster: Int32) -> Bool { all.contains { $0.comesUpAlone(in: cluster) } }
}
