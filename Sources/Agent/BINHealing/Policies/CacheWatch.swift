/// Tells the missed packets about keys of the cache from changes without a packet, such as `cache_add` (HE-46).
///
/// Values have no versions. So a number counts as outdated only if the server had it before the change, or a log has it.
struct CacheWatch: Sendable {
    /// The hash of each value in the latest snapshot, and the time since which the snapshots have shown it.
    private var seen: [RecordID: (value: Int64, since: ClusterTime)] = [:]
    /// The hashes of the logged values that the server may have instead of the latest one; 0 for none.
    private var rivals: [RecordID: [Int64]] = [:]

    private static let limits = (keys: 1_000_000, rivals: 8)

    /// The number of keys on the server.
    var count: Int { seen.count }

    /// Takes a change before the ledger merges it.
    mutating func note(_ change: LedgerEntry, _ ledger: Ledger, isDisturbed: Bool) {
        let id = ledger.ids.id(of: change.key)
        guard isDisturbed, let known = ledger.outline(of: id), known.time != change.time else {
            if !isDisturbed, ledger.outline(of: id)?.time ?? 0 < change.time { rivals[id] = nil }
            return
        }
        var values = rivals[id] ?? []
        for entry in [known, change] where entry.state != .abandoned && !values.contains(entry.version.modified) {
            values.append(entry.version.modified)
        }
        if rivals.count < Self.limits.keys { rivals[id] = values.suffix(Self.limits.rivals) }
    }

    mutating func forget() { self = CacheWatch() }

    /// Returns the keys whose latest change the server has missed.
    mutating func compare(
        _ keys: [RecordVersion], before horizon: ClusterTime, _ ledger: inout Ledger, _ evidence: Evidence
    ) -> [Reconciler.Difference] {
        let earlier = exchange(&seen, with: [:])
        var texts: Set<RecordID> = []
        for key in keys {
            let id = ledger.ids.id(of: key.key)
            if !evidence.packets.isNumber(key) { texts.insert(id) }
            let since = earlier[id].flatMap { $0.value == key.modified ? $0.since : nil }
            seen[id] = (key.modified, since ?? horizon)
        }
        var differences: [Reconciler.Difference] = []
        var open: [RecordID: [Int64]] = [:]
        for id in ledger.records(where: { $0.version.kind == .cache && $0.state != .abandoned }) {
            guard let entry = ledger.outline(of: id) else { continue }
            let isFresh = max(entry.latestTime, entry.writtenAt ?? 0) >= horizon
            if isFresh || evidence.disturbance != nil { open[id] = rivals[id] }
            guard !isFresh else { continue }
            let value = seen[id]?.value ?? 0
            // A key that is about to expire may be gone on either server.
            let hasExpired = CachePolicy.lifetime(of: entry, at: evidence.now + 2000) == nil
            guard value != entry.version.modified, value != 0 || !hasExpired else {
                ledger.mark(id) { $0.noteSeen() }
                continue
            }
            let isOld = seen[id].map { $0.since < entry.time } ?? true
            let isRival = rivals[id]?.contains(value) == true && (entry.isMissing || entry.isContested)
            // Only a packet can have brought a text, so complete logs have a later change.
            let isLate = texts.contains(id) && evidence.gaps.latest <= entry.time
            guard entry.isMissing && isOld || isRival || isLate, evidence.gaps.blind <= entry.time else {
                // After a gap, the entry may be the outdated one. Otherwise the script has changed the key on this server alone.
                if entry.state == .live, evidence.gaps.latest > entry.time, let whole = ledger[id] {
                    ledger.abandon(whole)
                }
                ledger.mark(id) { $0.noteSeen() }
                continue
            }
            open[id] = rivals[id]
            ledger.mark(id) {
                $0.isMissing = true
                $0.isAbsent = value == 0
            }
            differences.append((id, .init(.cache, value == 0 ? .missing : hasExpired ? .stale : .outdated)))
        }
        rivals = open
        return differences
    }
}
