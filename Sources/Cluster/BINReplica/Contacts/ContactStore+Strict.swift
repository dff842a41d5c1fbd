import BINMessages
import BINWire

// In strict mode (``ContactRules/isStrict``), packets have the same result in any order, even if they are repeated. For
// each contact, the store keeps the newest record and the highest CSeq of a deletion. A tombstone holds only that CSeq,
// because only a packet with a higher one can restore the contact. ``ReplicaConfiguration/restoresContacts`` makes an
// exception for later changes.

extension ContactStore {
    /// Searches an AoR for the contact with exactly this URI and Call-ID, or for its tombstone.
    /// - Returns: the place of the record; nil if there is none. A new record is then inserted after `last`, or first
    ///   if `last` is 0.
    private func findExactly(_ uri: RawSpan, _ callID: RawSpan, in aor: UInt32) -> (place: UInt32?, last: UInt32) {
        var place = firstContact(of: aor)
        var last: UInt32 = 0
        while place != 0 {
            let contact = view(at: place)
            if contact.callID.isEqual(callID), contact.uri.isEqual(uri) { return (place, last) }
            last = place
            place = arena.load32(place, ContactField.next)
        }
        return (nil, last)
    }

    // MARK: Inserts and updates

    mutating func merge(
        _ record: borrowing ContactRecord, _ known: UInt32?, _ domain: UInt16, _ hash: UInt32,
        _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        let aor = if let known { known } else { try addAoR(record.aor, domain, hash, label: 0, message, &changes) }
        let found = findExactly(message.bytes(record.contact), message.bytes(record.callID), in: aor)
        var numbers = ContactNumbers(record, sender: message.sender)
        let texts = ContactTexts(record)
        guard let place = found.place else {
            do throws(ReplicaChange.Reason) {
                let place = try addContact(
                    numbers, texts, to: aor, behind: found.last, packet: message.packet,
                    older: message.packet, due: record.expires)
                changes.append(.contact(handle(contact: place), of: handle(aor: aor)), .inserted)
            } catch {
                changes.ignore(.contact(nil, of: handle(aor: aor)), error)
            }
            return
        }
        let isLive = marks(place).contains(.live)
        let deletedCSeq = integer(place, ContactField.deletedCSeq)
        if marks(place).contains(.deleted) {
            if record.cseq <= deletedCSeq, !followsDeletion(at: place, record, message) {
                return ignore(place, of: aor, .deletedBefore, &changes)
            }
            numbers.marks.insert(.deleted)
        }
        if isLive {
            let order = compare(record, message, view(at: place))
            guard order > 0 else { return ignore(place, of: aor, order == 0 ? .sameCSeq : .outranked, &changes) }
        }
        numbers.deletedCSeq = deletedCSeq
        scratch.removeAll(keepingCapacity: true)
        do throws(ReplicaChange.Reason) {
            let place = try rewrite(
                place, of: aor, numbers, texts, keepsKeys: true, packet: message.packet,
                due: record.expires)
            changes.append(.contact(handle(contact: place), of: handle(aor: aor)), isLive ? .updated : .inserted)
        } catch {
            ignore(place, of: aor, error, &changes)
        }
    }

    /// Returns whether a change was made after the deletion of its contact, as when a program publishes it again.
    private func followsDeletion(
        at place: UInt32, _ record: borrowing ContactRecord, _ message: borrowing ContactMessage
    ) -> Bool {
        guard restoresContacts, message.isChange else { return false }
        if marks(place).contains(.live) || integer(place, ContactField.sender) == message.sender { return true }
        return record.lastModified > UInt64(arena.load32(place, ContactField.due)) &- limits.deletionMemory
    }

    /// Compares the contact in a packet with the stored one. The result is positive if the packet is newer.
    private func compare(
        _ record: borrowing ContactRecord, _ message: borrowing ContactMessage, _ stored: borrowing ContactView
    ) -> Int {
        var order = ContactStore.order(record.cseq, stored.cseq)
        if order == 0 { order = ContactStore.order(record.lastModified, stored.lastModified) }
        if order == 0 { order = ContactStore.order(record.expires, stored.expires) }
        if order == 0 { order = ContactStore.order(record.contactID, stored.contactID) }
        if order == 0 { order = ContactStore.order(record.flags, stored.flags) }
        if order == 0 { order = ContactStore.order(record.branchFlags, stored.branchFlags) }
        if order == 0 { order = ContactStore.order(record.methods, stored.methods) }
        if order == 0 { order = ContactStore.order(record.q, stored.q) }
        guard order == 0 else { return order }
        // The URI and the Call-ID are equal, because they identify the contact.
        let texts = ContactTexts(record)
        for index in ContactText.userAgent.rawValue..<ContactText.count where order == 0 {
            order = message.bytes(texts.places[index]).compare(stored.text(at: index))
        }
        return order != 0 ? order : ContactStore.order(message.sender, stored.sender)
    }

    private static func order<Value: Comparable>(_ left: Value, _ right: Value) -> Int {
        left == right ? 0 : left < right ? -1 : 1
    }

    // MARK: Deletes

    mutating func merge(
        _ delete: ContactDelete, _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        let name = message.bytes(delete.aor)
        let domain = try domainNumber(message.bytes(delete.domain), aor: name)
        let hash = hash(name, domain)
        let known = findAoR(name, domain, hash)
        let aor = if let known { known } else { try addAoR(delete.aor, domain, hash, label: 0, message, &changes) }
        let due = message.now &+ limits.deletionMemory
        let found = findExactly(message.bytes(delete.contact), message.bytes(delete.callID), in: aor)
        var texts = ContactTexts()
        texts[.uri] = delete.contact
        texts[.callID] = delete.callID
        var numbers = ContactNumbers(tombstone: delete.cseq, sender: message.sender)
        guard let place = found.place else {
            do throws(ReplicaChange.Reason) {
                let place = try addContact(
                    numbers, texts, to: aor, behind: found.last, packet: message.packet, older: message.packet,
                    due: due)
                ignore(place, of: aor, .unknownContact, &changes)
            } catch {
                changes.ignore(.contact(nil, of: handle(aor: aor)), error)
            }
            return
        }
        let isLive = marks(place).contains(.live)
        if marks(place).contains(.deleted) {
            numbers.deletedCSeq = max(numbers.deletedCSeq, integer(place, ContactField.deletedCSeq))
            numbers.cseq = numbers.deletedCSeq
        }
        if isLive, integer(place, ContactField.cseq) > delete.cseq {
            // The stored contact is newer than the deletion and stays. When it expires, its record becomes a tombstone.
            arena.store32(place, ContactField.deletedCSeq, UInt32(bitPattern: numbers.deletedCSeq))
            arena.store16(place, ContactField.marks, marks(place).union(.deleted).rawValue)
            return ignore(place, of: aor, .olderCSeq, &changes)
        }
        if isLive { changes.append(.contact(handle(contact: place), of: handle(aor: aor)), .deleted) }
        scratch.removeAll(keepingCapacity: true)
        // A tombstone is never longer than its contact, so it fits into the record.
        _ = try? rewrite(place, of: aor, numbers, texts, keepsKeys: true, packet: message.packet, due: due)
        if !isLive { ignore(place, of: aor, .unknownContact, &changes) }
    }

    // MARK: AoRs

    /// Strict mode: applies an insert of a known AoR. Keeps the record with the higher label.
    mutating func merge(
        _ insert: AoRInsert, into place: UInt32, _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) {
        let label = UInt32(bitPattern: insert.label)
        let next = UInt16(truncatingIfNeeded: insert.nextContactLabel) & 0x3FFF
        let keyValues = message.bytes(insert.keyValues)
        var order = ContactStore.order(label, arena.load32(place, AoRField.label))
        if order == 0 { order = ContactStore.order(next, arena.load16(place, AoRField.nextContactLabel)) }
        if order == 0 { order = keyValues.compare(AoRView(unchecked: arena.bytes(at: place)).keyValues) }
        guard order > 0 else {
            return changes.ignore(.addressOfRecord(handle(aor: place)), order == 0 ? .knownAddressOfRecord : .outranked)
        }
        var place = place
        if !setKeyValues(keyValues, of: place) {
            guard let grown = growAoR(place, keyValues: keyValues) else {
                return changes.ignore(.addressOfRecord(handle(aor: place)), .limit(.memory))
            }
            place = grown
        }
        arena.store32(place, AoRField.label, label)
        arena.store16(place, AoRField.nextContactLabel, next)
        changes.append(.addressOfRecord(handle(aor: place)), .updated)
    }
}
