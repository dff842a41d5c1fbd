import BINWire

/// The latest ``FrequentPacket`` of each kind, decoded in place. The next packet takes the same memory.
///
/// Borrowed events and values are both made from these records. Fields that a layout lacks keep their values, so packets
/// of another release need a new value of this type.
@usableFromInline
struct FrequentMessages: Sendable {
    /// The packet that was decoded last.
    @usableFromInline var packet = FrequentPacket()
    @usableFromInline var insert = ContactInsert()
    @usableFromInline var update = ContactUpdate()
    @usableFromInline var profiles = ProfileCounters()
    @usableFromInline var pipes = PipeCounters()
    /// The last contact that was returned. The next one takes its memory, unless the caller has kept it.
    private var contact = Contact()

    /// Decodes ``packet``, and refuses values that no receiver may use. It does not look into the texts.
    @inline(always)
    mutating func decode(_ bytes: RawSpan) throws(DecodingFailure) {
        switch packet.kind {
        case .insert(let layout): try insert.decodeContact(bytes, packet.body, layout)
        case .update(let layout): try update.decodeContact(bytes, packet.body, layout)
        case .profiles(let layout): try decodeProfiles(bytes, layout)
        case .pipes(let layout): try decodePipes(bytes, layout)
        }
    }

    @inline(never)
    private mutating func decodeProfiles(_ bytes: RawSpan, _ layout: DialogLayout) throws(DecodingFailure) {
        try profiles.read(bytes, packet.body, in: layout) { message throws(FieldFlaw) in try message.profiles.check() }
    }

    @inline(never)
    private mutating func decodePipes(_ bytes: RawSpan, _ layout: PipeLayout) throws(DecodingFailure) {
        try pipes.read(bytes, packet.body, in: layout) { message throws(FieldFlaw) in try message.pipes.check() }
        guard !layout.hasFlags else { return }
        for index in pipes.pipes.indices { pipes.pipes[index].flags = PipeFlags.bin.rawValue }
    }

    /// Decodes ``packet`` into a value, which keeps `array`.
    /// - Parameter exact: whether texts that are not UTF-8 keep their bytes. Otherwise they are errors.
    @inline(always)
    mutating func read(_ array: [UInt8], into event: inout ReplicationEvent, exact: Bool) throws(DecodingFailure) {
        let bytes = unsafe array.span.bytes
        // The former change may share the memory that this packet is to take.
        event.change = .contactSyncBegan
        event.origin = packet.origin
        try decode(bytes)
        do throws(FieldFlaw) {
            switch packet.kind {
            case .insert(let layout):
                try contact.read(insert.record, hasID: layout.hasContactIDInInsert, bytes, keeping: array, exact: exact)
                event.change = .contactInserted(contact)
            case .update(let layout):
                try contact.read(update.record, hasID: layout.hasContactIDInUpdate, bytes, keeping: array, exact: exact)
                event.change = .contactUpdated(contact)
            case .profiles:
                if !exact { try profiles.profiles.checkTexts(in: bytes) }
                event.change = .profileCounts(ReceivedCounts(profiles.profiles, in: array))
            case .pipes:
                if !exact { try pipes.pipes.checkTexts(in: bytes) }
                event.change = .pipeCounts(ReceivedCounts(pipes.pipes, in: array))
            }
        } catch {
            throw Self.failure(error, packet.kind, bytes, packet.body)
        }
    }

    @inline(never)
    private static func failure(_ flaw: FieldFlaw, _ kind: FrequentPacket.Kind, _ bytes: RawSpan, _ body: Range<Int>)
        -> DecodingFailure
    {
        switch kind {
        case .insert(let layout): DecodingFailure(flaw, ContactInsert.self, in: layout, bytes, body: body)
        case .update(let layout): DecodingFailure(flaw, ContactUpdate.self, in: layout, bytes, body: body)
        case .profiles(let layout): DecodingFailure(flaw, ProfileCounters.self, in: layout, bytes, body: body)
        case .pipes(let layout): DecodingFailure(flaw, PipeCounters.self, in: layout, bytes, body: body)
        }
    }
}

extension ContactMessage {
    @inline(never)
    fileprivate mutating func decodeContact(_ bytes: RawSpan, _ body: Range<Int>, _ layout: ContactLayout)
        throws(DecodingFailure)
    {
        try read(bytes, body, in: layout) { message throws(FieldFlaw) in try message.record.check() }
    }
}
