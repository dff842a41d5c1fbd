package import BINCapture
import BINMessages
import BINReplica
import BINWire

/// Compares the phones and calls of several nodes, which a member got in one sync from each.
///
/// The syncs run one after the other. So phones and calls that changed in the meantime are left out.
struct DataComparison: Sendable {
    private struct Source: Hashable {
        var node: Int32
        var capability: String
    }

    private struct Record {
        var name: String
        var holders: Set<Int32>
    }

    private var start: CaptureTime?
    private var replicas: [Source: Replica] = [:]
    /// The records of each capability, by a text that identifies them on every node.
    private var records: [String: [String: Record]] = [:]
    private var counts: [Source: Int] = [:]
    private var finished: [String: Set<Int32>] = [:]
    /// The sockets of the dialogs on each node. A node refuses dialogs on sockets that it does not have.
    private(set) var sockets: [Int32: [String: ObservedCluster.SocketUse]] = [:]
    /// The addresses of record and Call-IDs that live packets named.
    private var changed: Set<String> = []
    private var changes = ReplicaChanges()

    mutating func begin(at time: CaptureTime) {
        self = DataComparison()
        start = time
    }

    mutating func receive(
        _ bytes: RawSpan, _ header: PacketHeader, _ kind: MessageKind, from node: Int32, _ release: Release,
        at time: CaptureTime
    ) {
        guard start != nil, let packet = try? OpenedPacket(bytes, header) else { return }
        switch kind {
        case .syncPacket:
            guard let layout = ClustererLayout.allCases.first(where: { $0.releases.contains(release) }),
                let capability = try? SyncPacket(decoding: packet, in: layout).capability.string(in: bytes)
            else { return }
            let source = Source(node: node, capability: capability)
            var rules = ReplicaConfiguration(release: release, seed: 0)
            rules.hasStrictContacts = true
            rules.refusesOtherVersions = false
            // Takes the replica out of the dictionary, so that it is not copied.
            var replica = replicas.removeValue(forKey: source) ?? Replica(rules)
            // Applies the data at time 0, so that the replica also accepts expired records.
            replica.apply(
                bytes, header, from: node, release: release, at: ReplicaTime(milliseconds: 0), into: &changes)
            changes.removeAll()
            replicas[source] = replica
        default:
            if let name = DataComparison.subject(of: packet, kind, release) { changed.insert(name) }
        }
    }

    /// Returns the address of record or the Call-ID that a live packet changes.
    private static func subject(of packet: OpenedPacket, _ kind: MessageKind, _ release: Release) -> String? {
        func decode<M: Message>(_ message: M.Type) -> M? where M.Layout: CaseIterable {
            M.Layout.allCases.first { M.releases(in: $0).contains(release) }.flatMap {
                try? M(decoding: packet, in: $0)
            }
        }
        let text: Text? =
            switch kind {
            case .aorInsert: decode(AoRInsert.self)?.aor
            case .aorDelete: decode(AoRDelete.self)?.aor
            case .contactInsert: decode(ContactInsert.self)?.record.aor
            case .contactUpdate: decode(ContactUpdate.self)?.record.aor
            case .contactDelete: decode(ContactDelete.self)?.aor
            case .dialogCreated: decode(DialogCreated.self)?.content.callID
            case .dialogUpdated: decode(DialogUpdated.self)?.content.callID
            case .dialogDeleted: decode(DialogDeleted.self)?.callID
            default: nil
            }
        return text?.string(in: packet.bytes)
    }

    /// Reads the records of a node after its sync ended.
    mutating func finish(_ capability: String, of node: Int32) {
        guard let start else { return }
        let source = Source(node: node, capability: capability)
        finished[capability, default: []].insert(node)
        guard let replica = replicas.removeValue(forKey: source) else { return }
        var known = records.removeValue(forKey: capability) ?? [:]
        func add(_ key: String, _ name: String) {
            known[key, default: Record(name: name, holders: [])].holders.insert(node)
            counts[source, default: 0] += 1
        }
        if capability == CapabilityName.contacts {
            // Servers keep expired contacts for up to a minute, and contacts may expire during the comparison.
            let time = UInt64(max(0, start.nanosecondsSinceEpoch / 1_000_000_000)) + 60
            for handle in replica.contacts.registered(at: 0) {
                guard let contact = replica.contacts.copy(of: handle), contact.expires == 0 || contact.expires > time
                else { continue }
                add("\(contact.aor.name)\n\(contact.uri)\n\(contact.callID)", contact.aor.name)
            }
        } else {
            for handle in replica.dialogs.handles {
                guard let dialog = replica.dialogs.dialog(handle) else { continue }
                let callID = dialog.text(\.callID)
                add(callID, callID)
                for socket in Set([dialog.text(\.caller.socket), dialog.text(\.callee.socket)]) where !socket.isEmpty {
                    var use = sockets[node]?[socket] ?? ObservedCluster.SocketUse(first: start, count: 0)
                    use.count += 1
                    sockets[node, default: [:]][socket] = use
                }
            }
        }
        records[capability] = known
    }

    /// Returns the differences, and forgets all data.
    /// - Parameter sites: the SIP addresses of the nodes. Nodes of different sites may have different data.
    mutating func end(at time: CaptureTime, sites: [Int32: String]) -> [LiveObservations.DataDifference] {
        defer { self = DataComparison() }
        return CapabilityRank.sorted(finished.keys).flatMap { capability in
            let groups = Dictionary(grouping: finished[capability] ?? []) { sites[$0] ?? "" }
            return groups.sorted { $0.key < $1.key }.flatMap { compare(capability, of: Set($1), at: time) }
        }
    }

    private func compare(
        _ capability: String, of nodes: Set<Int32>, at time: CaptureTime
    ) -> [LiveObservations.DataDifference] {
        let settled = (records[capability] ?? [:]).values.filter { !changed.contains($0.name) }
        let counts = nodes.map { ($0, self.counts[Source(node: $0, capability: capability)] ?? 0) }
        return LiveObservations.differences(
            of: capability, in: settled.map { ($0.name, $0.holders) }, counts: Dictionary(uniqueKeysWithValues: counts),
            at: time)
    }
}

extension LiveObservations {
    /// Returns the nodes whose records differ from those of most others.
    /// - Parameter counts: the number of records on each compared node.
    package static func differences(
        of capability: String, in records: [(name: String, holders: Set<Int32>)], counts: [Int32: Int],
        at time: CaptureTime
    ) -> [DataDifference] {
        let nodes = Set(counts.keys)
        var missing: [Int32: Set<String>] = [:]
        var surplus: [Int32: Set<String>] = [:]
        for record in records {
            let holders = record.holders.intersection(nodes)
            guard !holders.isEmpty, holders.count < nodes.count else { continue }
            // A record that most nodes lack was removed, and the removal did not reach the others. Of two nodes, the
            // one without the record counts as wrong.
            if holders.count * 2 < nodes.count {
                for node in holders { surplus[node, default: []].insert(record.name) }
            } else {
                for node in nodes.subtracting(holders) { missing[node, default: []].insert(record.name) }
            }
        }
        return Set(missing.keys).union(surplus.keys).sorted().map { node in
            LiveObservations.DataDifference(
                node: node, capability: capability, time: time, missing: (missing[node] ?? []).sorted(),
                surplus: (surplus[node] ?? []).sorted(),
                count: counts[node] ?? 0)
        }
    }
}
