import BINWire

/// Decodes a packet in the layouts of its sender's release. The results do not refer to the packet's memory.
struct PacketReader: ~Escapable {
    let packet: OpenedPacket
    private let release: Release
    private let layouts: ReplicationLayouts
    private let hasOwnVersion: Bool
    private let exact: Bool
    /// The kind of the packet in the sender's release.
    let kind: MessageKind?

    @inline(always)
    @_lifetime(copy packet)
    init(_ packet: OpenedPacket, _ messages: borrowing ReleaseMessages, exact: Bool) {
        (release, layouts, self.exact) = (messages.release, messages.layouts, exact)
        (kind, hasOwnVersion) = (messages.kind(of: packet), messages.hasOwnVersion(packet))
        self.packet = packet
    }

    private func failure(_ reason: DecodingFailure.Reason, at offset: Int? = nil) -> DecodingFailure {
        DecodingFailure(reason, packet, at: offset)
    }

    /// Returns the layout of the sender's release. Throws if that has no such message, or another version of it.
    private func checked<Layout>(_ layout: Layout?) throws(DecodingFailure) -> Layout {
        guard let layout else { throw failure(.wrongRelease(ReleaseSet(release))) }
        guard hasOwnVersion else { throw failure(.undeclaredVersion(packet.header.version)) }
        return layout
    }

    /// Decodes the packet into `message`. Returns the layout that the sender's release uses.
    private func decode<M: Message>(_ message: inout M, _ layout: M.Layout?) throws(DecodingFailure) -> M.Layout {
        let layout = try checked(layout)
        try message.read(packet.bytes, packet.body, in: layout) { _ throws(FieldFlaw) in }
        return layout
    }

    /// Decodes a message and converts it to a value without references to the packet.
    @inline(__always)
    private func read<M: Message, Value>(
        _: M.Type, _ layout: M.Layout?, _ value: (M, M.Layout, RawSpan, Bool) throws(FieldFlaw) -> Value
    ) throws(DecodingFailure) -> Value {
        let (layout, bytes, exact) = (try checked(layout), packet.bytes, exact)
        var message = M()
        return try message.read(bytes, packet.body, in: layout) { message throws(FieldFlaw) in
            try value(message, layout, bytes, exact)
        }
    }

    /// Returns nil unless the packet has a contact or counters.
    func frequentKind() throws(DecodingFailure) -> FrequentPacket.Kind? {
        switch kind {
        case .contactInsert: .insert(try checked(layouts.contact))
        case .contactUpdate: .update(try checked(layouts.contact))
        case .profileCounters: .profiles(try checked(layouts.profile))
        case .pipeCounters: .pipes(try checked(layouts.pipe))
        default: nil
        }
    }

    /// Returns the change that the packet reports; nil for frequent packets, syncs, and messages that consumers do not read.
    func change() throws(DecodingFailure) -> ReplicationChange? {
        switch kind {
        case .aorInsert: .aorInserted(try read(AoRInsert.self, layouts.contact, AoRRecord.init))
        case .aorDelete: .aorDeleted(try read(AoRDelete.self, layouts.contact, AddressOfRecord.init))
        case .contactDelete: .contactDeleted(try read(ContactDelete.self, layouts.contact, ContactKey.init))
        case .pipeAggregateEdge: try aggregate(PipeAggregateEdge.self, .edge)
        case .pipeAggregateCore: try aggregate(PipeAggregateCore.self, .core)
        case nil where packet.mayConcernConsumers: throw failure(.wrongRelease(ReleaseSet(release)))
        default: nil
        }
    }

    private func aggregate<M: SingleGroupMessage>(_: M.Type, _ hop: BridgeAggregate.Hop) throws(DecodingFailure)
        -> ReplicationChange where M.Content == PipeAggregate
    {
        try read(M.self, layouts.pipe) { message, _, bytes, _ throws(FieldFlaw) in
            .bridgeAggregate(try BridgeAggregate(hop, message.content, bytes))
        }
    }

    // MARK: Syncs

    /// Returns the number of chunks that a SYNC_END packet announces; nil before 3.3.
    func announcedChunks() throws(DecodingFailure) -> Int? {
        var end = SyncEnd()
        let layout = try decode(&end, layouts.sync)
        return layout.syncVersion >= 3 ? Int(end.chunkCount) : nil
    }

    /// Returns the AoRs and contacts in a sync packet. `count` is the number of chunks, including empty ones (CL-57).
    func chunks() throws(DecodingFailure) -> (changes: [ReplicationChange], count: Int) {
        var sync = SyncPacket()
        let syncLayout = try decode(&sync, layouts.sync)
        guard let layout = layouts.contact else { throw failure(.wrongRelease(ReleaseSet(release))) }
        if syncLayout.syncVersion >= 2, sync.dataVersion != Int32(layout.version ?? 0) {
            throw failure(
                .undeclaredVersion(Int16(truncatingIfNeeded: sync.dataVersion)), at: Int(sync.chunks.offset) - 4)
        }
        let chunks = SyncChunks(of: sync, in: syncLayout, packet.bytes, holding: ContactSyncChunk.self, in: layout)
        var changes: [ReplicationChange] = []
        changes.reserveCapacity(chunks.contents.count)
        for content in chunks.contents where !content.isEmpty { changes.append(try read(content, layout)) }
        if let error = chunks.failure { throw failure(.wire(error.code), at: Int(error.offset)) }
        return (changes, chunks.contents.count)
    }

    private func read(_ content: Range<Int>, _ layout: ContactLayout) throws(DecodingFailure) -> ReplicationChange {
        let (bytes, exact) = (packet.bytes, exact)
        var chunk = ContactSyncChunk()
        return try chunk.read(bytes, content, in: layout) { chunk throws(FieldFlaw) in
            chunk.kind == 0
                ? .aorSynced(try AoRRecord(chunk.aor, in: layout, bytes, exact: exact))
                : .contactSynced(try Contact(chunk, at: content, in: layout, bytes, exact: exact))
        }
    }
}

extension OpenedPacket {
    /// Whether packets of this capability and type can carry contacts or counters in some release.
    var mayConcernConsumers: Bool {
        guard let family else { return false }
        return Catalogue.declared.index.families[family].candidates.contains {
            switch $0.kind {
            case .aorInsert, .aorDelete, .contactInsert, .contactUpdate, .contactDelete, .profileCounters,
                .pipeCounters, .pipeAggregateEdge, .pipeAggregateCore:
                true
            case .syncPacket, .syncEnd: syncsContacts
            default: false
            }
        }
    }

    /// Whether a sync packet, or the end of a sync, is about contacts. Reads only the name of the synced capability.
    var syncsContacts: Bool {
        var cursor = FieldCursor(bytes, range: body, framing: header.framing)
        guard let capability = try? cursor.readText(), let name = try? capability.bytes(in: bytes),
            let chunks = Catalogue.declared.index.chunks(of: name)
        else { return false }
        return Catalogue.declared.index.families[chunks].candidates.first?.kind == .contactSyncChunk
    }
}
