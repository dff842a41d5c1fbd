import BINAnalysis
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINTransport
import BINWire
import ManagementProtocol
import Scheduling

/// The only part of an agent that reads all contacts or calls of its server. A `SyncScheduler` says when.
///
/// Each snapshot serves the replica, the healer and an operator's repair, whichever of them has asked for it.
/// It also runs the comparison of the other shared data, whose snapshots have no further readers.
final class SnapshotTaker: Sendable {
    typealias Kind = RecordVersion.Kind

    /// The request of an operator, which waits for no other reader.
    private struct Order {
        let kinds: [Kind]
        let result = SharedValue<Result<[[UInt8]], ServerFailure>?>(nil)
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

    /// - Parameter report: gets the progress of a long snapshot.
    init(of source: ServerSource, _ local: LocalServer, report: @escaping @Sendable (DiagnosisReport) -> Void) {
        self.source = source
        self.local = local
        self.report = report
        local.replica.needs.add(alarm)
        local.healing?.common.snapshotNeeds.add(alarm)
    }

    private var milliseconds: Int64 { Int64((TimePoint.now - start) / .milliseconds(1)) }

    /// Returns the packets of syncs that begin after this call.
    func snapshot(of kinds: [Kind]) async throws -> [[UInt8]] {
        let order = Order(kinds: kinds)
        orders.act { $0.append(order) }
        alarm.ring()
        try await order.alarm.wait()
        return try order.result.act { $0 }?.get() ?? []
    }

    /// Takes snapshots until the task is cancelled.
    func run() async throws {
        async let _ = source.rows?.run { [local] in Set(local.doctors.flatMap(\.cluster.disputedCapabilities)) }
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
        guard !local.isBehind else { return [] }
        let healer = try await local.healing?.snapshotRequests
        let possible = (healer ?? []).filter { request in
            ClusterRecord.Kind(request.kind).map { local.replica.donor(of: $0)?.isListed == false } ?? true
        }
        for kind in possible.compactMap({ ClusterRecord.Kind($0.kind) }) { local.replica.prepare(for: kind) }
        return possible + local.replica.requests
    }

    /// Reads some kinds for all readers.
    /// - Parameter keepsAll: whether to return the packets.
    private func take(_ due: [Kind: SyncReason], keepsAll: Bool, _ scheduler: inout SyncScheduler) async throws
        -> Result<[[UInt8]], ServerFailure>
    {
        let kinds = Kind.allCases.filter { due[$0] != nil }
        let synced = kinds.filter {
            ClusterRecord.Kind($0).map { local.replica.donor(of: $0)?.isListed == false } ?? true
        }
        var readers: [(service: HealingService, kinds: [Kind])] = []
        for service in local.healing?.all ?? [] {
            readers.append((service, try await service.beginSnapshot(of: synced)))
        }
        var results: [Kind: Result<[[UInt8]], ServerFailure>] = [:]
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
        func packets(of kinds: [Kind]) -> Result<[[UInt8]], ServerFailure> {
            kinds.compactMap { results[$0] }.reduce(.success([])) { sum, next in
                sum.flatMap { earlier in next.map { earlier + $0 } }
            }
        }
        for (service, kinds) in readers where !kinds.isEmpty {
            try await service.endSnapshot(try? packets(of: kinds).get())
        }
        return packets(of: keepsAll ? kinds : [])
    }

    /// - Parameter isKept: whether a reader other than the replica needs the packets.
    private func read(_ kind: Kind, for reason: SyncReason, isKept: Bool) async -> (
        SyncScheduler.Outcome, Result<[[UInt8]], ServerFailure>
    ) {
        do {
            guard let shared = ClusterRecord.Kind(kind) else {
                return (.synced, .success(isKept ? try await packets(of: kind, for: reason) : []))
            }
            guard let donor = local.replica.donor(of: shared), !donor.isListed else {
                let failure = ServerFailure(
                    local.healing?.service(of: kind)?.isLinked == true
                        ? "it waits for a sync of its \(shared)s" : "its agent has no link to it")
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
        async throws -> [[UInt8]]
    {
        let packets = SharedValue<[[UInt8]]>([])
        let keep: SyncReceiver = { bytes, _ in
            guard isKept else { return }
            let packet = bytes.array
            packets.act { $0.append(packet) }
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

    /// Returns the syncs of a kind that the replica does not keep.
    private func packets(of kind: Kind, for reason: SyncReason) async throws -> [[UInt8]] {
        guard let service = local.healing?.service(of: kind), let cluster = service.place?.cluster, service.isLinked,
            let member = local.logs.members.source(in: cluster)
        else { throw ServerFailure("its agent has no link to it") }
        let possible = kind == .cache ? [RecordPackets.cacheCapability] : Gateway.capabilities
        let capabilities = possible.filter { local.server?.clusters[cluster]?.capabilities[$0] != nil }
        for capability in capabilities { reason.count(syncOf: capability) }
        return try await member.packets(of: capabilities, on: local.node)
    }
}
