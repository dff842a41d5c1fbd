import BINMember

/// The callers that want a sync of one capability. A member can have one at a time, and callers that wait together share it.
final class SyncQueue: Sendable {
    /// Requests a sync, and passes its packets to the backlogs. Returns why it has failed; nil if all packets have arrived.
    typealias Fetching = ([SyncBacklog]) async -> String?

    private final class Reader: Sendable {
        let donor: Int32?
        let backlog: SyncBacklog
        let outcome = SharedValue<(isOver: Bool, failure: String?)>((false, nil))

        init(of donor: Int32?, _ backlog: SyncBacklog) { (self.donor, self.backlog) = (donor, backlog) }
    }

    private let turns = Turns()
    private let waiting = SharedValue<[Reader]>([])

    /// Fills a backlog with a sync that is requested after this call. Returns why that has failed.
    func read(from donor: Int32?, into backlog: SyncBacklog, _ fetch: Fetching) async throws
        -> String?
    {
        let reader = Reader(of: donor, backlog)
        waiting.act { $0.append(reader) }
        defer { waiting.act { $0.removeAll { $0 === reader } } }
        await turns.take()
        defer { turns.pass() }
        if case (true, let failure) = reader.outcome.act({ $0 }) { return failure }
        try Task.checkCancellation()
        let readers = waiting.act { waiting in
            defer { waiting.removeAll { $0.donor == donor } }
            return waiting.filter { $0.donor == donor }
        }
        let failure = await fetch(readers.map(\.backlog))
        for reader in readers { reader.outcome.act { $0 = (true, failure) } }
        return failure
    }
}
