package import BINHealing
package import BINMessages

extension SyncScheduler {
    /// Gives a healer the snapshots of a model server that are due, and returns their kinds. They take no time.
    @discardableResult
    package mutating func serve(_ healer: inout Healer, from server: ModelServer, at now: Instant) -> [Kind] {
        let milliseconds = now.nanoseconds / 1_000_000
        let due = plan(healer.snapshotRequests, at: milliseconds).due
        let kinds = healer.beginReading(of: Array(due.keys), at: now)
        guard !kinds.isEmpty else { return [] }
        healer.endReading(server.snapshot(of: kinds, for: healer), at: now)
        for kind in kinds { noteEnd(of: kind, .synced, cost: 0, at: milliseconds) }
        return kinds
    }
}
