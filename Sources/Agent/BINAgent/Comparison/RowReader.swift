import AgentProtocol
import BINHealing
import BINManagement
import BINMember
import BINWire
import ManagementProtocol
import Scheduling
import ServerFacts

/// Reads all rows of one kind of data from the local server, in the way that is harmless for it.
///
/// The cache comes from a sync, which tells lifetimes, and has only the shared collections. B2BUA and presence come from lists,
/// because their syncs leak private memory, and can crash the server (BB-24, PR-10).
struct RowReader: Sendable {
    let capability: String
    let server: Server
    let examination: ServerExamination
    let syncs: SyncRequests

    private static let limit = Duration.seconds(120)

    /// The time for which the server may list a row that has expired. It removes presence states ten seconds late, by a timer.
    var cleaning: Duration {
        guard capability == SharedData.presence else { return .zero }
        let period = examination.settings?.value("presence.clean_period").flatMap { Int32($0) } ?? 100
        return .seconds(max(period, 0)) + .seconds(15)
    }

    /// Returns the rows, and the time at which the server began to give them.
    func rows(naming wanted: Set<Int64>, for reason: SyncReason) async throws -> (RowCollector, start: TimePoint) {
        let (empty, now) = (RowCollector(naming: wanted), TimePoint.now)
        let (collector, start) =
            capability == SharedData.cache
            ? try await sync(into: empty, for: reason)
            : (try await withBlockingThread { try await list(into: empty) }, now)
        if let obstacle = collector.obstacle { throw ServerFailure(obstacle) }
        return (collector, start)
    }

    private func sync(into empty: RowCollector, for reason: SyncReason) async throws -> (RowCollector, TimePoint) {
        guard let release = server.release, RowCollector.readsCache(of: release) else {
            throw ServerFailure("a sync of the cache needs OpenSIPS 3.4 or later")
        }
        let collector = SharedValue(empty)
        do {
            let start = try await syncs.wait(for: .cache, because: reason) { bytes, _ in
                let packet = bytes.array
                collector.act { $0.add(cacheSync: packet, of: release) }
            }
            return (collector.act { $0 }, start)
        } catch {
            throw ServerFailure("a sync of the server has failed (\(error))")
        }
    }

    private func list(into empty: RowCollector) async throws -> RowCollector {
        var collector = empty
        if capability == SharedData.presence {
            let events = examination.sharedPresenceEvents
            try await server.forEachPart(of: .presentities, within: Self.limit) {
                collector.add(presentities: $0, of: events)
            }
            return collector
        }
        if ManagementRequest(.sessions).isAmong(try await server.client.commandNames(within: Self.limit)) {
            try await server.forEachPart(of: .sessions, within: Self.limit) { collector.add(sessions: $0) }
        }
        try await server.forEachPart(of: .entities, within: Self.limit) { collector.add(entities: $0) }
        return collector
    }
}
