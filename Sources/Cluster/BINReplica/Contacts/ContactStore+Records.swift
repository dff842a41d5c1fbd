import BINMessages

/// The numeric fields of a contact.
struct ContactNumbers {
    var contactID: UInt64 = 0
    var expires: UInt64 = 0
    var lastModified: UInt64 = 0
    var cseq: Int32
    var flags: Int32 = 0
    var branchFlags: Int32 = 0
    var methods: Int32 = 0
    var q: Int32 = 0
    var sender: Int32
    var deletedCSeq: Int32 = .min
    var marks: ContactMarks = .live

    init(_ record: borrowing ContactRecord, sender: Int32) {
        contactID = record.contactID
        expires = record.expires
        lastModified = record.lastModified
        cseq = record.cseq
        flags = record.flags
        branchFlags = record.branchFlags
        methods = record.methods
        q = record.q
        self.sender = sender
    }

    /// Creates the tombstone of a contact that was deleted with this CSeq.
    init(tombstone cseq: Int32, sender: Int32) {
        self.cseq = cseq
        self.sender = sender
        deletedCSeq = cseq
        marks = .deleted
    }
}

extension ContactStore {
    // MARK: Contacts

    /// Writes the fields of a contact to its record, except links, AoR, serial number and size.
    mutating func write(
        _ numbers: ContactNumbers, _ texts: ContactTexts, to place: UInt32, packet: RawSpan, older: RawSpan
    ) {
        let size = ContactField.texts + texts.size
        unsafe packet.withUnsafeBytes { packet in
            unsafe older.withUnsafeBytes { older in
                unsafe arena.write(place, size: size) { record in
                    func store(_ value: Int32, _ offset: Int) {
                        unsafe record.storeBytes(of: value.littleEndian, toByteOffset: offset, as: Int32.self)
                    }
                    func store(_ value: UInt64, _ offset: Int) {
                        unsafe record.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt64.self)
                    }
                    store(numbers.contactID, ContactField.contactID)
                    store(numbers.expires, ContactField.expires)
                    store(numbers.lastModified, ContactField.lastModified)
                    store(numbers.cseq, ContactField.cseq)
                    store(numbers.flags, ContactField.flags)
                    store(numbers.branchFlags, ContactField.branchFlags)
                    store(numbers.methods, ContactField.methods)
                    store(numbers.q, ContactField.q)
                    store(numbers.sender, ContactField.sender)
                    store(numbers.deletedCSeq, ContactField.deletedCSeq)
                    unsafe record.storeBytes(
                        of: numbers.marks.rawValue.littleEndian, toByteOffset: ContactField.marks, as: UInt16.self)
                    unsafe texts.write(to: record, packet: packet, older: older)
                }
            }
        }
    }

    /// Inserts a contact after `previous`, or as the first one of the AoR if `previous` is 0.
    /// - Parameter serial: the serial number of the contact to replace; nil for an additional contact. Replacements
    ///   ignore the limits on the number of contacts. The caller removes the old record.
    mutating func addContact(
        _ numbers: ContactNumbers, _ texts: ContactTexts, to aor: UInt32, behind previous: UInt32, packet: RawSpan,
        older: RawSpan, due: UInt64, replacing serial: UInt64? = nil
    ) throws(ReplicaChange.Reason) -> UInt32 {
        let texts = texts.sharing(in: &sharedTexts, packet: packet)
        let size = linkUnits * RecordArena.unit + ContactField.texts + texts.size
        guard size <= RecordArena.recordLimit else { throw .limit(.memory) }
        guard serial != nil || count + tombstoneCount < limits.contacts else { throw .limit(.contacts) }
        let contacts = Int(arena.load16(aor, AoRField.contactCount))
        guard serial != nil || contacts < min(limits.contactsPerAoR, Int(UInt16.max) - 1) else {
            throw .limit(.contactsPerAoR)
        }
        let units = RecordArena.units(size)
        guard let start = arena.allocate(units: units) else { throw .limit(.memory) }
        let place = start + UInt32(linkUnits)
        write(numbers, texts, to: place, packet: packet, older: older)
        arena.store64(place, ContactField.serial, serial ?? takeSerial())
        arena.store16(place, ContactField.units, UInt16(units - linkUnits))
        arena.store32(place, ContactField.aor, aor)
        arena.store16(place, ContactField.digest, digest(of: view(at: place).uri, in: aor))
        guard linkKeys(place) else {
            arena.release(start, units: units)
            throw .limit(.memory)
        }
        if contacts == 0 {
            removeEmpty(aor)
            arena.store32(aor, AoRField.firstContact, 0)
            arena.store32(aor, AoRField.liveCount, 0)
        }
        let list = previous == 0 ? aor : previous
        let link = previous == 0 ? AoRField.firstContact : ContactField.next
        arena.store32(place, ContactField.next, arena.load32(list, link))
        arena.store32(list, link, place)
        linkDue(place, due)
        linkHash(place)
        count(of: aor, contacts: 1, live: numbers.marks.contains(.live) ? 1 : 0)
        return place
    }

    mutating func takeSerial() -> UInt64 {
        defer { nextSerial += 1 }
        return nextSerial
    }

    /// Removes a contact from all lists and indexes. Its record stays readable until the next change.
    mutating func removeContact(_ place: UInt32, of aor: UInt32) {
        let next = arena.load32(place, ContactField.next)
        var previous = arena.load32(aor, AoRField.firstContact)
        if previous == place {
            arena.store32(aor, AoRField.firstContact, next)
        } else {
            while previous != 0 {
                let following = arena.load32(previous, ContactField.next)
                if following == place {
                    arena.store32(previous, ContactField.next, next)
                    break
                }
                previous = following
            }
        }
        unlinkDue(place)
        unlinkKeys(place)
        unlinkHash(place)
        let isLive = marks(place).contains(.live)
        count(of: aor, contacts: -1, live: isLive ? -1 : 0)
        deleted.append(
            DeletedRecord(place: place, units: Int(arena.load16(place, ContactField.units)), linkUnits: linkUnits))
    }

    /// Adds `contacts` to the counts that include tombstones, and `live` to those that do not.
    mutating func count(of aor: UInt32, contacts: Int, live: Int) {
        let old = Int(arena.load16(aor, AoRField.contactCount))
        arena.store16(aor, AoRField.contactCount, UInt16(truncatingIfNeeded: old + contacts))
        let oldLive = Int(arena.load32(aor, AoRField.liveCount))
        arena.store32(aor, AoRField.liveCount, UInt32(truncatingIfNeeded: oldLive + live))
        count += live
        tombstoneCount += contacts - live
    }

    /// Frees the records that the previous change deleted.
    @inline(__always)
    mutating func reclaim() {
        guard !deleted.isEmpty else { return }
        for record in deleted {
            // Handles of the record find nothing from now on.
            arena.store64(record.place, ContactField.serial, 0)
            arena.release(record.place - UInt32(record.linkUnits), units: record.units + record.linkUnits)
        }
        deleted.removeAll(keepingCapacity: true)
    }

    // MARK: Time

    /// Schedules the expiry of a contact. The time 0 means never.
    mutating func linkDue(_ place: UInt32, _ time: UInt64) {
        guard time != 0 else {
            arena.store32(place, ContactField.due, 0)
            return
        }
        let due = wheel.due(time)
        let slot = DueWheel.slot(due)
        arena.store32(place, ContactField.due, due)
        arena.link(place, before: wheel.heads[slot], ContactField.dueNext)
        wheel.heads[slot] = place
    }

    mutating func unlinkDue(_ place: UInt32) {
        let due = arena.load32(place, ContactField.due)
        guard due != 0 else { return }
        let (next, previous) = arena.unlink(place, ContactField.dueNext)
        if previous == 0 { wheel.heads[DueWheel.slot(due)] = next }
        arena.store32(place, ContactField.due, 0)
    }
}

extension RecordArena {
    /// Inserts a record at the start of a doubly linked list. `first` is the old start; 0 if the list is empty.
    /// - Parameter link: the offset of the link to the next record. The link to the previous one follows it.
    mutating func link(_ place: UInt32, before first: UInt32, _ link: Int) {
        store32(place, link, first)
        store32(place, link + 4, 0)
        if first != 0 { store32(first, link + 4, place) }
    }

    /// Removes a record from a doubly linked list. Returns its neighbours; 0 means none.
    mutating func unlink(_ place: UInt32, _ link: Int) -> (next: UInt32, previous: UInt32) {
        let next = load32(place, link)
        let previous = load32(place, link + 4)
        if next != 0 { store32(next, link + 4, previous) }
        if previous != 0 { store32(previous, link, next) }
        return (next, previous)
    }
}
