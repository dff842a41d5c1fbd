package import BINMessages

/// The repairs that make servers equal to the one that an operator has named as right (HE-42), or to those that serve (HE-54).
package struct OperatorPlan: Sendable {
    /// One record that differs.
    private struct Order {
        var entry: LedgerEntry
        var repairs: [(node: Int32, repair: Repair)] = []
    }

    /// The number of records that are left alone, because a log has a later change of them, or no page can hold them.
    package private(set) var skipped = 0
    /// The number of records that are left alone, because a server has a form of them that cannot be read.
    package var unreadable: Int { unreadableIDs.count }
    private var unreadableIDs: Set<RecordID> = []
    private var orders: [RecordID: Order] = [:]
    /// The records of the servers that can be right.
    private let references: [Int32: ServerRecords]
    /// Nil if the operator has named one server.
    private let choice: ServingChoice?
    private let start: Instant

    /// - Parameter start: a time before all snapshots.
    package init(following node: Int32, _ records: ServerRecords, since start: Instant) {
        self.init(following: nil, among: [node: records], since: start)
    }

    package init(following choice: ServingChoice?, among references: [Int32: ServerRecords], since start: Instant) {
        self.choice = choice
        self.references = references
        self.start = start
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
        let packets = records.packets
        for id in Set(references.values.flatMap(\.allIDs) + records.allIDs) {
            let forms = references.mapValues { $0[id] }
            let held = records[id]
            if ([held] + forms.values).contains(where: { $0?.isUnreadable == true }) { unreadableIDs.insert(id) }
            let chosen = choice.map { $0.rightServer(among: forms) } ?? references.keys.first
            guard let node = chosen, node != other, !unreadableIDs.contains(id), let right = forms[node],
                let version = right ?? held, !version.hasExpired(at: start.unixSeconds)
            else { continue }
            let isEqual = right?.sequence == held?.sequence && right.map(packets.route) == held.map(packets.route)
            // Only a reload adds or removes a gateway.
            let isFixed = version.kind == .gateway && (right == nil || held == nil)
            guard !isEqual, !isFixed, isWanted(packets.subject(of: version)) else { continue }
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
