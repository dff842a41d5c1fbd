package import BINMessages
import BINWire

extension ContactStore {
    /// The number of seconds by which a listed time can differ from that in a packet (MI-8).
    static let listTolerance: UInt64 = 3

    /// Returns a listed contact with the fields of its stored copy that lists do not show (MI-10).
    package func completing(_ listed: Contact) -> Contact {
        guard let known = twin(of: listed) else { return listed }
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

    private func twin(of listed: Contact) -> Contact? {
        let (texts, record) = (listed.texts, listed.record)
        guard let aor = addressOfRecord(texts.bytes(of: record.aor), domain: texts.bytes(of: record.domain)) else {
            return nil
        }
        for handle in contacts(of: aor) {
            guard let view = contact(handle) else { continue }
            if view.uri.isEqual(texts.bytes(of: record.contact)), view.callID.isEqual(texts.bytes(of: record.callID)) {
                return exactCopy(of: handle)
            }
        }
        return nil
    }
}
