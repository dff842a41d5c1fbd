package import BINMessages

/// The repairs that make servers equal to the one that an operator has named as right (HE-42).
package struct OperatorPlan: Sendable {
    /// One record that differs.
    private struct Order {
        var entry: LedgerEntry
        var repairs: [(node: Int32, repair: Repair)] = []
    }

    /// The number of records that are left alone, because a log has a later change of them, or no page can hold them.
    package private(set) var skipped = 0
    private var orders: [RecordID: Order] = [:]
    private let node: Int32
    private let reference: ServerRecords
    private let start: Instant

    /// - Parameter start: a time before all snapshots.
    package init(following node: Int32, _ records: ServerRecords, since start: Instant) {
        self.node = node
        self.start = start
        reference = records
    }

    package var repairs: [(node: Int32, repair: Repair)] {
        func rank(_ node: Int32, _ repair: Repair) -> (Int32, String, String, String, String) {
            let subject = repair.subject
            return (
                node, subject.kind.rawValue, subject.aor ?? subject.name ?? "", subject.contact ?? "",
                subject.callID ?? ""
            )
        }
        return orders.values.flatMap(\.repairs).sorted { rank($0.node, $0.repair) < rank($1.node, $1.repair) }
    }

    /// Adds the differences of one more server.
    package mutating func compare(_ records: ServerRecords, of other: Int32, where isWanted: (Repair.Subject) -> Bool) {
        let packets = reference.packets
        for id in reference.allIDs + records.allIDs.filter({ !reference.has($0) }) {
            let right = reference[id]
            let held = records[id]
            guard let version = right ?? held, !version.hasExpired(at: start.unixSeconds) else { continue }
            if let right, let held {
                if right.sequence == held.sequence, packets.route(of: right) == packets.route(of: held) { continue }
            } else if version.kind == .gateway {
                // Only a reload adds or removes a gateway.
                continue
            }
            guard isWanted(packets.subject(of: version)), orders[id]?.repairs.last?.node != other else { continue }
            var order = orders[id] ?? Order(entry: LedgerEntry(version, origin: node, time: 0))
            if right == nil { order.entry = order.entry.ended(.ordered) }
            order.entry.highestSequence = max(order.entry.highestSequence, held?.sequence ?? 0)
            order.entry.highestModified = max(order.entry.highestModified, held?.modified ?? 0)
            var repair = packets.repair(of: order.entry, right == nil ? .stale : held == nil ? .missing : .outdated)
            repair.justification = .order(following: node)
            order.repairs.append((other, repair))
            orders[id] = order
        }
    }

    /// Drops the records whose group has changed around the snapshots, and returns the entries of the others.
    mutating func entries(beside ledger: Ledger, _ clock: ClusterClock) -> [LedgerEntry] {
        let horizon = clock.time(of: Uptime(start) + -LedgerEntry.tolerance)
        let count = orders.count
        orders = orders.filter { _, order in
            order.entry.version.packet.count <= LedgerEntry.packetLimit
                && ledger.entries(in: order.entry.key.group) { !$0.isFound && $0.latestTime >= horizon }.isEmpty
        }
        skipped += count - orders.count
        return orders.sorted { $0.key < $1.key }.map { _, order in
            var entry = order.entry
            // A change that is still on its way must win.
            entry.time = max(horizon, clock.now - Periods.transit)
            entry.isOrdered = true
            entry.isMissing = true
            return entry
        }
    }
}
