import BINMessages
import BINWire

extension Replica {
    /// Applies a packet that the node `sender` created.
    /// - Throws: the reason why the packet, or the rest of a sync packet, is ignored.
    mutating func apply(
        _ packet: OpenedPacket, from sender: Int32, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        let (layouts, own) = (messages.layouts, ownLayouts)
        let bytes = packet.bytes
        let seconds = time.seconds
        let message = messages.kind(of: packet)
        try requireKept(message)
        switch message {
        case .contactInsert:
            let layout = try layout(ContactInsert.self, packet.version, layouts.contact, own: own.contact)
            try Replica.read { () throws(WireError) in
                try contactInsert.decode(bytes, range: packet.body, in: layout)
            }
            ContactMessage.clearAbsent(&contactInsert.record, isUpdate: false, layout)
            let message = ContactMessage(bytes, layout, sender: sender, now: seconds, isChange: true)
            try contacts.apply(contactInsert.record, isUpdate: false, message, &changes)
        case .contactUpdate:
            let layout = try layout(ContactUpdate.self, packet.version, layouts.contact, own: own.contact)
            try Replica.read { () throws(WireError) in
                try contactUpdate.decode(bytes, range: packet.body, in: layout)
            }
            ContactMessage.clearAbsent(&contactUpdate.record, isUpdate: true, layout)
            let message = ContactMessage(bytes, layout, sender: sender, now: seconds, isChange: true)
            try contacts.apply(contactUpdate.record, isUpdate: true, message, &changes)
        case .contactDelete:
            let (delete, layout) = try read(ContactDelete.self, packet, layouts.contact, own: own.contact)
            try contacts.apply(delete, ContactMessage(bytes, layout, sender: sender, now: seconds), &changes)
        case .aorInsert:
            let (insert, layout) = try read(AoRInsert.self, packet, layouts.contact, own: own.contact)
            try contacts.apply(insert, ContactMessage(bytes, layout, sender: sender, now: seconds), &changes)
        case .aorDelete:
            let (delete, layout) = try read(AoRDelete.self, packet, layouts.contact, own: own.contact)
            try contacts.apply(delete, ContactMessage(bytes, layout, sender: sender, now: seconds), &changes)

        case .dialogCreated:
            let (created, layout) = try read(DialogCreated.self, packet, layouts.dialog, own: own.dialog)
            let message = DialogMessage(bytes, layout, sender: sender, now: seconds)
            dialogs.apply(created: created.content, isChunk: false, message, &changes)
        case .dialogUpdated:
            let (updated, layout) = try read(DialogUpdated.self, packet, layouts.dialog, own: own.dialog)
            dialogs.apply(
                updated: updated.content, DialogMessage(bytes, layout, sender: sender, now: seconds), &changes)
        case .dialogDeleted:
            let (deleted, layout) = try read(DialogDeleted.self, packet, layouts.dialog, own: own.dialog)
            dialogs.apply(deleted, DialogMessage(bytes, layout, sender: sender, now: seconds), &changes)
        case .dialogCSeqUpdate:
            let (update, layout) = try read(DialogCSeqUpdate.self, packet, layouts.dialog, own: own.dialog)
            dialogs.apply(update, DialogMessage(bytes, layout, sender: sender, now: seconds), &changes)
        case .dialogValue:
            let (value, layout) = try read(DialogValue.self, packet, layouts.dialog, own: own.dialog)
            dialogs.apply(value, DialogMessage(bytes, layout, sender: sender, now: seconds), &changes)

        case .profileCounters:
            let layout = try layout(ProfileCounters.self, packet.version, layouts.profile, own: own.profile)
            try Replica.read { () throws(WireError) in
                try profileCounters.decode(bytes, range: packet.body, in: layout)
            }
            profiles.apply(profileCounters, bytes, from: sender, at: time, &changes)
        case .pipeCounters:
            let layout = try layout(PipeCounters.self, packet.version, layouts.pipe, own: own.pipe)
            try Replica.read { () throws(WireError) in try pipeCounters.decode(bytes, range: packet.body, in: layout) }
            pipes.apply(pipeCounters.pipes, bytes, from: sender, hasFlags: layout.hasFlags, at: time, &changes)
        case .pipeAggregateEdge:
            let (edge, _) = try read(PipeAggregateEdge.self, packet, layouts.pipe, own: own.pipe)
            pipes.apply(edge.content, bytes, at: time, &changes)
        case .pipeAggregateCore:
            let (core, _) = try read(PipeAggregateCore.self, packet, layouts.pipe, own: own.pipe)
            pipes.apply(core.content, bytes, at: time, &changes)

        case .syncPacket: try applySync(packet, from: sender, &changes)
        case nil: throw packet.isDeclared ? .notOfRelease : .notKept
        default: throw .notKept
        }
    }

    @inline(__always)
    private func requireKept(_ message: MessageKind?) throws(ReplicaChange.Reason) {
        if let kept = configuration.keptKinds, let kind = message?.recordKind, !kept.contains(kind) { throw .notKept }
    }

    /// Applies the chunks of a sync packet. If one cannot be read, the rest of the packet is ignored (DL-25).
    private mutating func applySync(
        _ packet: OpenedPacket, from sender: Int32, _ changes: inout ReplicaChanges
    ) throws(ReplicaChange.Reason) {
        let (layouts, own) = (messages.layouts, ownLayouts)
        let (sync, layout) = try read(SyncPacket.self, packet, layouts.sync, own: own.sync)
        let bytes = packet.bytes
        let seconds = time.seconds
        guard let name = try? sync.capability.bytes(in: bytes) else { throw .notKept }
        let chunk = messages.chunkKind(of: name)
        try requireKept(chunk)
        switch chunk {
        case .contactSyncChunk:
            try forEachChunk(
                ContactSyncChunk.self, of: sync, layout, bytes, layouts.contact, own: own.contact, &changes
            ) {
                chunk, layout, replica, changes throws(ReplicaChange.Reason) in
                let message = ContactMessage(bytes, layout, sender: sender, now: seconds)
                if chunk.kind == 0 {
                    try replica.contacts.apply(chunk.aor, message, &changes)
                } else {
                    try replica.contacts.apply(chunk.contact.record, isUpdate: false, message, &changes)
                }
            }
        case .dialogSyncChunk:
            try forEachChunk(DialogSyncChunk.self, of: sync, layout, bytes, layouts.dialog, own: own.dialog, &changes) {
                chunk, layout, replica, changes in
                let message = DialogMessage(bytes, layout, sender: sender, now: seconds)
                replica.dialogs.apply(created: chunk.content, isChunk: true, message, &changes)
            }
        default: throw .notKept
        }
    }

    /// Decodes the chunks of a sync packet, and calls `body` with each chunk and its layout.
    private mutating func forEachChunk<M: Message>(
        _ message: M.Type, of sync: SyncPacket, _ syncLayout: ClustererLayout, _ bytes: RawSpan, _ sender: M.Layout?,
        own: M.Layout?, _ changes: inout ReplicaChanges,
        _ body: (M, M.Layout, inout Replica, inout ReplicaChanges) throws(ReplicaChange.Reason) -> Void
    ) throws(ReplicaChange.Reason) {
        let version = syncLayout.syncVersion >= 2 ? Int16(truncatingIfNeeded: sync.dataVersion) : nil
        let layout = try layout(M.self, version, sender, own: own)
        let chunks = SyncChunks(of: sync, in: syncLayout, bytes, holding: M.self, in: layout)
        for content in chunks.contents where !content.isEmpty {
            changes.message = Text(content)
            var chunk = M()
            try Replica.read { () throws(WireError) in try chunk.decode(bytes, range: content, in: layout) }
            do throws(ReplicaChange.Reason) {
                try body(chunk, layout, &self, &changes)
            } catch {
                changes.ignore(.packet, error)
            }
        }
        if let error = chunks.failure { throw .unreadable(error) }
    }

    // MARK: Reading

    /// Returns the layout for reading a message.
    /// - Parameters:
    ///   - sender: the layout in the sender's release; nil if that release does not have the message.
    ///   - own: the layout in the replicated node's release. It shows whether this release accepts the packet version.
    @inline(__always)
    private func layout<M: Message>(
        _ message: M.Type, _ version: Int16?, _ sender: M.Layout?, own: M.Layout?
    ) throws(ReplicaChange.Reason) -> M.Layout {
        guard let sender else { throw .notOfRelease }
        guard let layout = M.reading(version: version, in: sender) else { throw .versionNotAccepted(version ?? 0) }
        if configuration.refusesOtherVersions, let own, M.reading(version: version, in: own) == nil {
            throw .versionNotAccepted(version ?? 0)
        }
        return layout
    }

    private func read<M: Message>(
        _ message: M.Type, _ packet: OpenedPacket, _ sender: M.Layout?, own: M.Layout?
    ) throws(ReplicaChange.Reason) -> (message: M, layout: M.Layout) {
        let layout = try layout(M.self, packet.version, sender, own: own)
        var message = M()
        try Replica.read { () throws(WireError) in try message.decode(packet.bytes, range: packet.body, in: layout) }
        return (message, layout)
    }

    @inline(__always)
    private static func read(_ decode: () throws(WireError) -> Void) throws(ReplicaChange.Reason) {
        do throws(WireError) { try decode() } catch { throw .unreadable(error) }
    }
}

extension ContactMessage {
    /// Clears fields that `layout` does not have, because a reused record may contain values of an earlier packet.
    @inline(__always)
    static func clearAbsent(_ record: inout ContactRecord, isUpdate: Bool, _ layout: ContactLayout) {
        guard !layout.hasFlagNames else {
            record.branchFlags = 0
            return
        }
        if isUpdate ? !layout.hasContactIDInUpdate : !layout.hasContactIDInInsert { record.contactID = 0 }
        if isUpdate ? !layout.hasKeyValuesInUpdate : !layout.hasKeyValuesInInsert { record.keyValues = Text() }
        record.branchFlagNames = Text()
        if !layout.hasMatch { record.match = ContactMatch() }
    }
}
