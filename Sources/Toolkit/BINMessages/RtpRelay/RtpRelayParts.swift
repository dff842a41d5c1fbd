package import BINWire

/// One leg of a call whose media is relayed.
package struct RtpRelayLeg: FieldGroup, Hashable {
    package var index: Int32 = 0
    package var state: Int32 = 0
    package var tag = Text()
    package var own = Text()
    package var peer = Text()
    package var address = Text()
    package var type = Text()
    package var interface = Text()
    package var body = Text()
    package var deletion = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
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
package struct RtpEngineCopy: FieldGroup, Hashable {
    package var id = Text()
    package var toTag = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.text("id", &id, .plain, "id of the copy")
        try visitor.text("toTag", &toTag, .plain, "To tag of the subscription, empty if there is none yet")
    }
}

/// A copy of the relayed media, made by an engine other than rtpengine and rtpproxy. Servers never send it (DC-9).
package struct RtpOtherCopy: FieldGroup, Hashable {
    package var id = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.text("id", &id, .plain, "id of the copy")
    }
}

/// A copy of the relayed media, made by rtpproxy.
package struct RtpProxyCopy: FieldGroup, Hashable {
    package var id = Text()
    package var time: UInt64 = 0
    package var mediaAddress = Text()
    package var flags: Int32 = 0
    package var sdpVersion: Int32 = 0
    package var highestIndex: Int32 = 0
    package var streamsMask: Int32 = 0
    package var callerStreams: [RtpProxyStream] = []
    package var calleeStreams: [RtpProxyStream] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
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
package struct RtpProxyStream: FieldGroup, Hashable {
    package var port: Int32 = 0
    package var index: Int32 = 0
    package var flags: Int32 = 0
    package var mediaNumber: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.integer("port", &port, .plain, "port")
        try visitor.integer("index", &index, .plain, "number of the stream")
        try visitor.integer("flags", &flags, .copiedStreamFlags, "1 inactive, 2 started")
        try visitor.integer("medianum", &mediaNumber, .plain, "number of the stream in the session description")
    }
}
