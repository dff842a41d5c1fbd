import BINMessages
import BINWire

extension ContactStore {
    /// Returns the index of a contact table in ``domains``. Adds an unknown table unless the tables are fixed.
    /// - Throws: the reason why the table or the AoR `name` is refused.
    mutating func domainNumber(_ domain: RawSpan, aor name: RawSpan) throws(ReplicaChange.Reason) -> UInt16 {
        if name.isEmpty, rules.refusesEmptyAoR { throw .emptyAddressOfRecord }
        if let number = number(ofDomain: domain) { return number }
        guard !hasFixedDomains else { throw .unknownDomain }
        guard domains.count < min(limits.domains, Int(UInt16.max)) else { throw .limit(.domains) }
        domains.append(domain.array)
        return UInt16(domains.count - 1)
    }

    /// Adds the AoR of a message and reports it as inserted.
    /// - Parameter label: the record label of the AoR (UL-30); nil for the next one of its hash slot.
    mutating func addAoR(
        _ name: Text, _ domain: UInt16, _ hash: UInt32, label: UInt32?, nextContactLabel: UInt16 = 0,
        keyValues: Text = Text(), _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) -> UInt32 {
        let (name, keyValues) = (message.bytes(name), message.bytes(keyValues))
        guard aors.count < limits.aors else { throw .limit(.addressesOfRecord) }
        let units = RecordArena.units(AoRField.texts + name.byteCount + keyValues.byteCount)
        guard units * RecordArena.unit <= RecordArena.recordLimit, aors.hasRoom(hash),
            let place = arena.allocate(units: units)
        else { throw .limit(.memory) }
        let keyHash = KeyHash.hash(name)
        let slot = Int(keyHash) & (ContactStore.slotCount - 1)
        let label = label ?? slotLabels[slot]
        // The next AoR in this hash slot gets a higher label.
        slotLabels[slot] = max(slotLabels[slot], label &+ 1)
        arena.store32(place, AoRField.hash, keyHash)
        arena.store32(place, AoRField.label, label)
        arena.store16(place, AoRField.nextContactLabel, nextContactLabel)
        arena.store16(place, AoRField.domain, domain)
        arena.store16(place, AoRField.nameLength, UInt16(name.byteCount))
        arena.store16(place, AoRField.keyValuesLength, UInt16(keyValues.byteCount))
        arena.store16(place, AoRField.units, UInt16(units))
        arena.store16(place, AoRField.contactCount, 0)
        arena.store64(place, AoRField.serial, takeSerial())
        arena.copy(name, to: place, AoRField.texts)
        arena.copy(keyValues, to: place, AoRField.texts + name.byteCount)
        _ = aors.insert(hash, place)
        linkPosition(place)
        appendEmpty(place, message.now)
        changes.append(.addressOfRecord(handle(aor: place)), .inserted)
        return place
    }

    /// Removes an AoR without contacts. Its record stays readable until the next change.
    mutating func removeAoR(_ place: UInt32) {
        removeEmpty(place)
        aors.remove(hash(aor: place), place)
        unlinkPosition(place)
        deleted.append(DeletedRecord(place: place, units: Int(arena.load16(place, AoRField.units))))
    }

    /// Replaces the key/values of an AoR. Returns false if the new ones do not fit into its record.
    mutating func setKeyValues(_ keyValues: RawSpan, of place: UInt32) -> Bool {
        if AoRView(unchecked: arena.bytes(at: place)).keyValues.isEqual(keyValues) { return true }
        let nameLength = Int(arena.load16(place, AoRField.nameLength))
        let size = AoRField.texts + nameLength + keyValues.byteCount
        guard size <= Int(arena.load16(place, AoRField.units)) * RecordArena.unit else { return false }
        arena.store16(place, AoRField.keyValuesLength, UInt16(keyValues.byteCount))
        arena.copy(keyValues, to: place, AoRField.texts + nameLength)
        return true
    }

    /// Moves an AoR to a larger record with new key/values. Returns the new place, or nil if there is no memory.
    mutating func growAoR(_ place: UInt32, keyValues: RawSpan) -> UInt32? {
        let hash = hash(aor: place)
        let start = AoRField.texts + Int(arena.load16(place, AoRField.nameLength))
        let units = RecordArena.units(start + keyValues.byteCount)
        guard units * RecordArena.unit <= RecordArena.recordLimit, let other = arena.allocate(units: units) else {
            return nil
        }
        let older = arena.array(at: place, count: start)
        unsafe arena.copy(older.span.bytes, to: other, 0)
        arena.store16(other, AoRField.units, UInt16(units))
        arena.store16(other, AoRField.keyValuesLength, UInt16(keyValues.byteCount))
        arena.copy(keyValues, to: other, start)
        aors.replace(hash, place, by: other)
        unlinkPosition(place)
        linkPosition(other)
        var contact = firstContact(of: other)
        while contact != 0 {
            arena.store32(contact, ContactField.aor, other)
            contact = arena.load32(contact, ContactField.next)
        }
        if isEmpty(place) { replaceEmpty(place, by: other) }
        deleted.append(DeletedRecord(place: place, units: Int(arena.load16(place, AoRField.units))))
        return other
    }

    // MARK: AoRs without contacts

    func isEmpty(_ place: UInt32) -> Bool { arena.load16(place, AoRField.contactCount) == 0 }

    /// Returns the place of an AoR's first contact or tombstone, or 0 for an AoR without any.
    func firstContact(of aor: UInt32) -> UInt32 { isEmpty(aor) ? 0 : arena.load32(aor, AoRField.firstContact) }

    mutating func appendEmpty(_ place: UInt32, _ now: UInt64) {
        arena.store32(place, AoRField.emptySince, UInt32(clamping: now))
        arena.store32(place, AoRField.emptyNext, 0)
        arena.store32(place, AoRField.emptyPrevious, empties.last)
        if empties.last != 0 { arena.store32(empties.last, AoRField.emptyNext, place) } else { empties.first = place }
        empties.last = place
    }

    mutating func removeEmpty(_ place: UInt32) {
        let (next, previous) = arena.unlink(place, AoRField.emptyNext)
        if next == 0 { empties.last = previous }
        if previous == 0 { empties.first = next }
    }

    private mutating func replaceEmpty(_ place: UInt32, by other: UInt32) {
        let next = arena.load32(other, AoRField.emptyNext)
        let previous = arena.load32(other, AoRField.emptyPrevious)
        if next != 0 { arena.store32(next, AoRField.emptyPrevious, other) } else { empties.last = other }
        if previous != 0 { arena.store32(previous, AoRField.emptyNext, other) } else { empties.first = other }
    }
}
