import BINMessages
import BINWire

/// The keys of one node that are not part of its state: those with a lifetime, and those for which the state has no room (GS-61).
package struct KeyTable: Sendable {
    struct Entry: Hashable, Sendable {
        var version: Int32 = 0
        /// Nil after a deletion.
        var value: [UInt8]?
        /// Orders the changes of one key on all nodes.
        var stamp: Int64 = 0
        /// When the value expires, by this node's clock in nanoseconds.
        var until: Int64 = .max
        /// Whether the change ends the earlier values of other nodes (GS-64).
        var replaces = false
    }

    package static let mostKeys = 10_000
    /// The maximum length of all keys and values, and of one value, in bytes.
    package static let mostBytes = 4 << 20
    package static let longestValue = 16_384
    /// The number of deletions above which the older half is forgotten.
    static let mostDeletions = 8192

    private(set) var entries: [[UInt8]: Entry] = [:]
    private(set) var version: Int32 = 0
    /// The version up to which deletions are no longer listed.
    private(set) var floor: Int32 = 0
    /// The number of keys with a value, and their length in bytes.
    private(set) var count = 0
    private var bytes = 0
    private var nextExpiry = Int64.max
    /// For the node's own table: the changes in the order of their versions, including some that were overwritten.
    private var changes: [(version: Int32, key: [UInt8])] = []
    /// For a copy that is read anew: the keys that the node has not confirmed yet.
    private var unconfirmed: Set<[UInt8]> = []

    private mutating func put(_ entry: Entry?, for key: [UInt8]) {
        if let old = entries[key]?.value { (count, bytes) = (count - 1, bytes - key.count - old.count) }
        if let new = entry?.value { (count, bytes) = (count + 1, bytes + key.count + new.count) }
        entries[key] = entry
        nextExpiry = Swift.min(nextExpiry, entry?.until ?? .max)
    }

    /// Turns expired values into deletions, and returns their keys. Each node does so by its own clock.
    mutating func expire(at now: Int64) -> [[UInt8]] {
        guard nextExpiry <= now else { return [] }
        let expired = entries.filter { $0.value.until <= now }
        for (key, var entry) in expired {
            (entry.value, entry.until) = (nil, .max)
            put(entry, for: key)
        }
        nextExpiry = entries.values.lazy.map(\.until).min() ?? .max
        return Array(expired.keys)
    }

    private mutating func raiseFloor(to version: Int32) {
        guard version > floor else { return }
        floor = version
        entries = entries.filter { $0.value.value != nil || $0.value.version > version }
    }

    // MARK: The own table

    /// Sets or deletes a key. The version must be below the largest one.
    mutating func change(_ key: [UInt8], to entry: Entry) throws(GossipStateError) {
        if let value = entry.value {
            let old = entries[key]?.value
            guard value.count <= Self.longestValue, old != nil || count < Self.mostKeys,
                bytes + value.count - (old?.count ?? -key.count) <= Self.mostBytes
            else { throw .full }
        }
        version += 1
        var entry = entry
        entry.version = version
        put(entry, for: key)
        changes.append((version, key))
        if entries.count - count > Self.mostDeletions {
            let deletions = entries.values.filter { $0.value == nil }.map(\.version).sorted()
            raiseFloor(to: deletions[deletions.count - Self.mostDeletions / 2])
        }
        if changes.count > 2 * entries.count + 64 {
            changes.removeAll { [entries] in entries[$0.key]?.version != $0.version }
        }
    }

    /// Starts the versions again, for a new generation.
    mutating func renumber() {
        let old = entries.filter { $0.value.value != nil }.sorted { $0.value.version < $1.value.version }
        self = KeyTable()
        for (key, entry) in old { try? change(key, to: entry) }
    }

    /// Returns the changes after a version that fit into `budget` bytes, but at least one.
    /// - Returns: also the version that a reader has afterwards.
    func page(after base: Int32, budget: Int, at now: Int64) -> (entries: [StateEntry], version: Int32) {
        let low = changes.index(afterAll: { $0.version <= base })
        var (page, size) = ([StateEntry](), 0)
        for (version, key) in changes[low...] {
            guard let entry = entries[key], entry.version == version else { continue }
            let encoded = StateEntry(key: key, version: version, value: entry.encoded(at: now))
            size += encoded.size
            if size > budget, let last = page.last { return (page, last.version) }
            page.append(encoded)
        }
        return (page, version)
    }

    // MARK: Copies

    var isReadAnew: Bool { !unconfirmed.isEmpty }

    /// Applies a page of the node (GS-63). The version stays, or falls to 0, if the page does not continue this copy.
    /// - Returns: the keys that have changed.
    mutating func merge(_ update: MemberUpdate, isLast: Bool, keyBytes: Int, at now: Int64) throws(GossipRefusal)
        -> [[UInt8]]
    {
        guard update.base <= version else { return [] }
        if version > 0, update.floor > Swift.max(version, floor) {
            // Deletions were missed. The values stay in use until the table has been read again.
            (unconfirmed, version) = (Set(entries.keys), 0)
            guard update.base == 0 else { return [] }
        }
        raiseFloor(to: update.floor)
        var changed: [[UInt8]] = []
        for item in update.entries where item.version > version {
            guard (1...keyBytes).contains(item.key.count), let entry = Entry(item, at: now) else { throw .implausible }
            put(entry, for: item.key)
            unconfirmed.remove(item.key)
            changed.append(item.key)
        }
        // Until the last page, a copy can have old and new keys at once.
        guard entries.count <= 3 * (Self.mostKeys + Self.mostDeletions), bytes <= 3 * Self.mostBytes else {
            throw .implausible
        }
        guard update.knowledge.version >= version else { return changed }
        version = update.knowledge.version
        guard isLast else { return changed }
        for key in unconfirmed { put(nil, for: key) }
        return changed + exchange(&unconfirmed, with: [])
    }
}

// A value travels after a byte of flags, its stamp, and the milliseconds that it has left (GS-62).
extension KeyTable.Entry {
    private static let headLength = 17
    /// Stamps and lifetimes stay below this, so that sums cannot overflow.
    private static let limit: UInt64 = 1 << 53

    fileprivate func encoded(at now: Int64) -> [UInt8] {
        let value = until > now ? value : nil
        let left = value == nil || until == .max ? 0 : until.subtractingClamped(now) / 1_000_000 + 1
        return [(replaces ? 1 : 0) | (value == nil ? 2 : 0)] + [UInt8](littleEndian: UInt64(clamping: stamp))
            + [UInt8](littleEndian: UInt64(clamping: left)) + (value ?? [])
    }

    fileprivate init?(_ item: StateEntry, at now: Int64) {
        guard let bytes = item.value, (0...KeyTable.longestValue).contains(bytes.count - Self.headLength) else {
            return nil
        }
        func number(at start: Int) -> Int64 {
            Int64(Swift.min(bytes[start..<start + 8].reversed().reduce(0) { $0 << 8 | UInt64($1) }, Self.limit))
        }
        let (isDeleted, left) = (bytes[0] & 2 != 0, number(at: 9))
        self.init(
            version: item.version, value: isDeleted ? nil : Array(bytes[Self.headLength...]), stamp: number(at: 1),
            until: isDeleted || left == 0 ? .max : now.adding(left.multiplied(by: 1_000_000)),
            replaces: bytes[0] & 1 != 0)
    }
}
