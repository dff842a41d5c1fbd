import BINMessages
import BINWire

// The packets that store and remove contacts and dialogs, in the layouts that the own server reads.

extension RecordPackets {
    /// The way in which a server finds the record that a packet means (HE-14).
    enum Match {
        /// A contact by its URI and Call-ID, and a dialog by its Call-ID and tags.
        case names
        /// A contact as its origin has matched it, and a dialog by its number.
        case asSent
    }

    func dialogLayout(for match: Match) -> DialogLayout {
        match == .asSent ? dialogs : dialogs.hasTypedValues ? .jTyped : .j
    }

    // MARK: Other releases

    /// Returns whether the own server could have sent a version.
    func hasOwnLayout(_ version: RecordVersion) -> Bool {
        version.kind == .contact ? contact(in: version.packet)?.layout == contacts : isRead(version)
    }

    /// Returns whether the own server takes a version as its origin has sent it.
    func isRead(_ version: RecordVersion) -> Bool {
        switch version.kind {
        case .contact: return contacts.hasFlagNames || contact(in: version.packet)?.layout == contacts
        case .dialog:
            guard let state = dialog(in: version.packet) else { return true }
            let losesVariables = version.hasBoolean && !release.hasBooleanVariables
            return !losesVariables && state.isPlausible(in: dialogs, source: version.packet.span.bytes)
        case .gateway, .cache: return true
        }
    }

    /// The packets of a sync have another version from 3.3 on.
    func readsSyncs(of other: Release) -> Bool { (other < Release(3, 3, 0)) == (release < Release(3, 3, 0)) }

    func readsContacts(of other: Release) -> Bool {
        contacts.hasFlagNames || ReplicationLayouts(other).contact?.hasFlagNames != true
    }

    /// Returns whether an agent has made the packet of a version from a change of a variable, which 3.4 does not read.
    func isUnreadValue(_ version: RecordVersion, of origin: Int32, running theirs: Release) -> Bool {
        guard version.kind == .dialog, release < Release(3, 5, 0), theirs >= Release(3, 5, 0),
            let header = message(in: version.packet)?.header
        else { return false }
        return (try? Routing(trailerOf: version.packet.span.bytes, header: header))?.source != origin
    }

    /// Returns whether a contact has names of branch flags, and the own server needs their bits.
    func needsFlagOrder(_ version: RecordVersion) -> Bool {
        !contacts.hasFlagNames && contact(in: version.packet)?.record.branchFlagNames.isEmpty == false
    }

    // MARK: Contacts

    /// Returns the packet that gives a server a contact.
    /// - Parameters:
    ///   - flags: the branch flags of the server in the order of their bits. It has no use for others.
    ///   - replaces: whether a server that has the contact with this CSeq takes its fields (UL-34).
    func packet(storingContact version: RecordVersion, by match: Match, flags: [String] = [], replaces: Bool = false)
        -> [UInt8]?
    {
        guard var (record, _, layout) = contact(in: version.packet) else { return nil }
        if match == .names { record.match = Self.exactMatch }
        if layout > contacts {
            for name in version.packet[record.branchFlagNames.range].split(separator: UInt8(ascii: " ")) {
                if let bit = flags.prefix(32).firstIndex(where: { $0.utf8.elementsEqual(name) }) {
                    record.branchFlags |= 1 << Int32(bit)
                }
            }
            layout = contacts
        }
        var insert = ContactInsert()
        var update = ContactUpdate()
        insert.record = record
        update.record = record
        return replaces ? encode(update, layout, version.packet) : encode(insert, layout, version.packet)
    }

    /// Returns the packet that removes a contact. One with a higher CSeq stays.
    func packet(removingContact version: RecordVersion, upTo sequence: Int64, by match: Match) -> [UInt8]? {
        guard let record = contact(in: version.packet)?.record else { return nil }
        var delete = ContactDelete()
        (delete.domain, delete.aor, delete.contact) = (record.domain, record.aor, record.contact)
        // Servers add one to the number (UL-35).
        (delete.callID, delete.cseq) = (record.callID, Int32(min(sequence, Int64(Int32.max - 1))))
        delete.match = match == .names ? Self.exactMatch : record.match
        return encode(delete, contacts, version.packet)
    }

    static var exactMatch: ContactMatch {
        var match = ContactMatch()
        match.mode = 1
        return match
    }

    // MARK: Dialogs

    /// Returns the packet that gives a server a dialog.
    /// - Parameter overwrites: whether a server that has the dialog takes its fields.
    func packet(storingDialog version: RecordVersion, overwrites: Bool, by match: Match) -> [UInt8]? {
        guard var state = dialog(in: version.packet) else { return nil }
        var texts = version.packet
        for field in isRead(version) ? [] : [\DialogState.variables, \.profiles] {
            guard let records = Self.records(state[keyPath: field], in: texts) else { continue }
            let start = texts.count
            texts += DialogText.write(records, for: release)
            state[keyPath: field] = Text(start..<texts.count)
        }
        var (created, updated) = (DialogCreated(), DialogUpdated())
        (created.content, updated.content) = (state, state)
        let layout = dialogLayout(for: match)
        return overwrites ? encode(updated, layout, texts) : encode(created, layout, texts)
    }

    func packet(removingDialog version: RecordVersion, by match: Match) -> [UInt8]? {
        guard let state = dialog(in: version.packet) else { return nil }
        var delete = DialogDeleted()
        (delete.callID, delete.fromTag, delete.toTag) = (state.callID, state.fromTag, state.toTag)
        delete.hashID = state.hashID
        return encode(delete, dialogLayout(for: match), version.packet)
    }
}
