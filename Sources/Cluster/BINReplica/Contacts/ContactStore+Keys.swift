import BINWire

/// The offsets of links in the units before the record of a contact.
///
/// Only stores with ``ContactStore/hasContactIndexes`` have these units. Contacts with the same URI or Call-ID form a linked list, and
/// the index refers to the first one. Index and links contain the places of these units.
private enum KeyField {
    /// The offset of two links: to the next and to the previous contact with the same URI.
    static let uriNext = 0
    /// The offset of two links: to the next and to the previous contact with the same Call-ID.
    static let callNext = 8
    static let units = UInt32(16 / RecordArena.unit)
}

extension ContactStore {
    /// Returns the contacts with a URI, including expired ones (see ``ReplicaConfiguration/hasContactIndexes``).
    public func contacts(uri: RawSpan) -> [ContactHandle] { contacts(.uri, uri, uris, KeyField.uriNext) }

    public func contacts(uri: String) -> [ContactHandle] { unsafe contacts(uri: Array(uri.utf8).span.bytes) }

    /// Returns the contacts with a Call-ID, including expired ones (see ``ReplicaConfiguration/hasContactIndexes``).
    public func contacts(callID: RawSpan) -> [ContactHandle] { contacts(.callID, callID, calls, KeyField.callNext) }

    public func contacts(callID: String) -> [ContactHandle] { unsafe contacts(callID: Array(callID.utf8).span.bytes) }

    private func contacts(_ text: ContactText, _ key: RawSpan, _ index: RecordIndex, _ link: Int) -> [ContactHandle] {
        if hasContactIndexes {
            return chain(first(in: index, keys.hash(key), text, key) ?? 0, link, contactsAfter: linkUnits)
        }
        var handles: [ContactHandle] = []
        forEachAoR { aor in
            handles += contacts(of: aor).filter { contact($0)?.text(text).isEqual(key) == true }
        }
        return handles
    }

    /// The number of units with links before the record of each contact.
    var linkUnits: Int { hasContactIndexes ? Int(KeyField.units) : 0 }

    /// Adds a contact to the indexes by URI and Call-ID. Returns false if an index has no space.
    mutating func linkKeys(_ contact: UInt32) -> Bool {
        guard hasContactIndexes else { return true }
        let place = contact - KeyField.units
        let uri = keys.hash(view(at: contact).uri)
        let call = keys.hash(view(at: contact).callID)
        guard uris.hasRoom(uri), calls.hasRoom(call) else { return false }
        let firstURI = first(in: uris, uri, .uri, view(at: contact).uri)
        ContactStore.link(place, before: firstURI, uri, KeyField.uriNext, &uris, &arena)
        let firstCall = first(in: calls, call, .callID, view(at: contact).callID)
        ContactStore.link(place, before: firstCall, call, KeyField.callNext, &calls, &arena)
        return true
    }

    mutating func unlinkKeys(_ contact: UInt32) {
        guard hasContactIndexes else { return }
        let uri = keys.hash(view(at: contact).uri)
        let call = keys.hash(view(at: contact).callID)
        ContactStore.unlink(contact - KeyField.units, uri, KeyField.uriNext, &uris, &arena)
        ContactStore.unlink(contact - KeyField.units, call, KeyField.callNext, &calls, &arena)
    }

    /// Returns the place of the first contact whose field `text` equals `key`.
    private func first(
        in index: borrowing RecordIndex, _ hash: UInt32, _ text: ContactText, _ key: RawSpan
    ) -> UInt32? {
        var search = index.search(hash)
        while let place = index.next(&search) {
            if view(at: place + KeyField.units).text(text).isEqual(key) { return place }
        }
        return nil
    }

    private static func link(
        _ place: UInt32, before first: UInt32?, _ hash: UInt32, _ link: Int, _ index: inout RecordIndex,
        _ arena: inout RecordArena
    ) {
        arena.link(place, before: first ?? 0, link)
        if let first { index.replace(hash, first, by: place) } else { _ = index.insert(hash, place) }
    }

    private static func unlink(
        _ place: UInt32, _ hash: UInt32, _ link: Int, _ index: inout RecordIndex, _ arena: inout RecordArena
    ) {
        let (next, previous) = arena.unlink(place, link)
        guard previous == 0 else { return }
        if next != 0 { index.replace(hash, place, by: next) } else { index.remove(hash, place) }
    }
}
