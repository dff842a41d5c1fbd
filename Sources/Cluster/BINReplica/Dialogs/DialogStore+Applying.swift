import BINMessages
import BINWire

extension DialogMessage {
    /// Copies a text of the message to the end of `texts`, and returns its position there.
    func append(_ text: Text, to texts: inout [UInt8]) -> Text {
        let start = texts.count
        texts.append(bytes(text))
        return Text(start..<texts.count)
    }

    /// Applies a dialog update to one leg of the dialog (DL-21).
    func update(_ leg: inout DialogLeg, with new: DialogLeg, _ rules: DialogRules, _ texts: inout [UInt8]) {
        leg.cseq = append(new.cseq, to: &texts)
        if rules.updatesSessions {
            leg.contact = append(new.contact, to: &texts)
            if layout.hasSDPsAndContacts || layout.hasAdvertisedSDP { leg.sentSDP = append(new.sentSDP, to: &texts) }
            if layout.hasSDPsAndContacts { leg.receivedSDP = append(new.receivedSDP, to: &texts) }
        }
        if rules.updatesAdvertisedContacts, layout.hasSDPsAndContacts {
            leg.advertisedContact = append(new.advertisedContact, to: &texts)
        }
    }

    /// Returns the hash of what a deletion says about its dialog.
    func key(_ callID: Text, _ fromTag: Text, _ toTag: Text, hashID: Int32) -> Int {
        [array(callID), array(fromTag), array(toTag)].hashValue ^ (layout.hasDialogID ? Int(hashID) : 0)
    }

    func array(_ text: Text) -> [UInt8] { bytes(text).array }

    func records(_ text: Text) -> [DialogText.Record] {
        DialogText.records(keepingUnreadable: bytes(text), layout.hasTypedValues ? .typed : .untyped)
    }
}

extension DialogStore {
    // MARK: Finding

    /// Returns the serial number of the dialog to which a packet refers (DL-18).
    private func find(
        callID: Text, _ fromTag: Text, _ toTag: Text, hashID: Int32, _ message: borrowing DialogMessage
    ) -> UInt64? {
        if rules.lookUp == .id, message.layout.hasDialogID {
            return serial(callID: callID, hashID: hashID, message)
        }
        let from = message.array(fromTag)
        let to = message.array(toTag)
        return serialsByCallID[message.array(callID)]?.first { serial in
            guard let dialog = dialogs[serial] else { return false }
            let ownFrom = dialog.bytes(dialog.state.fromTag)
            let ownTo = dialog.bytes(dialog.state.toTag)
            if ownFrom.elementsEqual(from), ownTo.elementsEqual(to) || dialog.isUndecided { return true }
            return rules.lookUp == .tagsInEitherOrder && ownFrom.elementsEqual(to) && ownTo.elementsEqual(from)
        }
    }

    private func serial(callID: Text, hashID: Int32, _ message: borrowing DialogMessage) -> UInt64? {
        let found = serialsByID[UInt64(bucket(message.bytes(callID))) << 32 | UInt64(UInt32(bitPattern: hashID))]
        guard keepsTwins else { return found }
        return serialsByCallID[message.array(callID)]?.last { dialogs[$0]?.state.hashID == hashID } ?? found
    }

    /// Returns whether a dialog that was found by its id belongs to another call, and may stay beside this one.
    private func isTwin(_ serial: UInt64, of callID: Text, _ message: borrowing DialogMessage) -> Bool {
        keepsTwins && serialsByCallID[message.array(callID)]?.contains(serial) != true
    }

    // MARK: Created and updated

    /// Applies a message that creates a dialog, or a sync chunk with a dialog (DL-19, DL-25).
    mutating func apply(
        created state: DialogState, isChunk: Bool, _ message: borrowing DialogMessage, _ changes: inout ReplicaChanges
    ) {
        removed.removeAll(keepingCapacity: true)
        let found = find(
            callID: state.callID, state.fromTag, state.toTag, hashID: state.hashID, message)
        // A server drops the change that would create a twin, but a sync shows what it really has.
        if let found, !(isChunk && isTwin(found, of: state.callID, message)) {
            if !isChunk, dialogs[found]?.listing != nil { return apply(updated: state, message, &changes) }
            if isChunk { dialogs[found]?.isSynced = true }
            return changes.ignore(.dialog(DialogHandle(serial: found)), .knownDialog)
        }
        if isChunk, isSyncing, rules.dropsUnsynced {
            let tag = message.records(state.variables).first { $0.name.elementsEqual(Dialog.tagVariable.utf8) }
            guard isAwaited(tag.map { String(decoding: $0.value, as: UTF8.self) }) else {
                return changes.ignore(.packet, .tagNotSynced)
            }
        }
        insert(state, isSynced: isChunk, message, &changes)
    }

    private mutating func insert(
        _ state: DialogState, isSynced: Bool, _ message: borrowing DialogMessage, _ changes: inout ReplicaChanges
    ) {
        guard sockets.contains(message.bytes(state.caller.socket)), sockets.contains(message.bytes(state.callee.socket))
        else { return changes.ignore(.packet, .foreignSocket) }
        if ended?[message.key(state.callID, state.fromTag, state.toTag, hashID: state.hashID)] == true {
            return changes.ignore(.dialog(nil), .endedDialog)
        }
        guard dialogs.count < limits.dialogs else { return changes.ignore(.packet, .limit(.dialogs)) }
        guard bytes + message.packet.byteCount < limits.bytes else { return changes.ignore(.packet, .limit(.memory)) }
        let variables = message.records(state.variables)
        let profiles = message.records(state.profiles)
        var kept = state
        kept.variables = Text()
        kept.profiles = Text()
        guard let texts = DialogStore.collect(&kept, from: message.packet) else {
            return changes.ignore(.packet, .unreadable(WireError(.textOutsideSource, at: 0)))
        }
        // Flag 0x80 has another meaning before 2.4 (DL-6).
        if message.layout < .e2_4 { kept.flags &= ~0x80 }
        var dialog = Dialog(
            kept, texts: texts, sender: message.sender, bucket: bucket(message.bytes(state.callID)))
        dialog.set(all: variables)
        _ = dialog.link(profiles, isNew: true)
        dialog.isSynced = isSynced
        changes.append(.dialog(add(dialog)), .inserted)
    }

    /// Copies all texts of a dialog from `source` to a new array, and updates their positions.
    private static func collect(_ state: inout DialogState, from source: RawSpan) -> [UInt8]? {
        var collector = TextCollector(source)
        do throws(WireError) {
            // Layout M is the newest and includes every stored text.
            try state.fields(&collector, in: .m)
        } catch {
            return nil
        }
        return collector.arena
    }

    /// Applies an update of a dialog (DL-21).
    mutating func apply(
        updated state: DialogState, _ message: borrowing DialogMessage, _ changes: inout ReplicaChanges
    ) {
        removed.removeAll(keepingCapacity: true)
        let found = find(callID: state.callID, state.fromTag, state.toTag, hashID: state.hashID, message)
        guard let found, var dialog = dialogs[found] else {
            return insert(state, isSynced: false, message, &changes)
        }
        let subject = ReplicaChange.Subject.dialog(DialogHandle(serial: found))
        if rules.ignoresUpdatesOfEnded, dialog.hasEnded { return changes.ignore(subject, .endedDialog) }
        if dialog.isUndecided {
            // The packet has the To tag, which is a part of the identity.
            remove(found)
            changes.append(subject, .deleted)
            return insert(state, isSynced: false, message, &changes)
        }
        guard bytes + message.packet.byteCount < limits.bytes else { return changes.ignore(subject, .limit(.memory)) }
        changes.noteFormer(dialog)
        bytes -= dialog.size
        defer { bytes += dialogs[found]?.size ?? 0 }
        dialogs[found] = nil
        if dialog.listing != nil { takeAll(of: state, into: &dialog, message) }
        take(state, into: &dialog, message)
        dialog.set(all: message.records(state.variables))
        count(dialog.link(message.records(state.profiles), isNew: false), by: 1)
        dialog.sender = message.sender
        dialogs[found] = dialog
        schedule(found, dialog)
        changes.append(subject, .updated)
    }

    /// Gives a listed dialog the fields that an update does not change, because its list lacked some of them.
    private func takeAll(of state: DialogState, into dialog: inout Dialog, _ message: borrowing DialogMessage) {
        var whole = state
        (whole.variables, whole.profiles, whole.hashID) = (Text(), Text(), dialog.state.hashID)
        guard let texts = DialogStore.collect(&whole, from: message.packet) else { return }
        (dialog.state, dialog.texts, dialog.listing) = (whole, texts, nil)
    }

    /// Copies the fields that an update may change from `state` to `dialog` (DL-21).
    private func take(_ state: DialogState, into dialog: inout Dialog, _ message: borrowing DialogMessage) {
        var merged = dialog.state
        var texts = dialog.texts
        let layout = message.layout
        merged.state = state.state
        message.update(&merged.caller, with: state.caller, rules, &texts)
        message.update(&merged.callee, with: state.callee, rules, &texts)
        if layout.hasRoutes {
            merged.onAnswerRoute = message.append(state.onAnswerRoute, to: &texts)
            merged.onTimeoutRoute = message.append(state.onTimeoutRoute, to: &texts)
            merged.onHangupRoute = message.append(state.onHangupRoute, to: &texts)
        }
        merged.userFlags = state.userFlags
        if layout.hasModuleFlags { merged.moduleFlags = state.moduleFlags }
        let own: Int32 = 0x80001
        merged.flags = (state.flags & ~own) | (merged.flags & own) | 2
        if message.layout < .e2_4 { merged.flags &= ~0x80 }
        if layout.hasPingIntervals {
            merged.optionsPingInterval = state.optionsPingInterval
            merged.reInvitePingInterval = state.reInvitePingInterval
        }
        merged.timeout = state.timeout
        // Keeps only the texts that the dialog still uses.
        guard let kept = unsafe DialogStore.collect(&merged, from: texts.span.bytes) else { return }
        dialog.state = merged
        dialog.texts = kept
    }

    // MARK: Other messages

    /// Applies the deletion of a dialog (DL-22).
    mutating func apply(
        _ delete: DialogDeleted, _ message: borrowing DialogMessage, _ changes: inout ReplicaChanges
    ) {
        removed.removeAll(keepingCapacity: true)
        let found = find(
            callID: delete.callID, delete.fromTag, delete.toTag, hashID: delete.hashID, message)
        ended?.set(true, for: message.key(delete.callID, delete.fromTag, delete.toTag, hashID: delete.hashID))
        guard let found else { return changes.ignore(.dialog(nil), .unknownDialog) }
        remove(found)
        changes.append(.dialog(DialogHandle(serial: found)), .deleted)
    }

    /// Applies a CSeq update (DL-23).
    mutating func apply(
        _ update: DialogCSeqUpdate, _ message: borrowing DialogMessage, _ changes: inout ReplicaChanges
    ) {
        removed.removeAll(keepingCapacity: true)
        var found = find(callID: update.callID, update.oppositeTag, update.legTag, hashID: update.hashID, message)
        if found == nil {
            found = find(callID: update.callID, update.legTag, update.oppositeTag, hashID: update.hashID, message)
        }
        guard let found, let dialog = dialogs[found] else { return changes.ignore(.dialog(nil), .unknownDialog) }
        let subject = ReplicaChange.Subject.dialog(DialogHandle(serial: found))
        let tag = message.array(update.legTag)
        changes.noteFormer(dialog)
        if dialog.bytes(dialog.state.fromTag).elementsEqual(tag) {
            dialogs[found]?.state.caller.generatedCSeq = update.generatedCSeq
        } else if dialog.bytes(dialog.state.toTag).elementsEqual(tag) {
            dialogs[found]?.state.callee.generatedCSeq = update.generatedCSeq
        } else {
            return changes.ignore(subject, .unknownLeg)
        }
        dialogs[found]?.sender = message.sender
        changes.append(subject, .updated)
    }

    /// Sets or deletes one variable of a dialog (DL-3, DL-24).
    mutating func apply(_ value: DialogValue, _ message: borrowing DialogMessage, _ changes: inout ReplicaChanges) {
        removed.removeAll(keepingCapacity: true)
        guard let found = serial(callID: value.callID, hashID: value.hashID, message) else {
            return changes.ignore(.dialog(nil), .unknownDialog)
        }
        // A value of an unknown type is no deletion. As a lost packet, it lets a follower read the call again.
        guard let type = UInt8(exactly: value.valueType), type <= DialogText.Record.booleanType else {
            return changes.ignore(
                .packet, .unreadable(WireError(.valueOutOfRange, at: value.variable.range.upperBound)))
        }
        let name = message.array(value.variable)
        guard bytes + message.packet.byteCount < limits.bytes else {
            return changes.ignore(.dialog(DialogHandle(serial: found)), .limit(.memory))
        }
        changes.noteFormer(dialogs[found])
        bytes -= dialogs[found]?.size ?? 0
        defer { bytes += dialogs[found]?.size ?? 0 }
        let isString = type == DialogText.Record.stringType
        let text = isString ? message.array(value.text) : Array("\(value.integer)".utf8)
        dialogs[found]?.set(DialogText.Record(name: name, type: type, value: text))
        dialogs[found]?.sender = message.sender
        changes.append(.dialog(DialogHandle(serial: found)), .updated)
    }
}
