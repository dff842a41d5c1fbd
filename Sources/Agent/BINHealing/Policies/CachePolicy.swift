/// The rules for the keys of `cachedb_local`. ``CacheWatch`` finds the differences that a missed packet explains.
struct CachePolicy: RecordPolicy {
    var contradiction: Restraint { .mayHaveEnded }

    /// Returns the seconds that a key has left; 0 for no end, and nil if it is removed or has expired.
    static func lifetime(of entry: LedgerEntry, at now: ClusterTime) -> Int64? {
        guard entry.state == .live else { return nil }
        guard entry.version.sequence > 0 else { return 0 }
        let rest = entry.version.sequence - (now - entry.time) / 1000
        return rest > 0 ? rest : nil
    }

    func writes(for entry: LedgerEntry, _: RepairQueue.Item, _: Ledger, _ evidence: Evidence) -> [Proposal.Part]? {
        let lifetime = Self.lifetime(of: entry, at: evidence.now)
        return evidence.packets.packet(settingKey: entry.version, lifetime: lifetime).map {
            [Proposal.Part(source: entry.version, packets: [$0])]
        }
    }

    /// A counter changes without a packet. So a snapshot must have shown the value, unless a repair may have overtaken a change.
    func objection(to entry: LedgerEntry, _ cause: RepairQueue.Item, _: Ledger, _: Evidence) -> Restraint? {
        cause.isShown || cause.reason == .conflict && entry.isOvertaken ? nil : .operatorChange
    }

    func canEndUnseen(_: LedgerEntry, _: Evidence) -> Bool { true }

    func isRestorable(_: LedgerEntry, _: Evidence) -> Bool { false }

    func takesAway(_ entry: LedgerEntry, _: Ledger) -> Bool { entry.state == .removed }

    func collides(_: LedgerEntry, with _: LedgerEntry) -> Bool { false }
}
