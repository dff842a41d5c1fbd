import BINMessages
import BINWire

/// The forms in which servers have named their phones. No packet tells their parameter `use_domain` (UL-51).
package struct AoRForms: Sendable {
    /// The end of the Call-IDs that this project makes up. The names of such contacts may be wrong.
    package static let ownCallIDSuffix = "@opensips-bin"

    private var hasDomains = false
    private var hasBareNames = false

    package init() {}

    /// Whether the servers name phones `user@domain`; nil if they have shown neither form, or both.
    package var usesDomains: Bool? { hasDomains == hasBareNames ? nil : hasDomains }

    mutating func learn(from changes: ReplicaChanges, in store: borrowing ContactStore) {
        for change in changes.changes where change.action == .inserted {
            guard case .contact(let contact?, let aor?) = change.subject, let aor = store.aor(aor) else { continue }
            let hasDomain = aor.name.contains(UInt8(ascii: "@"), in: Text(0..<aor.name.byteCount))
            guard hasDomain ? !hasDomains : !hasBareNames, let contact = store.contact(contact),
                !contact.callID.array.reversed().starts(with: Self.ownCallIDSuffix.utf8.reversed())
            else { continue }
            if hasDomain { hasDomains = true } else { hasBareNames = true }
        }
    }
}
