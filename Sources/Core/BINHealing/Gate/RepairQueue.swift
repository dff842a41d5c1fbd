/// The records that wait to be written. Each waits once, and fresh changes overtake the results of a sync.
struct RepairQueue: Sendable {
    struct Item: Sendable {
        let reason: Repair.Reason
        /// Whether the server has the contact twice or with a higher CSeq, so that an insert would not replace it.
        var removesFirst = false

        var isFresh: Bool { reason == .carried || reason == .conflict }
        var isShown: Bool { reason == .missing || reason == .outdated || reason == .stale }
    }

    private var items: [RecordID: Item] = [:]
    private var fresh: ArraySlice<(key: RecordID, due: Int64)> = []
    private var bulk: [RecordID] = []
    /// The calls to protect. They wait for nothing.
    var urgent: [RecordID] = []

    /// The time for which a fresh change waits, in milliseconds. The packets of the servers come first.
    private static let delay: Int64 = 300

    var count: Int { items.count }
    /// Whether writing all would take long enough to outdate a sync.
    var hasBulk: Bool { !bulk.isEmpty || count > 5 * Repair.batch }

    mutating func add(_ key: RecordID, _ item: Item, at uptime: Int64) {
        guard item.reason != .protected else { return urgent.append(key) }
        if let waiting = items[key] {
            // A sync knows more than the reasons for which a record is written unseen.
            if item.isShown, !waiting.isShown { items[key] = item }
            guard item.isFresh, !waiting.isFresh else { return }
        } else {
            items[key] = item
        }
        if item.isFresh { fresh.append((key, uptime + Self.delay)) } else { bulk.append(key) }
    }

    mutating func next(at uptime: Int64) -> (key: RecordID, item: Item)? {
        while true {
            let isDue = fresh.first.map { $0.due <= uptime } ?? false
            guard let key = isDue ? fresh.popFirst()?.key : bulk.popLast() else { return nil }
            // A slice keeps the memory of the items that have left it.
            if isDue, fresh.startIndex > fresh.count + 1000 { fresh = ArraySlice(Array(fresh)) }
            guard let item = items.removeValue(forKey: key) else { continue }
            // A record that became fresh is in both lists. Its second key would count as bulk, and put off each sync.
            if items.isEmpty { (items, fresh, bulk) = ([:], [], []) }
            return (key, item)
        }
    }
}
