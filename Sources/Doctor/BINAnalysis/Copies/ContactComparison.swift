package import BINMessages
import BINReplica

/// The differences between the contacts of two nodes. Table, address of record, URI and Call-ID identify a contact.
package struct ContactComparison: Sendable {
    /// A field to compare. The raw value is the name of the field in Spec/usrloc.md.
    package enum Field: String, CaseIterable, Sendable {
        case userAgent, path, received, instance, expires, q, cseq, flags, methods, lastModified
        case contactID = "contactId"
        case attributes = "attr"
        case socket = "sock"
        case branchFlags = "cflags"
        case keyValues = "kv"

        /// Returns the fields that each node sets itself. They may differ between nodes that are in sync.
        package static func local(to release: Release) -> Set<Field> {
            let hasOwnIDs = release < Release(2, 4, 3) || ContactRules(release).contactIDs == .recomputed
            return hasOwnIDs ? [.socket, .lastModified, .contactID] : [.socket, .lastModified]
        }

        fileprivate func isEqual(_ first: Contact, _ second: Contact) -> Bool {
            switch self {
            case .userAgent: first.userAgent == second.userAgent
            case .path: first.path == second.path
            case .received: first.received == second.received
            case .instance: first.instance == second.instance
            case .expires: first.expires == second.expires
            case .q: first.q == second.q
            case .cseq: first.cseq == second.cseq
            // With `skip_replicated_db_ops`, each server marks the contacts of the others as memory-only.
            case .flags: first.flags.subtracting(.memoryOnly) == second.flags.subtracting(.memoryOnly)
            case .methods: first.methods == second.methods
            case .lastModified: first.lastModified == second.lastModified
            case .contactID: first.id == second.id
            case .attributes: first.attributes == second.attributes
            case .socket: first.socket == second.socket
            // The order of the names depends on the script of each server.
            case .branchFlags:
                first.branchFlags.bits == second.branchFlags.bits
                    && Set(first.branchFlags.names) == Set(second.branchFlags.names)
            case .keyValues: first.keyValues == second.keyValues
            }
        }
    }

    package enum Difference: Sendable {
        /// Only the first node has this contact.
        case onlyFirst(Contact)
        /// Only the second node has this contact.
        case onlySecond(Contact)
        /// Both nodes have the contact, with different values in some fields.
        case fields([Field], first: Contact, second: Contact)
    }

    /// The differences, in the order of the first node's contacts. Contacts only on the second node come last.
    package private(set) var differences: [Difference] = []

    /// Compares the contacts of two nodes, except for the `ignored` fields.
    package init(_ first: [Contact], _ second: [Contact], ignoring ignored: Set<Field> = []) {
        let fields = Field.allCases.filter { !ignored.contains($0) }
        var others = Dictionary(
            second.map { (ClusterRecord.contact($0).id, $0) }, uniquingKeysWith: { first, _ in first })
        for contact in first {
            guard let other = others.removeValue(forKey: ClusterRecord.contact(contact).id) else {
                differences.append(.onlyFirst(contact))
                continue
            }
            let changed = fields.differing(in: [contact, other])
            if !changed.isEmpty { differences.append(.fields(changed, first: contact, second: other)) }
        }
        for contact in second where others.removeValue(forKey: ClusterRecord.contact(contact).id) != nil {
            differences.append(.onlySecond(contact))
        }
    }
}

extension [ContactComparison.Field] {
    /// Returns those of these fields in which versions of a contact differ.
    /// - Parameter tolerance: the number of seconds by which times of expiry may differ.
    package func differing(in versions: [Contact], by tolerance: UInt64 = 0) -> Self {
        guard let first = versions.first else { return [] }
        return filter { field in
            versions.dropFirst().contains { other in
                guard field == .expires else { return !field.isEqual(first, other) }
                return Swift.max(first.expires, other.expires) - Swift.min(first.expires, other.expires) > tolerance
            }
        }
    }
}
