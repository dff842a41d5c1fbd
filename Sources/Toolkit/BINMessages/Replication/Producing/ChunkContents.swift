import BINWire

/// Encodes the contents of sync chunks, without size and marker. To encode whole packets, use ``ContactSyncProducer``.
package struct ChunkContents: ~Copyable, Sendable {
    /// The release of the node that requested the sync.
    package let release: Release
    /// The data version of contacts; nil if the release cannot sync them.
    package let contactVersion: Int16?
    /// The data version of dialogs; nil if the release cannot sync them.
    package let dialogVersion: Int16?

    private let contactLayout: ContactLayout?
    private let dialogLayout: DialogLayout?
    private var writer: PacketWriter
    private var arena = TextArena()
    private var contactChunk = ContactSyncChunk()

    /// - Throws: ``ProductionFailure/notInRelease(_:_:)`` for releases before 2.4, which have no sync.
    package init(for release: Release) throws(ProductionFailure) {
        let layouts = ReplicationLayouts(release)
        guard layouts.sync != nil else { throw .notInRelease("syncs", release) }
        self.release = release
        contactLayout = layouts.contact
        dialogLayout = layouts.dialog
        contactVersion = layouts.contact.flatMap { ContactSyncChunk.identity(in: $0)?.version }
        dialogVersion = layouts.dialog.flatMap { DialogSyncChunk.identity(in: $0)?.version }
        writer = PacketWriter(maximumLength: ReplicationProducer.maximumLength(release, .v2_3))
    }

    /// Returns the chunk content for an AoR. Send the chunks of its contacts directly after it.
    package mutating func content(of record: AoRRecord) throws(ProductionFailure) -> [UInt8] {
        guard let contactLayout else { throw .notInRelease("contact sync", release) }
        arena.clear()
        contactChunk.kind = 0
        try contactChunk.aor.fill(record, &arena)
        return try ChunkContents.encode(&contactChunk, from: arena, in: contactLayout, with: &writer)
    }

    /// Returns the chunk content for a contact of the preceding AoR.
    package mutating func content(of contact: borrowing Contact) throws(ProductionFailure) -> [UInt8] {
        guard let contactLayout else { throw .notInRelease("contact sync", release) }
        contactChunk.kind = 1
        try contactChunk.contact.record.fill(contact, in: contactLayout, release)
        contactChunk.contact.record.match = try ContactMatch(.uriAndCallID, in: contactLayout, release, &arena)
        return try ChunkContents.encode(&contactChunk, from: contact.texts, in: contactLayout, with: &writer)
    }

    /// Returns the chunk content for a dialog. The texts of `dialog` refer to the bytes in `texts`.
    package mutating func content(
        of dialog: DialogState, texts: [UInt8], variables: [DialogText.Record], profiles: [DialogText.Record]
    ) throws(ProductionFailure) -> [UInt8] {
        guard let dialogLayout, dialogVersion != nil else { throw .notInRelease("dialog sync", release) }
        var chunk = DialogSyncChunk()
        chunk.content = dialog
        arena.clear()
        _ = arena.add(texts)
        chunk.content.set(variables, profiles, for: release, &arena)
        return try ChunkContents.encode(&chunk, from: arena, in: dialogLayout, with: &writer)
    }

    /// Returns the encoded fields of `chunk`. A temporary packet serves as the buffer.
    private static func encode<M: Message>(
        _ chunk: inout M, from texts: borrowing TextArena, in layout: M.Layout, with writer: inout PacketWriter
    ) throws(ProductionFailure) -> [UInt8] {
        do throws(WireError) {
            let name: [UInt8] = [UInt8(ascii: "-")]
            try unsafe writer.begin(capability: name.span.bytes, type: 0, version: 0, framing: .v2_3)
            let start = writer.offset
            try chunk.encodeBody(from: texts.span, in: layout, into: &writer)
            try writer.finish()
            return writer.bytes.extracting(start..<writer.offset).array
        } catch {
            throw ProductionFailure(error, maximum: writer.maximumLength)
        }
    }
}
