package import BINMessages
import BINWire

extension ContactStore {
    /// The number of seconds by which a listed time can differ from that in a packet (MI-8).
    static let listTolerance: UInt64 = 3

    /// Returns a listed contact with the fields of its stored copy that lists do not show (MI-10).
    package func completing(_ listed: Contact) -> Contact {
        guard let known = twin(of: listed).flatMap(exactCopy) else { return listed }
        var contact = listed
        // Another CSeq means a REGISTER that only the list shows.
        let isSameRequest = known.cseq == listed.cseq
        if isSameRequest {
            contact.lastModified = known.lastModified
            let difference = max(known.expires, listed.expires) - min(known.expires, listed.expires)
            if difference <= Self.listTolerance { contact.expires = known.expires }
        }
        // Lists have the address instead of the tag, and nothing for a socket of another server.
        if !known.record.socket.isEmpty, isSameRequest || listed.record.socket.isEmpty { contact.socket = known.socket }
        // Servers, too, keep the key/values through an update without any (UL-11).
        if listed.record.keyValues.isEmpty, !known.record.keyValues.isEmpty { contact.keyValues = known.keyValues }
        let (own, old) = (listed.branchFlags, known.branchFlags)
        if isSameRequest || (!own.names.isEmpty && own.names == old.names) { contact.branchFlags.bits = old.bits }
        return contact
    }

    /// Gives the contacts of a sync packet the sockets of their copies in `known`. A server has none for the phones of others.
    mutating func keepSockets(of known: borrowing ContactStore, after changes: borrowing ReplicaChanges) {
        guard known.count > 0 else { return }
        for change in changes.changes {
            guard case .contact(let handle?, _) = change.subject, contact(handle)?.socket.isEmpty == true,
                let twin = exactCopy(of: handle).flatMap(known.twin).flatMap(known.exactCopy)
            else { continue }
            keepSocket(of: twin)
        }
    }

    /// Gives the stored copy of a contact its socket. Returns whether that was missing.
    @discardableResult
    mutating func keepSocket(of known: Contact) -> Bool {
        guard !known.record.socket.isEmpty, let handle = twin(of: known), contact(handle)?.socket.isEmpty == true,
            let record = exactCopy(of: handle)?.record, let sender = contact(handle)?.sender
        else { return false }
        keepRecord(handle.place)
        var texts = ContactTexts(known.record)
        for index in 0..<ContactText.count where index != ContactText.socket.rawValue {
            unsafe texts.keep(at: index, of: scratch.span.bytes)
        }
        let (aor, packet) = (arena.load32(handle.place, ContactField.aor), known.texts.bytes)
        let place = try? unsafe rewrite(
            handle.place, of: aor, ContactNumbers(record, sender: sender), texts, keepsKeys: true,
            packet: packet.span.bytes, due: record.expires)
        reclaim()
        return place != nil
    }

    /// Returns the stored contact with the AoR, the URI and the Call-ID of a value.
    func twin(of listed: Contact) -> ContactHandle? {
        let (texts, record) = (listed.texts, listed.record)
        guard let aor = addressOfRecord(texts.bytes(of: record.aor), domain: texts.bytes(of: record.domain)) else {
            return nil
        }
        for handle in contacts(of: aor) {
            guard let view = contact(handle) else { continue }
            if view.uri.isEqual(texts.bytes(of: record.contact)), view.callID.isEqual(texts.bytes(of: record.callID)) {
                return handle
            }
        }
        return nil
    }
}
