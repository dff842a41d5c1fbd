package import BINMessages

/// The contacts that have expired lately. A server keeps them until its timer runs, and ignores their insert (UL-33).
package struct LapsedContacts: Sendable {
    private var recent: Set<ContactID> = []
    private var earlier: Set<ContactID> = []
    private var turnedAt = Duration.zero

    /// Ten times the default interval of that timer.
    private static let memory = Duration.seconds(600)
    private static let limit = 1 << 20

    package init() {}

    package func contains(_ contact: Contact) -> Bool {
        guard !recent.isEmpty || !earlier.isEmpty else { return false }
        let id = Self.id(of: contact)
        return recent.contains(id) || earlier.contains(id)
    }

    mutating func note(_ changes: ReplicaChanges, in store: borrowing ContactStore, at uptime: Duration) {
        for change in changes.changes where change.action == .expired {
            guard case .contact(let handle?, _) = change.subject, let contact = store.exactCopy(of: handle) else {
                continue
            }
            insert(contact, at: uptime)
        }
    }

    private mutating func insert(_ contact: Contact, at uptime: Duration) {
        if uptime - turnedAt > Self.memory || recent.count >= Self.limit {
            (earlier, recent, turnedAt) = (recent, [], uptime)
        }
        recent.insert(Self.id(of: contact))
    }

    private static func id(of contact: Contact) -> ContactID { ContactID(of: contact.uri, in: contact.aor.name) }
}
