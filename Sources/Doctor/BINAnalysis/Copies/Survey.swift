package import BINCapture
import BINMessages
package import BINReplica

/// The contacts or answered calls on which any number of nodes disagree.
///
/// Nodes are read at different times. So a difference counts only if a second reading shows it unchanged.
package struct Survey: Sendable {
    package struct Difference: Sendable {
        /// The record on the first node that has it.
        package let record: ClusterRecord
        /// The record on each node; nil where it is missing.
        package let versions: [ClusterRecord?]
        /// The fields that differ among the nodes that have a contact.
        package let fields: [ContactComparison.Field]
        fileprivate let id: ClusterRecord.ID

        /// The address of record, or the Call-ID of a dialog.
        package var name: String { id.parts[record.kind == .contact ? 1 : 0] }

        fileprivate var revisions: [Int32?] {
            versions.map { $0.map { if case .contact(let contact) = $0 { contact.cseq } else { 0 } } }
        }
    }

    package let kind: ClusterRecord.Kind
    package private(set) var differences: [Difference] = []
    /// The number of records on each node.
    package private(set) var counts: [Int] = []
    /// The number of differences that were left out, because the record changed between the readings.
    package private(set) var changed = 0
    private let ids: [Int32]
    private let fields: [ContactComparison.Field]
    private let tolerance: UInt64

    /// Each node removes expired contacts at a time of its own, so those that have expired at the time of `data` do not count.
    /// - Parameters:
    ///   - fields: the fields of contacts to compare.
    ///   - tolerance: the number of seconds by which times of expiry may differ.
    package init(
        of kind: ClusterRecord.Kind, in data: ClusterData, comparing fields: [ContactComparison.Field] = [],
        tolerance: UInt64 = 0
    ) {
        (self.kind, ids, self.fields, self.tolerance) = (kind, data.nodes.map(\.id), fields, tolerance)
        (differences, counts) = compare(data)
    }

    /// Keeps the differences that a second reading shows unchanged. It must have at least their records.
    package mutating func confirm(with data: ClusterData) {
        let before = Dictionary(differences.map { ($0.id, $0.revisions) }) { $1 }
        differences = compare(data).differences.filter { before[$0.id] == $0.revisions }
        changed += max(0, before.count - differences.count)
    }

    private func compare(_ data: ClusterData) -> (differences: [Difference], counts: [Int]) {
        var (found, counts) = ([Difference](), data.nodes.map { _ in 0 })
        func note(_ copies: [(node: Int, record: ClusterRecord)], _ unequal: [ContactComparison.Field]) {
            guard let first = copies.first?.record, copies.count < counts.count || !unequal.isEmpty else { return }
            let versions = counts.indices.map { node in copies.first { $0.node == node }?.record }
            found.append(Difference(record: first, versions: versions, fields: unequal, id: data.id(of: first)))
        }
        guard kind == .contact else {
            for copies in data.dialogCopies(where: { (3...4).contains($0.state.state) }) {
                for copy in copies { counts[copy.node] += 1 }
                note(copies.map { ($0.node, .dialog($0.dialog)) }, [])
            }
            return (found, counts)
        }
        let time = ReplicaTime(data.time).seconds + tolerance
        data.forEachContact(at: 0) { _, copies in
            for copy in copies { counts[copy.node] += 1 }
            guard copies.count < counts.count || !fields.isEmpty else { return true }
            let contacts = copies.compactMap { data.nodes[$0.node].contacts.copy(of: $0.handle) }
            guard contacts.contains(where: { $0.isValid(at: time) }) else { return true }
            note(zip(copies, contacts).map { ($0.node, .contact($1)) }, fields.differing(in: contacts, by: tolerance))
            return true
        }
        return (found, counts)
    }

    /// Returns the nodes whose records differ from those of most others.
    package func outliers(at time: CaptureTime) -> [LiveObservations.DataDifference] {
        LiveObservations.DataDifference.outliers(
            of: kind, among: Array(zip(ids, counts)), differences.map { ($0.name, $0.versions.map { $0 != nil }) },
            at: time)
    }
}

extension LiveObservations.DataDifference {
    /// Creates the difference of records that have ended elsewhere, and that a node keeps until a Unix time.
    package init(
        leftovers names: [String], of kind: ClusterRecord.Kind, on node: Int32, until: UInt32, at time: CaptureTime
    ) {
        self.init(
            node: node, capability: kind.capability, time: time, missing: [], surplus: names.sorted(),
            count: names.count)
        end = CaptureTime(nanosecondsSinceEpoch: Int64(until) * 1_000_000_000)
    }

    /// Returns the nodes whose records differ from those of most others.
    /// - Parameters:
    ///   - nodes: the nodes with their numbers of records.
    ///   - records: the records that not all nodes have, each with one value per node.
    package static func outliers(
        of kind: ClusterRecord.Kind, among nodes: [(id: Int32, count: Int)],
        _ records: [(name: String, isHeld: [Bool])], at time: CaptureTime
    ) -> [Self] {
        var (missing, surplus) = (nodes.map { _ in Set<String>() }, nodes.map { _ in Set<String>() })
        var opponents = nodes.map { _ in Set<Int32>() }
        for record in records {
            // A record that most nodes lack was removed, and the removal did not reach the others. Of two nodes, the
            // one without the record counts as wrong.
            let isRemoved = record.isHeld.count { $0 } * 2 < nodes.count
            let holders = zip(nodes, record.isHeld).filter { $1 }.map { node, _ in node.id }
            for (node, isHeld) in record.isHeld.enumerated() {
                if holders.count * 2 == nodes.count, !isHeld { opponents[node].formUnion(holders) }
                if isRemoved, isHeld { surplus[node].insert(record.name) }
                if !isRemoved, !isHeld { missing[node].insert(record.name) }
            }
        }
        return nodes.indices.filter { !missing[$0].isEmpty || !surplus[$0].isEmpty }.map {
            Self(
                node: nodes[$0].id, capability: kind.capability, time: time, missing: missing[$0].sorted(),
                surplus: surplus[$0].sorted(), count: nodes[$0].count, opponents: opponents[$0])
        }.sorted { $0.node < $1.node }
    }
}
