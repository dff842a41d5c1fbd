public import BINWire

/// One leg of a call whose media is relayed.
public struct RtpRelayLeg: FieldGroup, Hashable {
    public var index: Int32 = 0
    public var state: Int32 = 0
    public var tag = Text()
    public var own = Text()
    public var peer = Text()
    public var address = Text()
    public var type = Text()
    public var interface = Text()
    public var body = Text()
    public var deletion = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.integer("index", &index, .plain, "number of the leg")
        try visitor.integer("state", &state, .relayLegFlags, "state of the leg: 1 disabled")
        try visitor.text("tag", &tag, .plain, "tag of the leg")
        try visitor.text("flagSelf", &own, .plain, "flag self")
        try visitor.text("flagPeer", &peer, .plain, "flag peer")
        try visitor.text("flagIp", &address, .plain, "flag ip")
        try visitor.text("flagType", &type, .plain, "flag type")
        try visitor.text("flagIface", &interface, .plain, "flag iface")
        try visitor.text("flagBody", &body, .plain, "flag body")
        try visitor.text("flagDelete", &deletion, .plain, "flag delete")
    }
}

/// A copy of the relayed media, made by rtpengine.
public struct RtpEngineCopy: FieldGroup, Hashable {
    public var id = Text()
    public var toTag = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.text("id", &id, .plain, "id of the copy")
        try visitor.text("toTag", &toTag, .plain, "To tag of the subscription, empty if there is none yet")
    }
}

/// A copy of the relayed media, made by an engine other than rtpengine and rtpproxy. Servers never send it (DC-9).
public struct RtpOtherCopy: FieldGroup, Hashable {
    public var id = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.text("id", &id, .plain, "id of the copy")
    }
}

/// A copy of the relayed media, made by rtpproxy.
public struct RtpProxyCopy: FieldGroup, Hashable {
    public var id = Text()
    public var time: UInt64 = 0
    public var mediaAddress = Text()
    public var flags: Int32 = 0
    public var sdpVersion: Int32 = 0
    public var highestIndex: Int32 = 0
    public var streamsMask: Int32 = 0
    public var callerStreams: [RtpProxyStream] = []
    public var calleeStreams: [RtpProxyStream] = []

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.text("id", &id, .plain, "id of the copy")
        try visitor.value64("ts", &time, .unixTime, "Unix time of the start, in seconds")
        try visitor.text("mediaIp", &mediaAddress, .plain, "media address")
        try visitor.integer("flags", &flags, .bits, "bits of the copy")
        try visitor.integer("version", &sdpVersion, .plain, "version counter of the session description")
        try visitor.integer("maxIndex", &highestIndex, .plain, "highest stream number")
        try visitor.integer("streamsMask", &streamsMask, .bits, "one bit per stream")
        try visitor.records(
            "callerStreams", &callerStreams, countedBy: "callerCount", atMost: RtpRelayLimits.streams, in: layout,
            "streams of the caller")
        try visitor.records(
            "calleeStreams", &calleeStreams, countedBy: "calleeCount", atMost: RtpRelayLimits.streams, in: layout,
            "streams of the callee")
    }
}

/// A media stream that rtpproxy copies.
public struct RtpProxyStream: FieldGroup, Hashable {
    public var port: Int32 = 0
    public var index: Int32 = 0
    public var flags: Int32 = 0
    public var mediaNumber: Int32 = 0

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.integer("port", &port, .plain, "port")
        try visitor.integer("index", &index, .plain, "number of the stream")
        try visitor.integer("flags", &flags, .copiedStreamFlags, "1 inactive, 2 started")
        try visitor.integer("medianum", &mediaNumber, .plain, "number of the stream in the session description")
    }
}
