/// The records that wait to be written. Each waits once, and fresh changes overtake the results of a sync.
struct RepairQueue: Sendable {
    struct Item: Sendable {
        let reason: Repair.Reason
        /// Whether the server has the contact twice or with a higher CSeq, so that an insert would not replace it.
        var removesFirst = false
    }

    private var items: [RecordVersion.Key: Item] = [:]
    private var fresh: ArraySlice<(key: RecordVersion.Key, due: Int64)> = []
    private var bulk: [RecordVersion.Key] = []

    /// The time for which a fresh change waits, in milliseconds. The packets of the servers come first.
    private static let delay: Int64 = 300

    var count: Int { items.count }
    var hasBulk: Bool { !bulk.isEmpty }

    mutating func add(_ key: RecordVersion.Key, _ item: Item, at uptime: Int64) {
        guard items[key] == nil else { return }
        items[key] = item
        if item.reason == .carried || item.reason == .conflict {
            fresh.append((key, uptime + Self.delay))
        } else {
            bulk.append(key)
        }
    }

    mutating func next(at uptime: Int64) -> (key: RecordVersion.Key, item: Item)? {
        let isDue = fresh.first.map { $0.due <= uptime } ?? false
        guard let key = isDue ? fresh.popFirst()?.key : bulk.popLast() else { return nil }
        // A slice keeps the memory of the items that have left it.
        if isDue, fresh.startIndex > fresh.count + 1000 { fresh = ArraySlice(Array(fresh)) }
        return items.removeValue(forKey: key).map { (key, $0) }
    }
}
