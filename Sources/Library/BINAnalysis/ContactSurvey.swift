package import BINMessages

/// The contacts on which any number of nodes disagree.
///
/// Nodes are read at different times. So a difference counts only if a second reading shows it unchanged.
package struct ContactSurvey: Sendable {
    package struct Difference: Sendable {
        /// The contact on the first node that has it.
        package let contact: Contact
        /// The contact on each node, in the order of the readings; nil where it is missing.
        package let versions: [Contact?]
        /// The fields that differ among the nodes that have the contact.
        package let fields: [ContactComparison.Field]
    }

    package private(set) var differences: [Difference] = []
    /// The number of contacts on each node.
    package let counts: [Int]
    /// The number of differences that were left out, because the contact changed between the readings.
    package private(set) var changed = 0
    private let fields: [ContactComparison.Field]
    private let tolerance: UInt64

    /// - Parameters:
    ///   - readings: the contacts of each node.
    ///   - tolerance: the number of seconds by which times of expiry may differ.
    ///   - time: the Unix time. Each node removes expired contacts at a time of its own, so they do not count.
    package init(
        _ readings: [[Contact]], ignoring ignored: Set<ContactComparison.Field>, tolerance: UInt64 = 0, at time: UInt64
    ) {
        counts = readings.map(\.count)
        fields = ContactComparison.Field.allCases.filter { !ignored.contains($0) }
        self.tolerance = tolerance
        differences = differences(in: readings, at: time)
    }

    /// The addresses of record that a second reading must contain.
    package var suspects: Set<AddressOfRecord> { Set(differences.map(\.contact.aor)) }

    /// Keeps the differences that a second reading shows unchanged.
    package mutating func confirm(with readings: [[Contact]], at time: UInt64) {
        func revisions(_ difference: Difference) -> [Int32?] { difference.versions.map { $0?.cseq } }
        let before = Dictionary(differences.map { (ContactComparison.Key($0.contact), revisions($0)) }) { $1 }
        differences = differences(in: readings, at: time).filter {
            before[ContactComparison.Key($0.contact)] == revisions($0)
        }
        changed += before.count - differences.count
    }

    private func differences(in readings: [[Contact]], at time: UInt64) -> [Difference] {
        var rows: [[Contact?]] = []
        var places: [ContactComparison.Key: Int] = [:]
        for (node, contacts) in readings.enumerated() {
            for contact in contacts {
                let key = ContactComparison.Key(contact)
                let place = places[key] ?? rows.count
                if place == rows.count {
                    places[key] = place
                    rows.append(Array(repeating: nil, count: readings.count))
                }
                rows[place][node] = contact
            }
        }
        return rows.compactMap { versions in
            let present = versions.compactMap { $0 }
            guard let first = present.first, present.contains(where: { $0.isValid(at: time + tolerance) }) else {
                return nil
            }
            let unequal = fields.filter { field in !present.dropFirst().allSatisfy { isEqual(field, first, $0) } }
            guard present.count < versions.count || !unequal.isEmpty else { return nil }
            return Difference(contact: first, versions: versions, fields: unequal)
        }
    }

    private func isEqual(_ field: ContactComparison.Field, _ one: Contact, _ other: Contact) -> Bool {
        guard field == .expires else { return field.isEqual(one, other) }
        return max(one.expires, other.expires) - min(one.expires, other.expires) <= tolerance
    }
}
