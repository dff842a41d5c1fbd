/// The latest state of each record, in the order in which this agent learned of it. So the log is as large as the data.
struct Ledger: Sendable {
    typealias Group = RecordVersion.Group

    private(set) var groups: [Group: [LedgerEntry]] = [:]
    private(set) var count = 0
    private(set) var liveContacts = 0
    /// The groups that have changed since they were saved.
    var unsaved: Set<Group> = []
    /// The changes, oldest first. An item is outdated if no entry has its position.
    private var log: [(position: Int64, group: Group)] = []
    private(set) var end: Int64 = 1

    /// The largest number of entries in a group. The oldest one makes room.
    private static let groupLimit = 1000

    subscript(key: RecordVersion.Key) -> LedgerEntry? { groups[key.group]?.first { $0.key == key } }

    /// Returns the other entries of the group of a record.
    func siblings(of key: RecordVersion.Key) -> [LedgerEntry] { groups[key.group]?.filter { $0.key != key } ?? [] }

    /// Merges a change, and returns the records whose state it has changed.
    mutating func merge(_ change: LedgerEntry) -> [RecordVersion.Key] {
        let known = self[change.key]
        var entry = known?.merged(with: change) ?? change
        if let known {
            (entry.position, entry.writtenAt, entry.isMissing) = (known.position, known.writtenAt, known.isMissing)
            (entry.isContested, entry.isOnTrial) = (known.isContested, known.isOnTrial || change.isOnTrial)
            let isContested = known.isContested || !known.isFound && known.origin != change.origin
            guard entry != known else {
                // The change that has lost can still reach the server in a late packet.
                if isContested, !known.isContested { mark(change.key) { $0.isContested = true } }
                return []
            }
            entry.isContested = isContested
            entry.isMissing = change.isMissing
        }
        put(entry)
        return [entry.key] + removeTwins(of: entry.key)
    }

    /// Removes the contacts that a later one with the same URI has replaced (HE-8).
    private mutating func removeTwins(of key: RecordVersion.Key) -> [RecordVersion.Key] {
        let twins = groups[key.group]?.filter { $0.key.name == key.name } ?? []
        guard let latest = twins.max(by: { $0.replacedTwinsAt < $1.replacedTwinsAt }) else { return [] }
        let end = latest.replacedTwinsAt
        return twins.filter { $0.state != .removed && $0.latestTime < end && $0.key != latest.key }.map { twin in
            var removal = twin
            (removal.state, removal.isFound) = (.removed, false)
            (removal.origin, removal.time, removal.slack) = (latest.origin, end, 0)
            put(removal)
            return twin.key
        }
    }

    /// Stores an entry, and appends it to the log unless it was only found.
    mutating func put(_ entry: LedgerEntry) {
        var entry = entry
        let group = entry.key.group
        remove(entry.key)
        if let entries = groups[group], entries.count >= Self.groupLimit,
            let oldest = entries.min(by: { $0.time < $1.time })
        {
            remove(oldest.key)
        }
        entry.position = entry.isFound ? 0 : end
        groups[group, default: []].append(entry)
        tally(entry, 1)
        guard !entry.isFound else { return }
        log.append((end, group))
        end += 1
        if log.count > 2 * count + 1000 { log = log.filter { self.entry(at: $0) != nil } }
    }

    mutating func remove(_ key: RecordVersion.Key) {
        guard let index = groups[key.group]?.firstIndex(where: { $0.key == key }),
            let entry = groups[key.group]?.remove(at: index)
        else { return }
        if groups[key.group]?.isEmpty == true { groups[key.group] = nil }
        tally(entry, -1)
    }

    mutating func removeAll(where isObsolete: (LedgerEntry) -> Bool) {
        for key in keys(where: isObsolete) { remove(key) }
    }

    func keys(where isWanted: (LedgerEntry) -> Bool) -> [RecordVersion.Key] {
        groups.values.flatMap { $0.lazy.filter(isWanted).map(\.key) }
    }

    /// Changes the values of an entry that no other agent gets.
    mutating func mark(_ key: RecordVersion.Key, _ change: (inout LedgerEntry) -> Void) {
        guard let group = groups.index(forKey: key.group),
            let index = groups.values[group].firstIndex(where: { $0.key == key })
        else { return }
        change(&groups.values[group][index])
        unsaved.insert(key.group)
    }

    private mutating func tally(_ entry: LedgerEntry, _ step: Int) {
        count += step
        if entry.version.kind == .contact, entry.state == .live { liveContacts += step }
        unsaved.insert(entry.key.group)
    }

    /// Passes the entries from a position on until `body` refuses one, and returns the position of that one.
    func read(from start: Int64, _ body: (LedgerEntry) -> Bool) -> Int64 {
        var (low, high) = (0, log.count)
        while low < high {
            let middle = (low + high) / 2
            if log[middle].position < start { low = middle + 1 } else { high = middle }
        }
        return log[low...].first { item in entry(at: item).map { !body($0) } ?? false }?.position ?? end
    }

    private func entry(at item: (position: Int64, group: Group)) -> LedgerEntry? {
        groups[item.group]?.first { $0.position == item.position }
    }
}
