import BINWire

extension ReplicationProducer {
    private var contactLayout: ContactLayout {
        get throws(ProductionFailure) {
            guard let layout = layouts.contact else { throw .unknownRelease(release) }
            return layout
        }
    }

    // MARK: Packets as new arrays

    /// Returns the packet for a newly registered contact.
    public mutating func insert(_ contact: Contact) throws(ProductionFailure) -> [UInt8] {
        try writeInsert(contact)
        return takePacket()
    }

    /// Returns the packet for a refreshed or changed contact. Receivers ignore the packet if its CSeq number is lower
    /// than the stored one (UL-34).
    public mutating func update(_ contact: Contact) throws(ProductionFailure) -> [UInt8] {
        try writeUpdate(contact)
        return takePacket()
    }

    /// Returns the packet for a deleted contact. Servers do not announce contacts that expire (UL-22).
    public mutating func delete(_ key: ContactKey) throws(ProductionFailure) -> [UInt8] {
        try writeDelete(key)
        return takePacket()
    }

    /// Returns the packet for a new AoR. Send it before the insert of its first contact (UL-21).
    public mutating func insert(_ record: AoRRecord) throws(ProductionFailure) -> [UInt8] {
        try writeInsert(record)
        return takePacket()
    }

    /// Returns the packet for a deleted AoR. Before it, send the packets that delete its contacts (UL-21).
    public mutating func delete(_ aor: AddressOfRecord) throws(ProductionFailure) -> [UInt8] {
        try writeDelete(aor)
        return takePacket()
    }

    // MARK: Packets without a new array

    /// Like ``insert(_:)-(Contact)``, but leaves the result in ``packet`` instead of returning a new array.
    package mutating func writeInsert(_ contact: borrowing Contact) throws(ProductionFailure) {
        try write(contact, as: ContactInsert.self)
    }

    /// Like ``update(_:)``, but leaves the result in ``packet`` instead of returning a new array.
    package mutating func writeUpdate(_ contact: borrowing Contact) throws(ProductionFailure) {
        try write(contact, as: ContactUpdate.self)
    }

    @inline(always)
    private mutating func write<M: ContactMessage>(_ contact: borrowing Contact, as _: M.Type) throws(ProductionFailure)
    {
        writer.forget()
        let layout = try contactLayout
        var message = M()
        try message.record.fill(contact, in: layout, release)
        message.record.serverID = routing.source
        // Only the names of URI parameters are texts that the contact's buffer lacks.
        let matching = contact.matching
        let addsTexts = if case .parameters = matching { true } else { false }
        if addsTexts { arena = contact.texts }
        message.record.match = try ContactMatch(matching, in: layout, release, &arena)
        if addsTexts {
            try Self.write(contact: &message, in: layout, from: arena, routing: routing, with: &writer)
        } else {
            try Self.write(contact: &message, in: layout, from: contact.storage.texts, routing: routing, with: &writer)
        }
    }

    /// Keeps the encoder of a message in one function.
    @inline(never)
    private static func write<M: ContactMessage>(
        contact message: inout M, in layout: ContactLayout, from texts: borrowing TextArena, routing: Routing,
        with writer: inout PacketWriter
    ) throws(ProductionFailure) {
        try write(&message, in: layout, from: texts.spanWithRoom, routing: routing, with: &writer)
    }

    /// Like ``delete(_:)-(ContactKey)``, but leaves the result in ``packet`` instead of returning a new array.
    package mutating func writeDelete(_ key: ContactKey) throws(ProductionFailure) {
        writer.forget()
        let layout = try contactLayout
        try key.aor.check()
        guard !key.uri.isEmpty else { throw .empty(field: "contact") }
        arena.clear()
        var message = ContactDelete()
        message.serverID = routing.source
        message.domain = arena.add(key.aor.domain)
        message.aor = arena.add(key.aor.name)
        message.contact = arena.add(key.uri)
        message.callID = arena.add(key.callID)
        message.cseq = key.cseq
        if !arena.isClean {
            try TextArena.check([
                ("domain", key.aor.domain), ("aor", key.aor.name), ("contact", key.uri), ("callid", key.callID),
            ])
        }
        message.match = try ContactMatch(key.matching, in: layout, release, &arena)
        try ReplicationProducer.write(&message, in: layout, from: arena, routing: routing, with: &writer)
    }

    /// Like ``insert(_:)-(AoRRecord)``, but leaves the result in ``packet`` instead of returning a new array.
    package mutating func writeInsert(_ record: AoRRecord) throws(ProductionFailure) {
        writer.forget()
        let layout = try contactLayout
        var message = AoRInsert()
        arena.clear()
        try message.fill(record, &arena)
        message.serverID = routing.source
        try ReplicationProducer.write(&message, in: layout, from: arena, routing: routing, with: &writer)
    }

    /// Like ``delete(_:)-(AddressOfRecord)``, but leaves the result in ``packet`` instead of returning a new array.
    package mutating func writeDelete(_ aor: AddressOfRecord) throws(ProductionFailure) {
        writer.forget()
        let layout = try contactLayout
        try aor.check()
        arena.clear()
        var message = AoRDelete()
        message.serverID = routing.source
        message.domain = arena.add(aor.domain)
        message.aor = arena.add(aor.name)
        if !arena.isClean { try TextArena.check([("domain", aor.domain), ("aor", aor.name)]) }
        try ReplicationProducer.write(&message, in: layout, from: arena, routing: routing, with: &writer)
    }
}
