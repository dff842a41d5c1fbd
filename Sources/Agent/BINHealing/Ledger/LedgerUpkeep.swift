/// Keeps a ledger within its limits of age and size (HE-18).
struct LedgerUpkeep: Sendable {
    /// Whether the servers have more records than a ledger can hold.
    private(set) var isFull = false
    /// The end of the latest search for obsolete entries, and the hash of the group at which the running one goes on.
    private var sweptAt: Uptime
    private var sweepsFrom: UInt32 = 0
    private var calledAt = Uptime.distantPast
    private var blockedSince: Uptime?

    private static let entryLimit = 3_000_000
    private static let sweptPerMillisecond = 3

    init(at uptime: Uptime) { sweptAt = uptime }

    /// Forgets old removals and expired records. Returns false if the whole ledger must be forgotten.
    mutating func sweep(_ ledger: inout Ledger, _ evidence: Evidence) -> Bool {
        let clock = evidence.clock
        let isBlocked = !evidence.own.isListening || evidence.unheardPeer != nil
        blockedSince = isBlocked ? blockedSince ?? clock.uptime : nil
        if ledger.count > Self.entryLimit || ledger.hasOverflowed { isFull = true }
        if isFull && ledger.count > 0 || clock.uptime - (blockedSince ?? clock.uptime) > Periods.retention {
            blockedSince = nil
            return false
        }
        let elapsed = clock.uptime - exchange(&calledAt, with: clock.uptime)
        guard clock.uptime - sweptAt > 60_000 else { return true }
        let rest = ledger.removeAll(from: sweepsFrom, among: Self.sweptPerMillisecond * Int(min(max(elapsed, 1), 1000)))
        {
            clock.now - $0.latestTime > Periods.retention
                && ($0.state != .live || $0.version.kind.changesSilently
                    || $0.version.hasExpired(at: clock.unixSeconds))
        }
        sweepsFrom = rest ?? 0
        if rest == nil { sweptAt = clock.uptime }
        return true
    }

    /// Corrects the changes that this host has timed by a clock that stood still.
    static func correct(_ ledger: inout Ledger, by step: ClusterClock.Step, own node: Int32) {
        for id in ledger.records(where: { $0.origin == node && $0.latestTime >= step.start }) {
            guard var entry = ledger[id] else { continue }
            if entry.time >= step.start { entry.time += step.length } else { entry.slack += step.length }
            step.correct(&entry.overruledAt)
            ledger.put(entry)
        }
    }
}
