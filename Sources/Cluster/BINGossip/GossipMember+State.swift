public import BINMessages
public import BINWire

extension GossipMember {
    /// Sets a key in this node's shared state. A nil value deletes the key.
    public mutating func set(_ key: [UInt8], to value: [UInt8]?, at now: Instant) throws(GossipStateError) {
        self.now = now
        try checkChange(of: key)
        try change(key, to: value, at: now)
        pushChanges()
    }

    func checkChange(of key: [UInt8]) throws(GossipStateError) {
        guard !hasLeft else { throw .hasLeft }
        guard !key.isEmpty, key.count <= configuration.limits.keyBytes, !key.starts(with: GossipKey.ownPrefix),
            key != GossipKey.url
        else { throw .badKey }
    }

    public mutating func set(_ load: NodeLoad, at now: Instant) throws(GossipStateError) {
        self.now = now
        try change(GossipKey.load, to: load.bytes, at: now)
        pushChanges()
    }

    mutating func change(_ key: [UInt8], to value: [UInt8]?, at now: Instant) throws(GossipStateError) {
        let own = self.own
        let old = own.entries.firstIndex { $0.key == key }
        if value == nil, old == nil { return }
        if let old, let value, own.entries[old].value == value { return }
        if let old, value == nil, own.entries[old].value == nil { return }
        var entries = own.entries
        if let old { entries.remove(at: old) }
        guard own.version < .max else {
            // The version numbers are exhausted after two billion changes. They start again in a new generation.
            renumber()
            try change(key, to: value, at: now)
            return
        }
        let entry = StateEntry(key: key, version: own.version + 1, value: value)
        entries.append(entry)
        var floor = own.floor
        // The oldest deletions make room (GS-11).
        while !fits(entries) {
            guard let oldest = entries.firstIndex(where: { $0.value == nil }) else { throw .full }
            floor = entries.remove(at: oldest).version
        }
        table.update(GossipMember.ownSlot) {
            $0.entries = entries
            $0.version = entry.version
            $0.floor = floor
        }
        // Each key has one deletion at most, however often it is set again.
        ownTombstones.removeAll { old in !entries.contains { $0.version == old.version } }
        if value == nil { ownTombstones.append((entry.version, now.nanoseconds)) }
    }

    private mutating func renumber() {
        renewGeneration(above: generation)
        ownTombstones = []
        table.update(GossipMember.ownSlot) { record in
            record.entries.removeAll { $0.value == nil }
            for index in record.entries.indices { record.entries[index].version = Int32(index + 1) }
            record.version = Int32(record.entries.count)
            record.floor = 0
        }
    }

    /// Stops listing the deleted keys of this node after their retention time. The new `floor` tells other members to
    /// do the same.
    mutating func expireTombstones() {
        let age = configuration.timing.tombstoneRetention.wholeNanoseconds
        guard let last = ownTombstones.last(where: { now.nanoseconds.subtractingClamped($0.at) >= age }),
            own.version < .max
        else { return }
        ownTombstones.removeAll { $0.version <= last.version }
        table.update(GossipMember.ownSlot) { record in
            record.floor = last.version
            record.version += 1
            record.entries.removeAll { $0.value == nil && $0.version <= last.version }
        }
    }

    /// Returns the value of a key in the shared state of a member, or nil.
    public func value(_ key: [UInt8], of node: Int32) -> [UInt8]? {
        table.slot(of: node).flatMap { table.records[$0].value(key) }
    }

    /// What this node knows about a member.
    public struct Info: Hashable, Sendable {
        public var node: Int32
        public var status: MemberStatus
        /// A number that rises with each restart of the member.
        package var generation: Int32
        /// The incarnation of the member. It rises when the member contradicts a suspicion.
        package var incarnation: Int32
        /// The last known version of the member's shared state.
        public var version: Int32
        /// The URL of the member; nil if it is unknown or invalid.
        public var url: BINEndpoint?
        /// The suspicion level (φ) after the member's current silence; nil if this node does not watch the member.
        package var phi: Double?
        public var state: [(key: [UInt8], value: [UInt8])] {
            entries.compactMap { entry in entry.value.map { (entry.key, $0) } }
        }
        var entries: [StateEntry]
    }

    /// Returns what this node knows about a member; nil if the member is unknown.
    package func info(of node: Int32, at now: Instant) -> Info? {
        table.slot(of: node).map { info(table.records[$0], now) }
    }

    /// Returns all members, including this node.
    public func members(at now: Instant) -> [Info] { table.records.map { info($0, now) } }

    private func info(_ record: MemberRecord, _ now: Instant) -> Info {
        let watch = watches.first { $0.node == record.node }
        return Info(
            node: record.node, status: record.standing.status, generation: record.generation,
            incarnation: record.standing.incarnation, version: record.version, url: record.url,
            phi: watch.map { $0.phi(at: now.nanoseconds, interval: intervalSeconds) }, entries: record.entries)
    }

    /// The numbers of members that are alive, suspected, down and left, in this order.
    package var countByStatus: [Int] { table.statusCounts }

    /// The number of flags that this node owns.
    package var ownedCount: Int { flags.count { $0.heldFence != nil } }
}
