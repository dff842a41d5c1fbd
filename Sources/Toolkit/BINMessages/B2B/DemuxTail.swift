public import BINWire

/// The fields that b2b_sdp_demux appends for a server entity, the incoming call (Spec/b2b.md; 3.3 and later).
public struct DemuxServerTail: FieldGroup, Hashable {
    public var callID = Text()
    public var sessionID: Int32 = 0
    public var sessionAddress = Text()
    public var clients: [DemuxClient] = []
    public var disabled: [DemuxStream] = []

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.text("callid", &callID, .plain, "Call-ID of the context")
        let count = try visitor.count("clientsCount", of: clients.count, atMost: EntityLimits.clients)
        try visitor.integer("sessId", &sessionID, .plain, "low 32 bits of the id of the SDP session")
        try visitor.text("sessIp", &sessionAddress, .plain, "address of the SDP session")
        try visitor.records(FieldLabel("clients", "clients of the demultiplexer"), &clients, count: count, in: layout)
        try visitor.records(
            "disabled", &disabled, countedBy: "disabledCount", atMost: EntityLimits.streams, in: layout,
            "streams without a client")
    }
}

/// An outgoing call that gets some of the media streams of the incoming call.
public struct DemuxClient: FieldGroup, Hashable {
    public var flags: Int32 = 0
    public var entityKey = Text()
    public var headers = Text()
    public var body = Text()
    public var streams: [DemuxStream] = []

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer(
            "flags", &flags, .demuxClientFlags, "1 early, 2 started, 4 pending, 8 replicated, 16 cancel")
        try visitor.text("b2bKey", &entityKey, .plain, "key of the client entity")
        try visitor.text("hdrs", &headers, .plain, "additional header fields")
        try visitor.text("body", &body, .plain, "session description")
        try visitor.records(
            "streams", &streams, countedBy: "streamsCount", atMost: EntityLimits.streams, in: layout, "media streams")
    }
}

/// A media stream of the incoming call. The indexes are its positions in the session descriptions of the incoming
/// and the outgoing call.
public struct DemuxStream: FieldGroup, Hashable {
    public var index: Int32 = 0
    public var clientIndex: Int32 = 0
    public var disabledBody = Text()
    public var labelLength: Int32 = 0
    public var labelOffset: Int32 = 0
    public var body = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer("index", &index, .plain, "number of the stream in the server's session description")
        try visitor.integer(
            "clientIndex", &clientIndex, .plain, "number of the stream in the client's session description")
        try visitor.text("disabledBody", &disabledBody, .plain, "media section used while the stream is disabled")
        try visitor.integer("labelLen", &labelLength, .plain, "length of the label in bytes, 0 for none")
        if visitor.begin(.differs(from: 0), on: "labelLen", value: labelLength) {
            try visitor.integer("labelOff", &labelOffset, .plain, "offset of the label in disabledBody")
            visitor.endCondition()
        }
        try visitor.text("body", &body, .plain, "current media section, may be empty")
    }
}

/// The fields that b2b_sdp_demux appends for a client entity, an outgoing call (Spec/b2b.md; 3.3 and later).
public struct DemuxClientTail: Hashable, Sendable {
    /// The key of the server entity. Sent only when the client entity is created, and then without the other fields.
    public var serverKey = Text()
    public var flags: Int32 = 0
    public var body = Text()
    public var streams: [DemuxStreamUpdate] = []

    public init() {}

    mutating func createFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.text("serverKey", &serverKey, .plain, "key of the server entity")
    }

    mutating func updateFields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer(
            "flags", &flags, .demuxClientFlags, "1 early, 2 started, 4 pending, 8 replicated, 16 cancel")
        try visitor.text("body", &body, .plain, "session description")
        try visitor.records(
            "streams", &streams, countedBy: "streamsCount", atMost: EntityLimits.streams, in: layout, "media streams")
    }
}

/// The new media section of one stream in the SDP of an outgoing call.
public struct DemuxStreamUpdate: FieldGroup, Hashable {
    /// The number of the stream in the SDP of the incoming call. OpenSIPS wrongly looks it up in the SDP of the
    /// outgoing call (BB-23).
    public var index: Int32 = 0
    public var body = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer("index", &index, .plain, "number of the stream in the server's session description")
        try visitor.text("body", &body, .plain, "media section of the session description")
    }
}
