/// The records that wait for the write gate, and those that it has held back. Fresh changes overtake the results of a snapshot.
struct RepairQueue: Sendable {
    struct Item: Sendable {
        let kind: RecordVersion.Kind
        let reason: Repair.Reason
        /// Whether the server may have the contact twice or with a higher CSeq, so that an insert would not replace it.
        var removesFirst = false

        init(_ kind: RecordVersion.Kind, _ reason: Repair.Reason, removesFirst: Bool = false) {
            self.kind = kind
            self.reason = reason
            self.removesFirst = removesFirst
        }

        /// Whether the server has the record twice.
        var isDoubled = false
        /// Whether the server has a form of the record that cannot be read.
        var isUnreadable = false

        var isFresh: Bool { reason.bringsNews || reason == .conflict }
        /// Whether a snapshot has shown the difference.
        var isShown: Bool { reason == .missing || reason == .outdated || reason == .stale }
    }

    private var items: [RecordID: Item] = [:]
    private var fresh: ArraySlice<(id: RecordID, due: Uptime)> = []
    private var bulk: [RecordID] = []
    /// The calls to protect. They wait for nothing.
    var urgent: [RecordID] = []
    private(set) var held: [RecordID: (item: Item, restraint: Restraint)] = [:]
    /// The held records that the gate judges again in this round, and the time at which it last judged one.
    private var review: [RecordID] = []
    private var reviewedAt = Uptime.distantPast
    /// The held records whose questions have just been answered. They go first, because an answer is soon outdated.
    var answered: [RecordID] = []

    /// The time for which a fresh change waits, in milliseconds. The packets of the servers come first.
    private static let delay: Int64 = 300

    var count: Int { items.count }
    /// Whether writing all would take long enough to outdate a snapshot.
    var hasBulk: Bool { !bulk.isEmpty || count > 5 * Repair.batch }

    /// Whether the gate must judge a held record again.
    var hasTransientHold: Bool { held.values.contains(where: \.restraint.isTransient) }

    /// A record that waits for the order of the branch flags.
    var heldForFlags: RecordID? { held.first { $1.restraint == .unknownFlags }?.key }

    /// Returns whether no record of a kind still waits to be restored.
    func hasRestored(_ kind: RecordVersion.Kind) -> Bool {
        !hasBulk
            && !held.values.contains { item, restraint in
                item.kind == kind && item.reason == .restored
                    && ![.ownerLacks, .contradicted, .disabledLink, .unreadable].contains(restraint)
            }
    }

    mutating func add(_ id: RecordID, _ item: Item, at uptime: Uptime) {
        if let waiting = items[id] {
            // A snapshot knows more than the reasons for which a record is written unseen.
            if item.isShown && !waiting.isShown || item.reason == .ordered { items[id] = item }
            guard item.isFresh, !waiting.isFresh else { return }
        } else {
            items[id] = item
        }
        if item.isFresh { fresh.append((id, uptime + Self.delay)) } else { bulk.append(id) }
    }

    /// Queues the records again that a witness has contradicted. Call this when the server of a peer has changed.
    mutating func retryContradicted() {
        for id in held.compactMap({ $1.restraint == .contradicted && items[$0] == nil ? $0 : nil }).sorted() {
            items[id] = held[id]?.item
            bulk.append(id)
        }
    }

    /// - Parameter takesBulk: whether the results of a snapshot may follow the fresh changes.
    mutating func next(takesBulk: Bool, at uptime: Uptime) -> (id: RecordID, item: Item)? {
        while let id = answered.popLast() {
            if items[id] == nil, let item = release(id) { return (id, item) }
        }
        while true {
            let isDue = fresh.first.map { $0.due <= uptime } ?? false
            guard isDue || takesBulk else { return nil }
            guard let id = isDue ? fresh.popFirst()?.id : bulk.popLast() else { return nextHeld(at: uptime) }
            // A slice keeps the memory of the items that have left it.
            if isDue, fresh.startIndex > fresh.count + 1000 { fresh = ArraySlice(Array(fresh)) }
            guard let item = items.removeValue(forKey: id) else { continue }
            // A record that became fresh is in both lists. Its second id would count as bulk, and put off each snapshot.
            if items.isEmpty {
                items = [:]
                fresh = []
                bulk = []
            }
            let earlier = release(id)
            return (id, earlier.flatMap { $0.isShown && !item.isShown ? $0 : nil } ?? item)
        }
    }

    private mutating func nextHeld(at uptime: Uptime) -> (id: RecordID, item: Item)? {
        // The pause grows with the work of a round.
        if review.isEmpty, !held.isEmpty, uptime - reviewedAt >= max(200, Int64(held.count / 20)) {
            review = held.compactMap { $1.restraint.isTransient ? $0 : nil }.sorted()
            reviewedAt = uptime
        }
        while let id = review.popLast() {
            reviewedAt = uptime
            if let item = release(id) { return (id, item) }
        }
        return nil
    }

    mutating func hold(_ id: RecordID, _ item: Item, because restraint: Restraint) { held[id] = (item, restraint) }

    /// Ends the hold on a record, and returns its item.
    @discardableResult
    mutating func release(_ id: RecordID) -> Item? {
        guard !held.isEmpty, let item = held.removeValue(forKey: id)?.item else { return nil }
        if held.isEmpty { held = [:] }
        return item
    }

    /// Drops the held records that a new snapshot has judged.
    /// - Parameter isSkipped: whether a record has changed after the horizon of the snapshot.
    mutating func releaseAll(of kinds: [RecordVersion.Kind], isSkipped: (RecordID) -> Bool) {
        held = held.filter { id, hold in
            !kinds.contains(hold.item.kind) || hold.restraint.isTransient && (hold.item.isFresh || isSkipped(id))
        }
    }
}
