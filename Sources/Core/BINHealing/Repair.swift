package import BINReplica
import BINWire

/// A change that an agent makes on its own server.
package struct Repair: Hashable, Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        /// A sync has shown that the server lacks the record.
        case missing
        /// It has shown an earlier version.
        case outdated
        /// It has shown a record that was removed.
        case stale
        /// The link to the server that made the change is broken.
        case carried
        /// Another change can have hit the record by mistake.
        case conflict
        /// The server has restarted.
        case restored
    }

    package let kind: ClusterRecord.Kind
    package let isRemoval: Bool
    package let reason: Reason
    /// The node whose server has made the change; nil if it is unknown.
    package let origin: Int32?
    package let packets: [[UInt8]]
    private let key: RecordVersion.Key

    init(_ entry: LedgerEntry, isRemoval: Bool, _ reason: Reason, packets: [[UInt8]]) {
        (kind, key, origin) = (entry.version.kind, entry.key, entry.isFound || entry.origin == 0 ? nil : entry.origin)
        (self.isRemoval, self.reason, self.packets) = (isRemoval, reason, packets)
    }

    package var callID: String { String(wire: kind == .contact ? key.instance : key.name) }
    /// The address of record and the URI of a contact; nil for a dialog.
    package var contact: (aor: String, uri: String)? {
        guard kind == .contact else { return nil }
        return (String(wire: Array(key.group.name.drop { $0 != 0 }.dropFirst())), String(wire: key.name))
    }
}
