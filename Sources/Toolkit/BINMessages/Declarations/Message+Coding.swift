public import BINWire

// Generic calls from other modules are slow, so `@specialized` lists the most frequent messages. Contacts also have
// functions that are not generic and even faster (ContactCoding.swift).

extension Message {
    /// Decodes the body of a packet into this message. Fields that `layout` does not have keep their values.
    /// - Parameters:
    ///   - bytes: the packet.
    ///   - range: the position of the body, which ends before the trailer.
    ///   - layout: the layout of the sender's release.
    /// - Throws: ``BINWire/WireError``, also if bytes are left after the last field. After an error, the field values
    ///   are undefined.
    @specialized(where Self == ContactInsert)
    @specialized(where Self == ContactUpdate)
    @specialized(where Self == ContactDelete)
    @specialized(where Self == AoRInsert)
    @specialized(where Self == AoRDelete)
    @specialized(where Self == ProfileCounters)
    @specialized(where Self == PipeCounters)
    @specialized(where Self == DialogCreated)
    @specialized(where Self == DialogUpdated)
    @specialized(where Self == DialogDeleted)
    @specialized(where Self == DialogCSeqUpdate)
    @specialized(where Self == DialogValue)
    @specialized(where Self == ContactSyncChunk)
    @specialized(where Self == DialogSyncChunk)
    @specialized(where Self == Ping)
    @specialized(where Self == Pong)
    @specialized(where Self == TableUpdate)
    public mutating func decode(_ bytes: RawSpan, range: Range<Int>, in layout: Layout) throws(WireError) {
        try decodeBody(bytes, range: range, in: layout)
    }

    /// Implements `decode`, inlined into its specialized variants.
    @inline(always)
    mutating func decodeBody(_ bytes: RawSpan, range: Range<Int>, in layout: Layout) throws(WireError) {
        // Both branches do the same. The constant framing in the first one saves bounds checks.
        if layout.framing == .v2_3, let cursor = FieldCursor(bytes, bodyBeforeTrailer: range) {
            var decoder = Decoder(cursor)
            try fields(&decoder, in: layout)
            try decoder.finish()
        } else {
            var decoder = Decoder(FieldCursor(bytes, range: range, framing: layout.framing))
            try fields(&decoder, in: layout)
            try decoder.finish()
        }
    }

    /// Creates a message from a body, like ``decode(_:range:in:)``.
    @inlinable
    public init(decoding bytes: RawSpan, range: Range<Int>, in layout: Layout) throws(WireError) {
        self.init()
        try decode(bytes, range: range, in: layout)
    }

    /// Decodes the body of a packet, and appends each field to `nodes`. Messages that are not listed here share one copy of this
    /// function, which is slower.
    @specialized(where Self == ContactInsert)
    @specialized(where Self == ContactUpdate)
    @specialized(where Self == ContactDelete)
    @specialized(where Self == AoRInsert)
    @specialized(where Self == AoRDelete)
    @specialized(where Self == ProfileCounters)
    @specialized(where Self == PipeCounters)
    @specialized(where Self == DialogCreated)
    @specialized(where Self == DialogUpdated)
    @specialized(where Self == DialogDeleted)
    @specialized(where Self == DialogCSeqUpdate)
    @specialized(where Self == DialogValue)
    @specialized(where Self == ContactSyncChunk)
    @specialized(where Self == DialogSyncChunk)
    @specialized(where Self == Ping)
    @specialized(where Self == Pong)
    static func describe(
        _ bytes: RawSpan, _ range: Range<Int>, in layout: Layout, appendingTo nodes: inout [FieldNode]
    ) -> MessageCandidate.DescribedPart {
        var message = Self()
        var describer = Describer(FieldCursor(bytes, range: range, framing: layout.framing), appendingTo: nodes)
        nodes = []
        var part = MessageCandidate.DescribedPart(end: 0)
        do throws(WireError) {
            try message.fields(&describer, in: layout)
        } catch {
            part.error = error
            part.failedField = describer.failedField
        }
        part.end = describer.offset
        nodes = describer.finish()
        return part
    }

    /// Appends the body of this message to the packet in `writer`.
    /// - Parameters:
    ///   - source: the bytes that the texts of this message refer to.
    ///   - layout: the layout of the receiver's release.
    ///   - writer: a packet that was begun with the framing of `layout`.
    /// - Throws: ``BINWire/WireError`` if the body does not fit or a text lies outside of `source`.
    @specialized(where Self == ContactInsert)
    @specialized(where Self == ContactUpdate)
    @specialized(where Self == ContactDelete)
    @specialized(where Self == AoRInsert)
    @specialized(where Self == AoRDelete)
    @specialized(where Self == ProfileCounters)
    @specialized(where Self == PipeCounters)
    @specialized(where Self == DialogCreated)
    @specialized(where Self == DialogUpdated)
    @specialized(where Self == DialogDeleted)
    @specialized(where Self == DialogCSeqUpdate)
    @specialized(where Self == DialogValue)
    @specialized(where Self == Ping)
    @specialized(where Self == Pong)
    public mutating func encode(
        from source: RawSpan, in layout: Layout, into writer: inout PacketWriter
    ) throws(WireError) {
        try encodeBody(from: source, in: layout, into: &writer)
    }
}

extension FieldGroup {
    /// Implements `encode`, inlined into its specialized variants.
    @inline(__always)
    mutating func encodeBody(
        from source: RawSpan, in layout: Layout, into writer: inout PacketWriter
    ) throws(WireError) {
        var encoder = Encoder(source: source, writer: writer.cursor)
        try fields(&encoder, in: layout)
        writer.cursor = encoder.writer
    }
}
