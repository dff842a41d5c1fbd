package import BINMessages
import BINWire

extension ContactStore {
    /// Returns contacts for sending. Each is matched by URI and Call-ID if its own mode could hit another phone.
    ///
    /// The other phone may be in the store, or among `contacts`.
    /// - Parameter sparesEquivalents: whether a URI that is equivalent, but spelled otherwise, is another phone (UL-5).
    package func narrowing(_ contacts: [Contact], sparesEquivalents: Bool) -> [Contact] {
        let loose = contacts.indices.filter {
            switch contacts[$0].matching {
            case .parameters: true
            case .receiverDefault, .uri: sparesEquivalents
            case .uriAndCallID: false
            }
        }
        guard !loose.isEmpty else { return contacts }
        let batch = Dictionary(grouping: contacts, by: \.aor)
        var narrowed = contacts
        for index in loose {
            let contact = contacts[index]
            let others = siblings(of: contact) + batch[contact.aor, default: []]
            if others.contains(where: contact.looselyMatches) { narrowed[index].matching = .uriAndCallID }
        }
        return narrowed
    }
}

extension Contact {
    /// Returns whether a server can take a contact with another URI for this one, although no named parameter joins them.
    fileprivate func looselyMatches(_ other: Contact) -> Bool {
        let ownTexts = texts
        let otherTexts = other.texts
        let own = SIPURI(ownTexts.bytes(of: record.contact))
        let theirs = SIPURI(otherTexts.bytes(of: other.record.contact))
        guard !own.bytes.isEqual(theirs.bytes) else { return false }
        guard case .parameters(let names) = matching else { return own.means(theirs) }
        // A parameter that either URI lacks counts as equal (UL-4).
        var sharesOne = false
        var lacksOne = false
        for name in names.map(\.wireBytes) {
            let left = unsafe own.value(of: name.span.bytes)
            let right = unsafe theirs.value(of: name.span.bytes)
            if let left, let right {
                guard own.bytes.extracting(left).isEqual(theirs.bytes.extracting(right)) else { return false }
                sharesOne = true
            } else if left != right {
                lacksOne = true
            }
        }
        return lacksOne || !sharesOne
    }
}
