package import BINMessages

// The keys of users, whether they are in the state of a node or in its table.

/// The value that one node has for a key.
package struct SharedKey: Hashable, Sendable {
    package var node: Int32
    /// The status of that node. The value of a node that is down may be outdated.
    package var status: MemberStatus
    package var key: [UInt8]
    package var value: [UInt8]
    /// The time until the value expires; nil without a lifetime.
    package var lifetime: Duration?
}

/// The members that a question is about.
package struct MemberSelection: Sendable {
    package var node: Int32?
    package var site: String?
    package var group: String?

    package init(node: Int32? = nil, site: String? = nil, group: String? = nil) {
        (self.node, self.site, self.group) = (node, site, group)
    }
}

extension GossipMember {
    /// The beginnings and the names of the keys that the gossip, failover and agents use in a state.
    private static let internalPrefixes = ["own/", "off/", "observed/", "failover/", "agent/", "server/"].map {
        Array($0.utf8)
    }
    private static let internalKeys = [GossipKey.url, GossipKey.site, GossipKey.rack, GossipKey.groups, GossipKey.load]

    package func isAlive(_ node: Int32) -> Bool { view(of: node)?.standing.status == .alive }

    /// Returns the ids of the selected members, in ascending order.
    package func nodes(in selection: MemberSelection) -> [Int32] {
        table.records.filter { record in
            record.node == selection.node ?? record.node
                && selection.site.map { record.value(GossipKey.site) ?? [] == Array($0.utf8) } ?? true
                && selection.group.map(groups(of: record.node).contains) ?? true
        }.map(\.node).sorted()
    }

    /// Returns the values of a member, sorted by key.
    /// - Parameter key: nil for all keys.
    package func sharedKeys(of node: Int32, named key: [UInt8]? = nil, at now: Instant) -> [SharedKey] {
        guard let slot = table.slot(of: node) else { return [] }
        let stated = table.records[slot].entries.filter { $0.key == key ?? $0.key && $0.key != GossipKey.table }
        let all = keyTable(at: slot)?.entries ?? [:]
        let tabled = key.map { key in all[key].map { [key: $0] } ?? [:] } ?? all
        return (stated.map { ($0.key, KeyTable.Entry(value: $0.value)) } + tabled.map { ($0.key, $0.value) })
            .compactMap { shared($0, $1, at: slot, now) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    private func shared(_ key: [UInt8], _ entry: KeyTable.Entry, at slot: Int, _ now: Instant) -> SharedKey? {
        guard let value = entry.value, entry.until > now.nanoseconds else { return nil }
        return SharedKey(
            node: table.records[slot].node, status: table.records[slot].standing.status, key: key, value: value,
            lifetime: entry.until == .max ? nil : .nanoseconds(entry.until.subtractingClamped(now.nanoseconds)))
    }

    /// Returns the value of a key that counts: the latest one among the selected members that are present (GS-64).
    /// - Parameter isOfUsers: whether to ignore the keys that the gossip, failover and agents use themselves.
    package func currentValue(
        of key: [UInt8], among selection: MemberSelection = MemberSelection(), isOfUsers: Bool = false, at now: Instant
    ) -> SharedKey? {
        let isHidden =
            isOfUsers && (Self.internalKeys.contains(key) || Self.internalPrefixes.contains { key.starts(with: $0) })
        var best: (slot: Int, entry: KeyTable.Entry)?
        for node in nodes(in: selection) {
            guard let slot = table.slot(of: node), table.records[slot].isPresent else { continue }
            let stated = isHidden ? nil : table.records[slot].value(key).map { KeyTable.Entry(value: $0) }
            let tabled = keyTable(at: slot)?.entries[key].flatMap {
                $0.replaces || $0.value != nil && $0.until > now.nanoseconds ? $0 : nil
            }
            if let entry = tabled ?? stated, entry.stamp >= best?.entry.stamp ?? 0 { best = (slot, entry) }
        }
        return best.flatMap { shared(key, $0.entry, at: $0.slot, now) }
    }

    /// The keys that any member has, or has lately deleted.
    package var knownKeys: Set<[UInt8]> {
        var keys: Set<[UInt8]> = []
        for slot in table.records.indices {
            keys.formUnion(table.records[slot].entries.map(\.key))
            if let entries = keyTable(at: slot)?.entries { keys.formUnion(entries.keys) }
        }
        return keys
    }
}
