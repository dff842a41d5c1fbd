package import BINWire

/// The fields that b2b_sdp_demux appends for a server entity, the incoming call (Spec/b2b.md; 3.3 and later).
package struct DemuxServerTail: FieldGroup, Hashable {
    package var callID = Text()
    package var sessionID: Int32 = 0
    package var sessionAddress = Text()
    package var clients: [DemuxClient] = []
    package var disabled: [DemuxStream] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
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
package struct DemuxClient: FieldGroup, Hashable {
    package var flags: Int32 = 0
    package var entityKey = Text()
    package var headers = Text()
    package var body = Text()
    package var streams: [DemuxStream] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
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
package struct DemuxStream: FieldGroup, Hashable {
    package var index: Int32 = 0
    package var clientIndex: Int32 = 0
    package var disabledBody = Text()
    package var labelLength: Int32 = 0
    package var labelOffset: Int32 = 0
    package var body = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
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
package struct DemuxClientTail: Hashable, Sendable {
    /// The key of the server entity. Sent only when the client entity is created, and then without the other fields.
    package var serverKey = Text()
    package var flags: Int32 = 0
    package var body = Text()
    package var streams: [DemuxStreamUpdate] = []

    package init() {}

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
package struct DemuxStreamUpdate: FieldGroup, Hashable {
    /// The number of the stream in the SDP of the incoming call. OpenSIPS wrongly looks it up in the SDP of the
    /// outgoing call (BB-23).
    package var index: Int32 = 0
    package var body = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer("index", &index, .plain, "number of the stream in the server's session description")
        try visitor.text("body", &body, .plain, "media section of the session description")
    }
}
