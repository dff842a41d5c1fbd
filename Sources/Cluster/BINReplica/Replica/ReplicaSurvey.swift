import BINMessages
import BINWire

/// Collects facts about the records of a replica in small steps, so that a large one is never locked for long.
package struct ReplicaSurvey: Sendable {
    package struct Result: Sendable {
        package var sockets = RecordSockets()
        package var connected = ConnectedPhones()
        package var unusual = UnusualRecords()
    }

    private var found = Result()
    /// The position of the next address of record; nil after the last one.
    private var nextAddress: UInt64? = 0
    private var readDialogs = 0

    package init() {}

    /// Reads up to `count` addresses of record and as many dialogs. Returns the result after the last ones, and begins anew.
    /// - Parameter seconds: the present, in seconds since 1970.
    package mutating func advance(in replica: Replica, by count: Int, at seconds: UInt64) -> Result? {
        advance(in: replica.contacts, replica.dialogs, by: count, at: seconds)
    }

    /// Reads all records at once.
    package static func of(_ contacts: ContactStore, _ dialogs: DialogStore, at seconds: UInt64) -> Result {
        var survey = ReplicaSurvey()
        return survey.advance(in: contacts, dialogs, by: .max, at: seconds) ?? survey.found
    }

    private mutating func advance(
        in contacts: ContactStore, _ dialogs: DialogStore, by count: Int, at seconds: UInt64
    ) -> Result? {
        readContacts(of: contacts, count, at: seconds)
        for dialog in dialogs.dialogs.values.dropFirst(readDialogs).prefix(count) {
            readDialogs += 1
            guard dialog.stage != .ended else { continue }
            let tag = dialog.sharingTag
            found.unusual.note(dialog)
            found.sockets.add(dialog.text(\.caller.socket), isDialog: true, tag: tag)
            found.sockets.add(dialog.text(\.callee.socket), isDialog: true, tag: tag)
        }
        guard nextAddress == nil, readDialogs >= dialogs.count else { return nil }
        return exchange(&self, with: ReplicaSurvey()).found
    }

    private mutating func readContacts(of store: ContactStore, _ count: Int, at seconds: UInt64) {
        guard let first = nextAddress.take() else { return }
        var rest = count
        // Most contacts have the socket of the previous one, which saves a string for each.
        var previous: [UInt8] = []
        store.forEachAddress(from: first, containing: nil, at: seconds) { position, aor in
            guard rest > 0 || position == first else {
                nextAddress = position
                return false
            }
            rest -= 1
            for handle in store.contacts(of: aor) {
                guard let contact = store.contact(handle), contact.isValid(at: seconds),
                    !contact.keyValues.isEmpty || !contact.socket.isEqual(previous) || contact.needsConnection
                else { continue }
                if !KeyValues.isReadable(contact.keyValues) {
                    found.unusual.add(.unreadableContact, named: store.name(of: aor) ?? "")
                }
                previous = contact.socket.array
                let socket = String(decoding: previous, as: UTF8.self)
                found.sockets.add(socket, isDialog: false, tag: contact.sharingTag)
                guard contact.needsConnection else { continue }
                found.sockets.addConnectedContact(at: socket)
                found.connected.add(contact)
            }
            return true
        }
    }
}
