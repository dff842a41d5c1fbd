import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINServices
import BINSources
import BINTransport
import ManagementProtocol
import Scheduling

/// The only part of an agent that asks its server for a sync. A `SyncScheduler` says when.
///
/// Each snapshot serves the replica, the healer, an operator's repair and the ``SyncRequests``, whichever of them has asked for it.
final class SnapshotTaker: Sendable {
    typealias Kind = RecordVersion.Kind

    /// The request of an operator, which waits for no other reader.
    private struct Order {
        let kinds: [Kind]
        let result = SharedValue<Result<SyncPackets, ServerFailure>?>(nil)
        let alarm = Alarm()
    }

    private let source: ServerSource
    private let local: LocalServer
    private let report: @Sendable (DiagnosisReport) -> Void
    private let orders = SharedValue<[Order]>([])
    private let alarm = Alarm()
    private let start = TimePoint.now

    /// An agent gives way to its server, so it can need minutes for a large sync.
    private static let syncLimit = Duration.seconds(600)
    private static let stateSyncLimit = Duration.seconds(120)
    private static let unlinked = ServerFailure("its agent has no link to it")

    /// - Parameter report: gets the progress of a long snapshot.
    init(of source: ServerSource, _ local: LocalServer, report: @escaping @Sendable (DiagnosisReport) -> Void) {
        self.source = source
        self.local = local
        self.report = report
        local.replica.needs.add(alarm)
        local.syncRequests.arrivals.add(alarm)
        local.healing?.common.snapshotNeeds.add(alarm)
    }

    private var milliseconds: Int64 { Int64((TimePoint.now - start) / .milliseconds(1)) }

    /// Returns the packets of syncs that begin after this call.
    func snapshot(of kinds: [Kind]) async throws -> SyncPackets {
        let order = Order(kinds: kinds)
        orders.act { $0.append(order) }
        alarm.ring()
        try await order.alarm.wait()
        return try order.result.act { $0 }?.get() ?? []
    }

    /// Returns the calls of a server whose own sync has failed. They may be incomplete, so no other reader gets them.
    func unsyncedCalls(in cluster: Int32) async throws -> SyncPackets {
        guard let member = local.logs.members.source(in: cluster) else { throw Self.unlinked }
        let packets = SharedValue<SyncPackets>([])
        SyncReason.operator.count(syncOf: CapabilityName.dialogs)
        try await within(Self.stateSyncLimit, orThrow: ServerFailure("it takes more than two minutes")) {
            try await member.sync(
                capability: CapabilityName.dialogs, from: SourceNode(self.local.node), isForCopy: false,
                isInsistent: true
            ) { bytes, _ in
                packets.act { $0.append(bytes) }
            }
        }
        return packets.act { $0 }
    }

    /// Takes snapshots until the task is cancelled.
    func run() async throws {
        var scheduler = SyncScheduler()
        var listed: Set<ClusterRecord.Kind> = []
        while true {
            if let order = orders.act({ $0.isEmpty ? nil : $0.removeFirst() }) {
                let due = Dictionary(order.kinds.map { ($0, SyncReason.operator) }) { first, _ in first }
                let result = try await take(due, keepsAll: true, &scheduler)
                order.result.act { $0 = result }
                order.alarm.ring()
                continue
            }
            // The long pause after a list must not delay a sync.
            let formerlyListed = listed
            listed = Set(
                LiveCopies.kinds.filter { local.replica.donor(of: $0)?.isListed ?? formerlyListed.contains($0) })
            if !formerlyListed.isSubset(of: listed) { scheduler = SyncScheduler() }
            let requests = try await requests()
            let plan = scheduler.plan(requests, at: milliseconds)
            if plan.due.isEmpty {
                try await alarm.wait(until: plan.next.map { start + .milliseconds($0) })
            } else {
                _ = try await take(plan.due, keepsAll: false, &scheduler)
            }
        }
    }

    private func requests() async throws -> [SyncScheduler.Request] {
        guard !local.isBehind else { return local.syncRequests.open }
        let healer = try await local.healing?.snapshotRequests
        let possible = (healer ?? []).filter { request in
            ClusterRecord.Kind(request.kind).map { local.replica.donor(of: $0)?.isListed == false } ?? true
        }
        for kind in possible.compactMap({ ClusterRecord.Kind($0.kind) }) { local.replica.prepare(for: kind) }
        return possible + local.replica.requests + local.syncRequests.open
    }

    /// Reads some kinds for all readers.
    /// - Parameter keepsAll: whether to return the packets.
    private func take(_ due: [Kind: SyncReason], keepsAll: Bool, _ scheduler: inout SyncScheduler) async throws
        -> Result<SyncPackets, ServerFailure>
    {
        let kinds = Kind.allCases.filter { due[$0] != nil }
        let synced = kinds.filter {
            ClusterRecord.Kind($0).map { local.replica.donor(of: $0)?.isListed == false } ?? true
        }
        var readers: [(service: HealingService, kinds: [Kind])] = []
        // A healer that is behind must not get more work because another reader has asked.
        for service in keepsAll || !local.isBehind ? local.healing?.all ?? [] : [] {
            readers.append((service, try await service.beginSnapshot(of: synced)))
        }
        var results: [Kind: Result<SyncPackets, ServerFailure>] = [:]
        for kind in kinds {
            let isKept = keepsAll || readers.contains { $0.kinds.contains(kind) }
            let begin = milliseconds
            let (outcome, packets) = await local.replica.progress.watch(of: local.replica, report) {
                await read(kind, for: due[kind] ?? .routine, isKept: isKept)
            }
            try Task.checkCancellation()
            scheduler.noteEnd(of: kind, outcome, cost: milliseconds - begin, at: milliseconds)
            if isKept { results[kind] = packets }
        }
        func packets(of kinds: [Kind]) -> Result<SyncPackets, ServerFailure> {
            kinds.compactMap { results[$0] }.reduce(.success([])) { sum, next in
                sum.flatMap { earlier in next.map { earlier + $0 } }
            }
        }
        for (service, kinds) in readers where !kinds.isEmpty {
            try await service.endSnapshot(try? packets(of: kinds).get())
        }
        return packets(of: keepsAll ? kinds : [])
    }

    /// - Parameter isKept: whether the healer or an operator needs the packets.
    private func read(_ kind: Kind, for reason: SyncReason, isKept: Bool) async -> (
        SyncScheduler.Outcome, Result<SyncPackets, ServerFailure>
    ) {
        do {
            guard let shared = ClusterRecord.Kind(kind) else {
                return (.synced, .success(try await share(kind, for: reason, isKept: isKept)))
            }
            guard let donor = local.replica.donor(of: shared), !donor.isListed else {
                let isLinked = local.healing?.service(of: kind)?.isLinked == true
                let failure = isLinked ? ServerFailure("it waits for a sync of its \(shared)s") : Self.unlinked
                guard let donor = local.replica.donor(of: shared) else { throw failure }
                return (await local.replica.read(shared, from: donor, share: nil) ?? .synced, .failure(failure))
            }
            let late = ServerFailure("its sync takes more than ten minutes")
            let packets = try await within(Self.syncLimit, orThrow: late) {
                try await self.sync(shared, from: donor, for: reason, isKept: isKept)
            }
            return (.synced, .success(packets))
        } catch {
            return (.failedSync, .failure(ServerFailure("\(error)")))
        }
    }

    private func sync(_ kind: ClusterRecord.Kind, from donor: SourceNode, for reason: SyncReason, isKept: Bool)
        async throws -> SyncPackets
    {
        let packets = SharedValue<SyncPackets>([])
        let keep: SyncReceiver = { bytes, _ in
            if isKept { packets.act { $0.append(bytes) } }
        }
        let outcome = await local.replica.read(kind, from: donor, share: keep)
        if outcome != nil || isKept { reason.count(syncOf: kind.capability) }
        switch outcome {
        case nil: if isKept { try await source.sync(kind, from: donor, keep) }
        case .synced?: if kind == .dialog { local.console.doctor.note(dialogsOf: local.replica.latest) }
        default: throw ServerFailure(local.replica.gap(in: kind)?.reason ?? "its sync has failed")
        }
        return packets.act { $0 }
    }

    /// Reads a kind that the replica does not keep, and returns the packets for the healer.
    private func share(_ kind: Kind, for reason: SyncReason, isKept: Bool) async throws -> SyncPackets {
        let (readers, begin) = (local.syncRequests.take(kind), TimePoint.now)
        let service = isKept ? local.healing?.service(of: kind) : nil
        let healed = service?.isLinked == true ? service?.place?.cluster : nil
        let kept = SharedValue<SyncPackets>([])
        do {
            for cluster in readers.isEmpty ? [healed].compactMap(\.self) : local.logs.members.joinedClusters {
                try await sync(kind, in: cluster, for: reason) { bytes, header in
                    for reader in readers { reader.receive(bytes, header) }
                    if cluster == healed { kept.act { $0.append(bytes) } }
                }
            }
        } catch {
            for reader in readers { reader.finish(.failure(ServerFailure("\(error)"))) }
            throw error
        }
        for reader in readers { reader.finish(.success(begin)) }
        guard !isKept || healed != nil else { throw Self.unlinked }
        return kept.act { $0 }
    }

    /// Passes one sync for each capability of the gateways or of the cache that the server has in a cluster.
    private func sync(_ kind: Kind, in cluster: Int32, for reason: SyncReason, _ receive: @escaping SyncReceiver)
        async throws
    {
        for capability in kind == .cache ? [RecordPackets.cacheCapability] : Gateway.capabilities
        where local.server?.clusters[cluster]?.capabilities[capability] != nil {
            guard let member = local.logs.members.source(in: cluster) else { throw Self.unlinked }
            reason.count(syncOf: capability)
            try await within(Self.stateSyncLimit, orThrow: ServerFailure("it takes more than two minutes")) {
                try await member.sync(capability: capability, from: SourceNode(self.local.node), receive)
            }
        }
    }
}
