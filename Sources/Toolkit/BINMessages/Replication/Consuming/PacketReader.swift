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

    /// Decodes the packet into `message`. Returns the layout that the sender's release uses.
    private func decode<M: Message>(_ message: inout M, _ layout: M.Layout?) throws(DecodingFailure) -> M.Layout {
        guard let layout else { throw failure(.wrongRelease(ReleaseSet(release))) }
        guard hasOwnVersion else { throw failure(.undeclaredVersion(packet.header.version)) }
        do throws(WireError) {
            try message.decodeBody(packet.bytes, range: packet.body, in: layout)
            return layout
        } catch {
            throw DecodingFailure(error, M.self, in: layout, packet.bytes, body: packet.body)
        }
    }

    /// Decodes a message and converts it to a value without references to the packet.
    @inline(__always)
    private func read<M: Message, Value>(
        _: M.Type, _ layout: M.Layout?, _ value: (M, M.Layout, RawSpan) throws(FieldFlaw) -> Value
    ) throws(DecodingFailure) -> Value {
        var message = M()
        let layout = try decode(&message, layout)
        do throws(FieldFlaw) {
            return try value(message, layout, packet.bytes)
        } catch {
            throw DecodingFailure(error, M.self, in: layout, packet.bytes, body: packet.body)
        }
    }

    @inline(__always)
    private func read<M: Message, Value>(
        _ message: M.Type, _ layout: M.Layout?, _ value: (M, M.Layout, RawSpan, Bool) throws(FieldFlaw) -> Value
    ) throws(DecodingFailure) -> Value {
        let exact = exact
        return try read(message, layout) { message, layout, bytes throws(FieldFlaw) in
            try value(message, layout, bytes, exact)
        }
    }

    /// Returns the contact of an insert or update. It is inlined, because each return would copy the large value.
    @inline(always)
    func contact(isUpdate: Bool) throws(DecodingFailure) -> Contact {
        let record: ContactRecord
        let layout: ContactLayout
        if isUpdate {
            var message = ContactUpdate()
            layout = try decode(&message, layouts.contact)
            record = message.record
        } else {
            var message = ContactInsert()
            layout = try decode(&message, layouts.contact)
            record = message.record
        }
        let hasID = isUpdate ? layout.hasContactIDInUpdate : layout.hasContactIDInInsert
        do throws(FieldFlaw) {
            return try Contact(record, hasID: hasID, in: layout, packet.bytes, exact: exact)
        } catch {
            throw isUpdate
                ? DecodingFailure(error, ContactUpdate.self, in: layout, packet.bytes, body: packet.body)
                : DecodingFailure(error, ContactInsert.self, in: layout, packet.bytes, body: packet.body)
        }
    }

    /// Returns the change that the packet reports; nil for contacts, syncs, and messages that consumers do not read.
    func change() throws(DecodingFailure) -> ReplicationChange? {
        switch kind {
        case .aorInsert: .aorInserted(try read(AoRInsert.self, layouts.contact, AoRRecord.init))
        case .aorDelete: .aorDeleted(try read(AoRDelete.self, layouts.contact, AddressOfRecord.init))
        case .contactDelete: .contactDeleted(try read(ContactDelete.self, layouts.contact, ContactKey.init))
        case .profileCounters: .profileCounts(try read(ProfileCounters.self, layouts.profile, ProfileCount.counts))
        case .pipeCounters: .pipeCounts(try read(PipeCounters.self, layouts.pipe, PipeCount.counts))
        case .pipeAggregateEdge:
            .bridgeAggregate(try read(PipeAggregateEdge.self, layouts.pipe, BridgeAggregate.init))
        case .pipeAggregateCore:
            .bridgeAggregate(try read(PipeAggregateCore.self, layouts.pipe, BridgeAggregate.init))
        case nil where packet.mayConcernConsumers: throw failure(.wrongRelease(ReleaseSet(release)))
        default: nil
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
        var chunk = ContactSyncChunk()
        do throws(WireError) {
            try chunk.decodeBody(packet.bytes, range: content, in: layout)
        } catch {
            throw DecodingFailure(error, ContactSyncChunk.self, in: layout, packet.bytes, body: content)
        }
        do throws(FieldFlaw) {
            return chunk.kind == 0
                ? .aorSynced(try AoRRecord(chunk.aor, in: layout, packet.bytes, exact: exact))
                : .contactSynced(try Contact(chunk.contact, in: layout, packet.bytes, exact: exact))
        } catch {
            throw DecodingFailure(error, ContactSyncChunk.self, in: layout, packet.bytes, body: content)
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
