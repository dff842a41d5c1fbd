import BINMessages
import BINWire

extension ContactStore {
    // MARK: AoRs

    /// Applies an AoR insert (UL-30).
    mutating func apply(
        _ insert: AoRInsert, _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        reclaim()
        let name = message.bytes(insert.aor)
        let domain = try domainNumber(message.bytes(insert.domain), aor: name)
        let hash = hash(name, domain)
        if let known = findAoR(name, domain, hash) {
            if rules.isStrict { return merge(insert, into: known, message, &changes) }
            return changes.ignore(.addressOfRecord(handle(aor: known)), .knownAddressOfRecord)
        }
        let label = message.layout.hasLabels ? UInt32(bitPattern: insert.label) : nil
        let next = message.layout.hasLabels ? UInt16(truncatingIfNeeded: insert.nextContactLabel) & 0x3FFF : 0
        _ = try addAoR(
            insert.aor, domain, hash, label: rules.isStrict ? label ?? 0 : label, nextContactLabel: next,
            keyValues: insert.keyValues, message, &changes)
    }

    /// Applies an AoR delete (UL-31).
    mutating func apply(
        _ delete: AoRDelete, _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        reclaim()
        let place = try find(message.bytes(delete.aor), message.bytes(delete.domain))
        let aor = handle(aor: place)
        if rules.isStrict { return changes.ignore(.addressOfRecord(aor), .carriesNothing) }
        if !isEmpty(place) {
            // A node deletes the contacts that it knows before their AoR (UL-21).
            for contact in contacts(of: aor) where mayBeNewer(contact.place, than: message) {
                if ignoresOvertaken(delete.aor, message, &changes) { return }
            }
            while case let contact = firstContact(of: place), contact != 0 {
                changes.append(.contact(handle(contact: contact), of: aor), .deleted)
                removeContact(contact, of: place)
            }
            appendEmpty(place, message.now)
        }
        removeAoR(place)
        changes.append(.addressOfRecord(aor), .deleted)
    }

    /// Returns the AoR with this name and table. If either is unknown, throws the reason for ignoring the message.
    private func find(_ name: RawSpan, _ domain: RawSpan) throws(ReplicaChange.Reason) -> UInt32 {
        guard let number = number(ofDomain: domain) else {
            throw hasFixedDomains ? .unknownDomain : .unknownAddressOfRecord
        }
        guard let place = findAoR(name, number) else { throw .unknownAddressOfRecord }
        return place
    }

    // MARK: Contacts

    /// Applies a contact insert or update (UL-33, UL-34).
    mutating func apply(
        _ record: borrowing ContactRecord, isUpdate: Bool, _ message: borrowing ContactMessage,
        _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        reclaim()
        let name = message.bytes(record.aor)
        let number = try domainNumber(message.bytes(record.domain), aor: name)
        if rules.refusesForeignSockets, !sockets.contains(message.bytes(record.socket)) { throw .foreignSocket }
        let hash = hash(name, number)
        let aor = findAoR(name, number, hash)
        if rules.isStrict { return try merge(record, aor, number, hash, message, &changes) }
        if wasRemoved(record, message), ignoresOvertaken(record.aor, message, &changes) { return }
        doubtTwins(record.aor, record.contact, (record.lastModified, record.expires), message, &changes)
        // A read shows what the server has, whatever the guess.
        let keepsTwins = matchingChecks != nil && !message.isChange
        let match = message.layout.hasMatch ? record.match : nil
        guard let mode = keepsTwins ? .uriAndCallID : searchMode(match, in: message.packet, isInsert: !isUpdate) else {
            return changes.ignore(.contact(nil, of: aor.map { handle(aor: $0) }), .unknownMatchMode)
        }
        guard let aor else {
            return try insert(record, into: nil, behind: 0, number, hash, isUpdate: isUpdate, message, &changes)
        }
        let search = ContactSearch(mode: mode, cseq: Int64(record.cseq) + (isUpdate ? 1 : 0))
        let found = find(
            search, in: aor, uri: message.bytes(record.contact), callID: message.bytes(record.callID),
            packet: message.packet)
        if matchingChecks != nil, !isUpdate { weighGuess(found.result, for: record, in: aor, message, &changes) }
        guard isUpdate || rules.looksUpOnInsert else {
            return try insert(record, into: aor, behind: found.last, number, hash, isUpdate: false, message, &changes)
        }
        switch found.result {
        case .notFound:
            try insert(record, into: aor, behind: found.last, number, hash, isUpdate: isUpdate, message, &changes)
        case .old(let place): ignore(place, of: aor, .olderCSeq, &changes)
        case .same(let place): ignore(place, of: aor, .sameCSeq, &changes)
        case .match(let place): update(place, of: aor, with: record, isUpdate: isUpdate, message, &changes)
        }
    }

    /// Collects the evidence about a guessed `matching_mode`, given the result of the search for an inserted contact.
    private mutating func weighGuess(
        _ found: SearchResult, for record: borrowing ContactRecord, in aor: UInt32, _ message: borrowing ContactMessage,
        _ changes: inout ReplicaChanges
    ) {
        let callID = message.bytes(record.callID)
        switch found {
        case .match(let place) where matchingChecks != 0 && !view(at: place).callID.isEqual(callID):
            // A server that matches by Call-ID has kept both contacts.
            changes.doubtedAoR = message.bytes(record.aor).array
        case .notFound where !message.isChange && !hasReadTwins:
            let search = ContactSearch(mode: .uri, cseq: 0)
            let twin = find(search, in: aor, uri: message.bytes(record.contact), callID: callID, packet: message.packet)
            if case .match = twin.result { hasReadTwins = true }
        default: break
        }
    }

    /// Applies a contact delete (UL-35).
    mutating func apply(
        _ delete: ContactDelete, _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        reclaim()
        if rules.isStrict { return try merge(delete, message, &changes) }
        noteRemoval(delete, at: nil, message)
        doubtTwins(delete.aor, delete.contact, nil, message, &changes)
        let aor = try find(message.bytes(delete.aor), message.bytes(delete.domain))
        guard let mode = searchMode(message.layout.hasMatch ? delete.match : nil, in: message.packet) else {
            return changes.ignore(.contact(nil, of: handle(aor: aor)), .unknownMatchMode)
        }
        let search = ContactSearch(mode: mode, cseq: Int64(delete.cseq) + 1)
        let found = find(
            search, in: aor, uri: message.bytes(delete.contact), callID: message.bytes(delete.callID),
            packet: message.packet)
        switch found.result {
        case .notFound: changes.ignore(.contact(nil, of: handle(aor: aor)), .unknownContact)
        case .old(let place): ignore(place, of: aor, .olderCSeq, &changes)
        case .same(let place): ignore(place, of: aor, .sameCSeq, &changes)
        case .match(let place):
            let isSameCall = view(at: place).callID.isEqual(message.bytes(delete.callID))
            if !isSameCall, mayBeNewer(place, than: message), ignoresOvertaken(delete.aor, message, &changes) { return }
            noteRemoval(delete, at: place, message)
            changes.append(.contact(handle(contact: place), of: handle(aor: aor)), .deleted)
            removeContact(place, of: aor)
            if isEmpty(aor) { appendEmpty(aor, message.now) }
        }
    }

    func ignore(
        _ place: UInt32, of aor: UInt32, _ reason: ReplicaChange.Reason, _ changes: inout ReplicaChanges
    ) {
        changes.ignore(.contact(handle(contact: place), of: handle(aor: aor)), reason)
    }

    // MARK: Inserting and updating

    private mutating func insert(
        _ record: borrowing ContactRecord, into known: UInt32?, behind last: UInt32, _ domain: UInt16, _ hash: UInt32,
        isUpdate: Bool, _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        let hasID = isUpdate ? message.layout.hasContactIDInUpdate : message.layout.hasContactIDInInsert
        let id = hasID ? ContactID(record.contactID) : nil
        let aor =
            if let known { known } else {
                try addAoR(record.aor, domain, hash, label: id?.recordLabel, message, &changes)
            }
        var numbers = ContactNumbers(record, sender: message.sender)
        numbers.contactID = contactID(id, isUpdate: isUpdate, in: aor)
        var texts = ContactTexts(record)
        if !sockets.contains(message.bytes(record.socket)) { texts[.socket] = Text() }
        do throws(ReplicaChange.Reason) {
            let place = try addContact(
                numbers, texts, to: aor, behind: last, packet: message.packet, older: message.packet,
                due: record.expires)
            let aor = takeAoRKeyValues(record, of: aor, message)
            changes.append(.contact(handle(contact: place), of: handle(aor: aor)), .inserted)
        } catch {
            changes.ignore(.contact(nil, of: handle(aor: aor)), error)
        }
    }

    /// Returns the id of a new contact (UL-8, UL-37). An update for an unknown contact keeps its id.
    private mutating func contactID(_ id: ContactID?, isUpdate: Bool, in aor: UInt32) -> UInt64 {
        let next = arena.load16(aor, AoRField.nextContactLabel)
        if let id, !isUpdate, rules.adoptsRecordLabel, isEmpty(aor) {
            arena.store32(aor, AoRField.label, id.recordLabel)
        }
        let isRecomputed = id == nil || (!isUpdate && !isSender && rules.contactIDs == .recomputed)
        var id = id ?? ContactID(0)
        if isRecomputed {
            id.contactLabel = max(id.contactLabel, next)
            id.recordLabel = arena.load32(aor, AoRField.label)
            id.aorHash = UInt16(truncatingIfNeeded: arena.load32(aor, AoRField.hash))
        }
        arena.store16(aor, AoRField.nextContactLabel, max(next, id.contactLabel &+ 1) & 0x3FFF)
        return id.value
    }

    /// Updates a contact (UL-36).
    private mutating func update(
        _ place: UInt32, of aor: UInt32, with record: borrowing ContactRecord, isUpdate: Bool,
        _ message: borrowing ContactMessage, _ changes: inout ReplicaChanges
    ) {
        var texts = ContactTexts(record)
        if !sockets.contains(message.bytes(record.socket)) { texts[.socket] = Text() }
        keepRecord(place)
        var numbers = ContactNumbers(record, sender: message.sender)
        // A sender inserts only contacts that it does not have, or no longer has.
        let isOwnInsert = isSender && !isUpdate && message.layout.hasContactIDInInsert
        if !isOwnInsert { numbers.contactID = arena.load64(place, ContactField.contactID) }
        unsafe texts.keep(.uri, of: scratch.span.bytes)
        unsafe texts.keep(.instance, of: scratch.span.bytes)
        // If the packet has no key/values, the stored ones are kept (UL-11).
        if record.keyValues.isEmpty { unsafe texts.keep(.keyValues, of: scratch.span.bytes) }
        let callID = message.bytes(record.callID)
        let keepsCallID = view(at: place).callID.isEqual(callID)
        if !keepsCallID, isOvertaken(record, by: place, message, &changes) {
            return ignore(place, of: aor, .olderCSeq, &changes)
        }
        guard keepsCallID || calls.hasRoom(keys.hash(callID)) else {
            return ignore(place, of: aor, .limit(.memory), &changes)
        }
        do throws(ReplicaChange.Reason) {
            let isWanted = keepsCallID ? changes.keepsAllFormers : changes.formers != nil
            let former = isWanted ? exactCopy(of: handle(contact: place)) : nil
            let place = try rewrite(
                place, of: aor, numbers, texts, keepsKeys: keepsCallID, packet: message.packet, due: record.expires)
            if let former { changes.noteFormer(former) }
            let aor = takeAoRKeyValues(record, of: aor, message)
            changes.append(.contact(handle(contact: place), of: handle(aor: aor)), .updated)
        } catch {
            ignore(place, of: aor, error, &changes)
        }
    }

    /// Copies a contact's record to ``scratch``, which keeps its texts available while the record is rewritten.
    mutating func keepRecord(_ place: UInt32) {
        let size = Int(arena.load16(place, ContactField.units)) * RecordArena.unit
        scratch.removeAll(keepingCapacity: true)
        arena.append(place, count: size, to: &scratch)
    }

    /// Replaces the fields of a contact. Returns its place, which changes if the record is too small.
    /// - Parameter keepsKeys: whether URI and Call-ID stay unchanged.
    mutating func rewrite(
        _ place: UInt32, of aor: UInt32, _ numbers: ContactNumbers, _ texts: ContactTexts, keepsKeys: Bool,
        packet: RawSpan, due: UInt64
    ) throws(ReplicaChange.Reason) -> UInt32 {
        var older: [UInt8] = []
        swap(&older, &scratch)
        defer { swap(&older, &scratch) }
        let texts = texts.sharing(in: &sharedTexts, packet: packet)
        let size = ContactField.texts + texts.size
        guard size <= Int(arena.load16(place, ContactField.units)) * RecordArena.unit else {
            let serial = arena.load64(place, ContactField.serial)
            let larger = try unsafe addContact(
                numbers, texts, to: aor, behind: place, packet: packet, older: older.span.bytes, due: due,
                replacing: serial)
            removeContact(place, of: aor)
            return larger
        }
        let wasLive = marks(place).contains(.live)
        unlinkDue(place)
        let formerHash = unlinkHash(place)
        if !keepsKeys { unlinkKeys(place) }
        unsafe write(numbers, texts, to: place, packet: packet, older: older.span.bytes)
        // This cannot fail, because the caller has checked that the indexes have space.
        if !keepsKeys { _ = linkKeys(place) }
        linkDue(place, due)
        linkHash(place, known: keepsKeys ? formerHash : nil)
        let isLive = numbers.marks.contains(.live)
        if wasLive != isLive { count(of: aor, contacts: 0, live: isLive ? 1 : -1) }
        return place
    }

    /// Stores the key/values of an AoR that arrive in a contact (UL-10). Returns the AoR's place, which may change.
    private mutating func takeAoRKeyValues(
        _ record: borrowing ContactRecord, of aor: UInt32, _ message: borrowing ContactMessage
    ) -> UInt32 {
        let text = message.bytes(record.keyValues)
        guard text.byteCount > KeyValues.recordKey.utf8.count, text.holds(KeyValues.recordKey),
            case .string(let map)? = KeyValues(received: text)[KeyValues.recordKey]
        else { return aor }
        let bytes = Array(map.utf8)
        guard bytes.count <= Int(UInt16.max) else { return aor }
        if unsafe setKeyValues(bytes.span.bytes, of: aor) { return aor }
        return unsafe growAoR(aor, keyValues: bytes.span.bytes) ?? aor
    }
}

extension RawSpan {
    fileprivate func holds(_ word: String) -> Bool {
        let bytes = Array(word.utf8)
        guard byteCount >= bytes.count else { return false }
        for start in 0...(byteCount - bytes.count) {
            var index = 0
            while index < bytes.count, uint8(uncheckedAt: start + index) == bytes[index] { index += 1 }
            if index == bytes.count { return true }
        }
        return false
    }
}
