package import BINMessages

// Each node reads the table of another one directly from it, and is then sent each change (GS-61 to GS-64).

/// The table of this node, and its copies of the others.
struct KeyTables: Sendable {
    /// The maximum number of copies, and of readers that are sent changes. Further readers ask once per round.
    static let mostNodes = 128

    var own = KeyTable()
    var copies: [Int32: (generation: Int32, table: KeyTable)] = [:]
    /// The generation in which each reader has asked.
    var readers: [Int32: Int32] = [:]
    /// The version that the readers were sent, and when the next changes are due.
    var pushed: Int32 = 0
    var pushAt = Int64.max
    var latestStamp: Int64 = 0
    /// The changes that the caller has not taken. Beyond 65,536, further ones are left out.
    var changed: [(node: Int32, key: [UInt8])] = []

    mutating func note(_ keys: some Collection<[UInt8]>, of node: Int32) {
        changed += keys.prefix((1 << 16) - changed.count).map { (node, $0) }
    }
}

extension GossipMember {
    /// Sets a key of a user, or deletes it if the value is nil.
    ///
    /// A key without a lifetime goes into the state while that has room, because earlier versions read only the state.
    /// - Parameter replaces: whether the change also ends the values of other nodes. Such a key never goes into the state, so
    ///   it cannot pass for one of the gossip or of failover.
    package mutating func share(
        _ key: [UInt8], _ value: [UInt8]?, lifetime: Duration? = nil, replaces: Bool = false, at now: Instant
    ) throws(GossipStateError) {
        self.now = now
        try checkChange(of: key)
        defer { pushChanges() }
        let isInTable = tables.own.entries[key]?.value != nil
        if !replaces, !isInTable, value.map({ lifetime == nil && stateHasRoom(for: key, $0) }) ?? true {
            return try change(key, to: value, at: now)
        }
        if own.value(GossipKey.table) == nil { try change(GossipKey.table, to: Array("0".utf8), at: now) }
        tables.latestStamp = Swift.max(tables.latestStamp + 1, now.unixSeconds.multiplied(by: 1000))
        let until = value == nil ? nil : lifetime.map { now.advanced(by: $0).nanoseconds }
        try changeTable(
            key, to: KeyTable.Entry(value: value, stamp: tables.latestStamp, until: until ?? .max, replaces: replaces))
        if !replaces { try? change(key, to: nil, at: now) }
    }

    /// Leaves room for the keys by which this node announces its table and its flags.
    private func stateHasRoom(for key: [UInt8], _ value: [UInt8]) -> Bool {
        let announced = [GossipKey.table] + flags.map { GossipKey.own($0.configuration.name) }
        let kept = own.entries.filter { $0.value != nil && $0.key != key && !announced.contains($0.key) }
        let reserve = announced.map { StateEntry(key: $0, version: 0, value: [UInt8](repeating: 0, count: 10)) }
        return fits(kept + reserve + [StateEntry(key: key, version: 0, value: value)])
    }

    private mutating func changeTable(_ key: [UInt8], to entry: KeyTable.Entry) throws(GossipStateError) {
        if tables.own.version == .max {
            renewGeneration(above: generation)
            tables.own.renumber()
            tables.pushed = 0
        }
        try tables.own.change(key, to: entry)
        tables.note([key], of: configuration.node)
        tables.pushAt = Swift.min(tables.pushAt, now.nanoseconds.adding(pushDelay))
    }

    /// Returns the keys of tables that have changed since the last call.
    package mutating func takeTableChanges() -> [(node: Int32, key: [UInt8])] { exchange(&tables.changed, with: []) }

    /// Returns the table of a member; nil if none of its present generation is known.
    func keyTable(at slot: Int) -> KeyTable? {
        guard slot != GossipMember.ownSlot else { return tables.own }
        let record = table.records[slot]
        return tables.copies[record.node].flatMap { $0.generation == record.generation ? $0.table : nil }
    }

    /// Ends expired values, announces the own version, and catches up with the others. Call this once per round.
    mutating func tendTables() {
        tables.note(tables.own.expire(at: now.nanoseconds), of: configuration.node)
        if own.value(GossipKey.table) != nil {
            try? change(GossipKey.table, to: Array("\(tables.own.version)".utf8), at: now)
        }
        for node in tables.copies.keys.sorted() {
            tables.note(tables.copies[node]?.table.expire(at: now.nanoseconds) ?? [], of: node)
            followTable(of: node)
        }
    }

    /// Asks a member for the changes that it has announced. Drops the copy of a member that has restarted, or is forgotten.
    mutating func followTable(of node: Int32) {
        let slot = table.slot(of: node)
        if slot.flatMap(keyTable) == nil { dropTable(of: node) }
        guard let slot, let announced = table.records[slot].value(GossipKey.table) else { return }
        if tables.copies[node] == nil, tables.copies.count < KeyTables.mostNodes {
            tables.copies[node] = (table.records[slot].generation, KeyTable())
        }
        guard let copy = tables.copies[node]?.table, table.records[slot].isPresent else { return }
        let version = Int32(String(decoding: announced, as: UTF8.self)) ?? 0
        if copy.version < Swift.max(version, 1) || copy.isReadAnew { askForTable(at: slot) }
    }

    private mutating func dropTable(of node: Int32) {
        guard let copy = tables.copies.removeValue(forKey: node) else { return }
        tables.note(copy.table.entries.keys, of: node)
    }

    private mutating func askForTable(at slot: Int) {
        let record = table.records[slot]
        var delta = GossipMessage.Delta()
        delta.wants = [Knowledge(table: record.node, record.generation, keyTable(at: slot)?.version ?? 0)]
        send(.delta(delta), toMember: slot, isStream: false)
    }

    private func page(after base: Int32, budget: Int) -> GossipMessage {
        let room = budget - GossipMessage.frame - 12 - MemberUpdate.size
        let (entries, version) = tables.own.page(after: base, budget: room, at: now.nanoseconds)
        let update = MemberUpdate(
            knowledge: Knowledge(table: configuration.node, generation, version), base: base, floor: tables.own.floor,
            entries: entries)
        return .delta(GossipMessage.Delta(hasMore: version < tables.own.version, updates: [update]))
    }

    mutating func pushTable() {
        guard tables.pushAt <= now.nanoseconds else { return }
        let message = page(after: tables.pushed, budget: configuration.limits.datagramBytes)
        (tables.pushed, tables.pushAt) = (tables.own.version, .max)
        for (node, generation) in tables.readers.sorted(by: { $0.key < $1.key }) {
            guard let slot = table.slot(of: node), table.records[slot].generation == generation else {
                // Its next process may be of an earlier version.
                tables.readers[node] = nil
                continue
            }
            if table.records[slot].isPresent { send(message, toMember: slot, isStream: false) }
        }
    }

    mutating func takeTables(_ delta: GossipMessage.Delta, _ origin: Origin) {
        guard delta.updates.count + delta.wants.count == 1,
            delta.wants.allSatisfy({ $0.node == -configuration.node }),
            delta.updates.allSatisfy({ $0.knowledge.node == -origin.node })
        else { return actions.append(.event(.refused(.implausible))) }
        guard let slot = member(origin) else { return }
        if let want = delta.wants.first {
            if tables.readers.count < KeyTables.mostNodes {
                tables.readers[origin.node] = table.records[slot].generation
            }
            let base = want.generation == generation && want.version <= tables.own.version ? want.version : 0
            send(page(after: base, budget: configuration.limits.packetBytes), toMember: slot, isStream: false)
        } else if let update = delta.updates.first {
            take(page: update, isLast: !delta.hasMore, at: slot)
        }
    }

    private mutating func take(page update: MemberUpdate, isLast: Bool, at slot: Int) {
        let node = table.records[slot].node
        guard let (generation, before) = tables.copies[node].map({ ($0.generation, $0.table.version) }),
            generation == update.knowledge.generation
        else { return }
        let changed: [[UInt8]]
        do throws(GossipRefusal) {
            changed =
                try tables.copies[node]?.table.merge(
                    update, isLast: isLast, keyBytes: configuration.limits.keyBytes, at: now.nanoseconds) ?? []
        } catch {
            dropTable(of: node)
            return actions.append(.event(.refused(error)))
        }
        tables.note(changed, of: node)
        for key in changed { giveWay(on: key, to: node) }
        let after = tables.copies[node]?.table.version ?? 0
        if after < update.knowledge.version || (!isLast && after != before) { askForTable(at: slot) }
    }

    /// Deletes the own value of a key that another node has replaced (GS-64).
    private mutating func giveWay(on key: [UInt8], to node: Int32) {
        guard let theirs = tables.copies[node]?.table.entries[key] else { return }
        tables.latestStamp = Swift.max(tables.latestStamp, theirs.stamp)
        guard theirs.replaces, let mine = tables.own.entries[key], mine.replaces, mine.value != nil,
            (mine.stamp, configuration.node) < (theirs.stamp, node)
        else { return }
        try? changeTable(key, to: KeyTable.Entry())
    }
}

extension Knowledge {
    fileprivate init(table node: Int32, _ generation: Int32, _ version: Int32) {
        self.init(node: -node, generation: generation, version: version, standing: Standing(.alive, incarnation: 0))
    }
}
