/// The schedule of the syncs that an agent compares with its ledger. Times are uptimes in milliseconds.
struct SyncSchedule: Sendable {
    struct Reading: Sendable {
        let start: Int64
        /// Whether it leaves out the dialogs.
        let isPartial: Bool
        /// The time at which its records were complete.
        var end: Int64?
        var comparison: Healer.Comparison?
    }

    private(set) var reading: Reading?
    /// The number of syncs that must still begin.
    private var due = 1
    /// The start of the latest sync that was compared.
    var comparedAt: Int64 = 0
    /// The number of syncs without dialogs since the latest whole one, or the latest disturbance.
    private var partials = 0
    private var restUntil = Int64.min
    /// The number of syncs in a row that have failed, or shown differences.
    private var setbacks = 0
    /// The time since which a sync has been needed, and none has shown that the server is right.
    private(set) var waitingSince: Int64?

    /// Whether no sync is due or running.
    var isSettled: Bool { due == 0 && reading == nil }

    mutating func request() { due = max(due, 1) }

    /// Notes that the records of this moment are in doubt. A sync can only judge those that have rested, so two are due.
    mutating func noteDoubt() { (due, partials) = (2, 0) }

    mutating func noteWaiting(at uptime: Int64) { waitingSince = isSettled ? nil : waitingSince ?? uptime }

    func isDue(at uptime: Int64) -> Bool { due > 0 && reading == nil && uptime >= restUntil }

    /// Whether a sync without dialogs is worth its cost. Each one leaves the whole syncs due.
    func allowsPartial(at uptime: Int64) -> Bool { partials < 3 && uptime - (waitingSince ?? uptime) > 2000 }

    mutating func begin(isPartial: Bool, at uptime: Int64) {
        reading = Reading(start: uptime, isPartial: isPartial)
        (due, partials) = isPartial ? (due, partials + 1) : (max(due - 1, 0), 0)
    }

    mutating func complete(with records: ServerRecords, at uptime: Int64) {
        reading?.end = uptime
        reading?.comparison = Healer.Comparison(of: records, at: uptime)
    }

    /// Returns the comparison that is due. Pass it to ``suspend(_:)``, or call ``end(isClean:at:)``.
    mutating func takeComparison() -> Healer.Comparison? { reading?.comparison.take() }

    mutating func suspend(_ comparison: Healer.Comparison) { reading?.comparison = comparison }

    /// Lets a comparison begin again, because the ledger has lost what it had found.
    mutating func restartComparison() {
        guard let former = takeComparison() else { return }
        suspend(Healer.Comparison(of: former.records, at: former.advancedAt))
    }

    mutating func discardReading() { if reading.take() != nil { request() } }

    /// - Parameter isClean: whether the sync has shown that the server is right.
    mutating func end(isClean: Bool, at uptime: Int64) {
        guard let reading = reading.take() else { return }
        if !reading.isPartial {
            setbacks = isClean ? 0 : setbacks + 1
            if isClean { waitingSince = nil } else { request() }
        }
        // A sync may take a third of the server's time. A record that the server refuses must not cause one for ever.
        let cost = 2 * ((reading.end ?? uptime) - reading.start)
        restUntil = uptime + max(cost, 1000 << min(max(setbacks - 4, 0), 8))
    }
}
