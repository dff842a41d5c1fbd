extension ContactStore {
    /// The hashes of all contacts. Without ``ReplicaConfiguration/keepsHashes``, this reads all contacts.
    package var hashes: RecordHashes {
        if let keptHashes { return keptHashes }
        var hashes = RecordHashes()
        forEachAoR { for contact in contacts(of: $0) { hashes.insert(hashItem(contact.place)) } }
        return hashes
    }

    /// Returns the name of the address of record for an item of ``hashes``.
    package func name(of item: RecordHashes.Item) -> String {
        name(of: handle(aor: arena.load32(item.place, ContactField.aor))) ?? ""
    }

    /// Call this after a record has got its fields.
    /// - Parameter known: the hash of the contact, if URI and Call-ID have not changed since it was unlinked.
    mutating func linkHash(_ place: UInt32, known: UInt64? = nil) {
        guard keptHashes != nil, marks(place).contains(.live) else { return }
        let item = hashItem(place, known: known)
        keptHashes?.insert(item)
    }

    /// Call this before a record changes or goes. Returns its hash, if one was kept.
    @discardableResult
    mutating func unlinkHash(_ place: UInt32) -> UInt64? {
        guard keptHashes != nil, marks(place).contains(.live) else { return nil }
        let item = RecordHashes.Item(hash: hash(ofContact: place), place: place, expires: view(at: place).expires)
        keptHashes?.remove(item)
        return item.hash
    }

    mutating func linkPosition(_ aor: UInt32) {
        guard keptPositions != nil else { return }
        let position = hash(naming: aor).value
        keptPositions?.insert(position, aor)
    }

    mutating func unlinkPosition(_ aor: UInt32) {
        guard keptPositions != nil else { return }
        let position = hash(naming: aor).value
        keptPositions?.remove(position, aor)
    }

    /// The addresses of record in an order that is the same in each process (AG-13).
    var positions: HashOrder {
        if let keptPositions { return keptPositions }
        var positions = HashOrder()
        aors.forEach { positions.insert(hash(naming: $0).value, $0) }
        return positions
    }

    private func hash(naming place: UInt32) -> TextsHash {
        let aor = AoRView(unchecked: arena.bytes(at: place))
        let domain = domains[Int(aor.domain)]
        var hash = TextsHash()
        unsafe hash.append(domain.span.bytes)
        hash.append(aor.name)
        return hash
    }

    private func hash(ofContact place: UInt32) -> UInt64 {
        let contact = view(at: place)
        var hash = hash(naming: arena.load32(place, ContactField.aor))
        hash.append(contact.uri)
        hash.append(contact.callID)
        return hash.value
    }

    private func hashItem(_ place: UInt32, known: UInt64? = nil) -> RecordHashes.Item {
        let identity = known ?? hash(ofContact: place)
        let contact = view(at: place)
        var route = TextsHash()
        route.append(contact.received)
        route.append(contact.path)
        var item = RecordHashes.Item(hash: identity, place: place, expires: contact.expires)
        // Without the identity, two phones that swap their ports would leave the sum unchanged.
        item.route = route.value(with: identity ^ UInt64(UInt32(bitPattern: contact.methods)))
        return item
    }
}
