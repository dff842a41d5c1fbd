/// The latest state of each record, in the order in which this agent learned of it. So the log is as large as the data.
///
/// Conditions and ``outline(of:)`` get only the ``LedgerEntry/outline(in:)`` of an entry, which has no key.
struct Ledger: Sendable {
    typealias Group = RecordVersion.Group
    typealias Condition = (_ outline: LedgerEntry) -> Bool

    let ids: RecordIDs
    private var entries: PackedEntries
    private var log = LedgerLog()
    var saving = LedgerSaving()
    private(set) var count = 0
    /// The number of live entries of each kind.
    private var liveCounts = SIMD4<Int>()
    /// The number of entries that are ``LedgerEntry/isUnsettled``.
    private var unsettledCount = 0
    /// The number of dialogs for each hash of Call-ID and tags.
    private var passages: [UInt64: Int32] = [:]
    /// Whether an entry was lost for lack of memory.
    private(set) var hasOverflowed = false

    /// The largest number of entries in a group. The oldest one makes room.
    private static let groupLimit = 1000

    init(_ packets: RecordPackets, ids: RecordIDs) { (entries, self.ids) = (PackedEntries(packets), ids) }

    /// The position after the latest change.
    var end: Int64 { log.end }

    var bytes: Int { entries.bytes }

    // MARK: Reading

    subscript(id: RecordID) -> LedgerEntry? { entries.place(of: id).map { entries.entry(at: $0) } }

    subscript(key: RecordVersion.Key) -> LedgerEntry? { self[ids.id(of: key)] }

    func outline(of id: RecordID) -> LedgerEntry? { entries.place(of: id).map { entries.outline(at: $0) } }

    func outline(of key: RecordVersion.Key) -> LedgerEntry? { outline(of: ids.id(of: key)) }

    func entries(in group: Group, where isWanted: Condition = { _ in true }) -> [LedgerEntry] {
        entries(in: group, ids.hash(of: group)) { isWanted(entries.outline(at: $0)) }
    }

    /// Returns the other entries of the group of a record.
    func siblings(of key: RecordVersion.Key) -> [LedgerEntry] {
        let id = ids.id(of: key)
        return entries(in: key.group, id.group) { entries.id(at: $0) != id }
    }

    /// Returns the other contacts of the same phone (HE-8).
    func twins(of version: RecordVersion) -> [LedgerEntry] {
        let others = siblings(of: version.key)
        return others.isEmpty ? [] : others.filter { entries.packets.areTwins($0.version, version) }
    }

    /// Returns whether another dialog has the Call-ID and the tags of a stored one.
    func hasOtherPassage(of key: RecordVersion.Key) -> Bool { passages[ids.hash(ofNames: key)] ?? 0 > 1 }

    func liveCount(of kind: RecordVersion.Kind) -> Int { liveCounts[Int(kind.rawValue)] }

    private func entries(in group: Group, _ hash: UInt32, _ isWanted: (PackedEntries.Place) -> Bool) -> [LedgerEntry] {
        var found: [LedgerEntry] = []
        entries.forEach(in: hash) { place in
            if isWanted(place), case let entry = entries.entry(at: place), entry.key.group == group {
                found.append(entry)
            }
        }
        return found
    }

    /// Returns the outlines of the groups with a hash.
    func outlines(in group: UInt32) -> [(id: RecordID, outline: LedgerEntry)] {
        var found: [(RecordID, LedgerEntry)] = []
        entries.forEach(in: group) { found.append((entries.id(at: $0), entries.outline(at: $0))) }
        return found
    }

    /// Returns the records that meet a condition, group by group.
    func records(where isWanted: Condition) -> [RecordID] {
        var found: [RecordID] = []
        entries.forEach { if isWanted(entries.outline(at: $0)) { found.append(entries.id(at: $0)) } }
        return found
    }

    /// Returns the unsettled records that meet a condition. Usually there are none, which spares a search.
    func unsettled(where isWanted: Condition) -> [RecordID] {
        unsettledCount == 0 ? [] : records { $0.isUnsettled && isWanted($0) }
    }

    /// Passes the entries from a position on until `body` refuses one, and returns the position of that one.
    /// - Parameters:
    ///   - sources: the nodes whose entries are left out.
    ///   - body: gets an outline with its packet.
    func read(from start: Int64, without sources: Set<Int32> = [], _ body: (LedgerEntry) -> Bool) -> Int64 {
        log.read(from: start) { position, group in
            var source: Int32 = 0
            let place = entries.first(in: group) { place in
                let outline = entries.outline(at: place)
                source = outline.source
                return outline.position == position
            }
            guard let place, source == 0 || !sources.contains(source) else { return true }
            return body(entries.encodable(at: place))
        }
    }

    // MARK: Changing

    /// Merges a change, and returns the records whose state it has changed.
    /// - Parameter known: the present entry of that record.
    mutating func merge(_ change: LedgerEntry, into known: LedgerEntry?) -> [RecordID] {
        var entry = known?.merged(with: change) ?? change
        if let known {
            let isOnTrial = known.isOnTrial || change.isOnTrial || known.version.isOtherPassage(than: change.version)
            entry.keepOwnValues(of: known)
            let isContested = known.isContested || !known.isFound && known.origin != change.origin
            guard entry != known else {
                // The change that has lost can still reach the server in a late packet.
                if isContested, !known.isContested { mark(ids.id(of: change.key)) { $0.isContested = true } }
                if isOnTrial, !known.isOnTrial { mark(ids.id(of: change.key)) { $0.isOnTrial = true } }
                return []
            }
            entry.isContested = isContested
            entry.isOnTrial = isOnTrial
            entry.isMissing = change.isMissing || known.isMissing && entry.time != change.time
            entry.seenAt = min(known.seenAt, entry.isMissing ? 1 : 0)
            entry.attempts = 0
        }
        let wasAbsent = known.map { $0.isAbsent || ($0.state == .removed || $0.isTimeout) && !$0.isMissing } ?? true
        entry.isAbsent = wasAbsent && (entry.isMissing || entry.state != .live)
        return [put(entry, from: entry.isShared(as: change) ? change.source : 0)] + removeTwins(of: entry)
    }

    /// Removes the contacts that a later one with the same URI has replaced (HE-8).
    private mutating func removeTwins(of entry: LedgerEntry) -> [RecordID] {
        let others = twins(of: entry.version)
        guard !others.isEmpty, case let twins = others + [entry],
            let latest = twins.max(by: { $0.overruledAt < $1.overruledAt })
        else { return [] }
        let end = latest.overruledAt
        return twins.filter { $0.state != .removed && $0.latestTime < end && $0.key != latest.key }.map { twin in
            var removal = twin.ended(.replaced(by: latest))
            removal.isMissing = twin.isMissing || entry.isMissing
            return put(removal)
        }
    }

    /// Tells all agents that the present state of a live record is not known (HE-16).
    /// - Parameter time: the time up to which the record can have changed.
    mutating func abandon(_ entry: LedgerEntry, at time: ClusterTime = 0) {
        var entry = entry
        entry.state = .abandoned
        entry.time = max(entry.isFound ? 0 : entry.time + 1, time)
        entry.slack = 0
        entry.isFound = entry.version.packet.count > LedgerEntry.packetLimit
        entry.isTimeout = false
        entry.isOrdered = false
        put(entry)
    }

    /// Stores an entry, and appends it to the log unless it was only found.
    /// - Parameter source: the node whose log has this very entry.
    @discardableResult
    mutating func put(_ entry: LedgerEntry, from source: Int32 = 0) -> RecordID {
        var (entry, size) = (entry, 0)
        let id = ids.id(of: entry.key)
        if let place = entries.place(of: id) {
            drop(place)
        } else if entry.version.kind == .dialog {
            passages[ids.hash(ofNames: entry.key), default: 0] += 1
        }
        entries.forEach(in: id.group) { _ in size += 1 }
        if size >= Self.groupLimit, let oldest = outlines(in: id.group).min(by: { $0.outline.time < $1.outline.time }) {
            remove(oldest.id)
        }
        (entry.position, entry.source) = (entry.isFound ? 0 : end, source)
        guard entries.append(entry, as: id) else {
            hasOverflowed = true
            return id
        }
        tally(entry, 1)
        if !entry.isFound { log.append(id.group) }
        saving.noteChange(of: id)
        return id
    }

    /// Changes the values of an entry that no other agent gets.
    /// - Parameter change: gets the outline.
    mutating func mark(_ id: RecordID, _ change: (inout LedgerEntry) -> Void) {
        guard let place = entries.place(of: id) else { return }
        let former = entries.outline(at: place)
        var outline = former
        change(&outline)
        guard outline != former else { return }
        tally(former, -1)
        tally(outline, 1)
        if !entries.replaceOutline(at: place, by: outline) { hasOverflowed = true }
        saving.noteChange(of: id)
    }

    mutating func remove(_ id: RecordID) {
        guard let place = entries.place(of: id) else { return }
        saving.noteRemoval(of: entries.encodable(at: place))
        if entries.outline(at: place).version.kind == .dialog {
            let names = ids.hash(ofNames: entries.entry(at: place).key)
            passages[names] = passages[names].flatMap { $0 > 1 ? $0 - 1 : nil }
        }
        drop(place)
    }

    /// Looks at some entries from the group with a hash on, and removes the obsolete ones. At the end, it frees unused memory.
    /// - Returns: the hash from which to go on; nil at the end.
    @discardableResult
    mutating func removeAll(from start: UInt32 = 0, among limit: Int = .max, where isObsolete: Condition) -> UInt32? {
        var obsolete: [RecordID] = []
        let rest = entries.forEach(from: start, limit: limit) {
            if isObsolete(entries.outline(at: $0)) { obsolete.append(entries.id(at: $0)) }
        }
        for id in obsolete { remove(id) }
        if rest == nil { entries.closeHoles() }
        return rest
    }

    mutating func removeAll() {
        entries.removeAll()
        log.removeAll()
        count = 0
        liveCounts = .zero
        unsettledCount = 0
        passages = [:]
        saving = LedgerSaving()
    }

    private mutating func drop(_ place: PackedEntries.Place) {
        let outline = entries.outline(at: place)
        entries.remove(at: place)
        if outline.position > 0 { log.remove(outline.position) }
        tally(outline, -1)
    }

    private mutating func tally(_ entry: LedgerEntry, _ step: Int) {
        count += step
        if entry.isUnsettled { unsettledCount += step }
        if entry.state == .live { liveCounts[Int(entry.version.kind.rawValue)] += step }
    }

    /// Returns the ledger in a file, and what its contacts show of `mid_registrar`; nil if the file is damaged.
    static func read(_ batches: some Sequence<LedgerBatch>, _ packets: RecordPackets, ids: RecordIDs) -> (
        Ledger, MidRegistrar?
    )? {
        var ledger = Ledger(packets, ids: ids)
        var count = 0
        var midRegistrar: MidRegistrar?
        for batch in batches {
            guard let forgotten = LedgerEntry.list(in: batch.forgotten, packets),
                let entries = LedgerEntry.list(in: batch.entries, packets)
            else { return nil }
            for entry in forgotten { ledger.remove(ids.id(of: entry.key)) }
            for entry in entries { ledger.put(entry) }
            for entry in entries where midRegistrar == nil { midRegistrar = MidRegistrar(entry.version, packets) }
            count += forgotten.count + entries.count
        }
        ledger.saving = LedgerSaving(after: count)
        return (ledger, midRegistrar)
    }

    /// Returns what the file lacks.
    mutating func takeUnsaved() -> LedgerBatch { saving.takeBatch(of: entries, count: count) }
}
