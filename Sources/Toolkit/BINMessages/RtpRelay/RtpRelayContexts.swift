public import BINWire

/// The media relay of a dialog, with the flags of offer and answer (Spec/dialog-contexts.md, rtp_relay; 3.2 only).
public struct RtpRelayOfferContext: Message {
    public static let name: StaticString = "context"

    public var relay = Text()
    public var branch: Int32 = 0
    public var state: Int32 = 0
    public var set: Int32 = 0
    public var node = Text()
    public var offer = Flags()
    public var answer = Flags()

    /// The relay flags of the offer or of the answer.
    public struct Flags: Hashable, Sendable {
        public var own = Text()
        public var peer = Text()
        public var address = Text()
        public var type = Text()
        public var interface = Text()

        public init() {}
    }

    public init() {}

    public static func identity(in layout: RtpRelayLayout) -> MessageIdentity? {
        layout == .a ? layout.identity : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.text("relay", &relay, .plain, "name of the relay engine")
        try visitor.integer("branch", &branch, .plain, "number of the branch")
        try visitor.integer("state", &state, .relaySessionFlags, "1 disabled, 2 pending, 4 success, 8 late")
        try visitor.integer("set", &set, .plain, "number of the set of relays")
        try visitor.text("node", &node, .plain, "address of the relay")
        try visitor.text("offerSelf", &offer.own, .plain, "flag self of the offer")
        try visitor.text("offerPeer", &offer.peer, .plain, "flag peer of the offer")
        try visitor.text("offerIp", &offer.address, .plain, "flag ip of the offer")
        try visitor.text("offerType", &offer.type, .plain, "flag type of the offer")
        try visitor.text("offerIface", &offer.interface, .plain, "flag iface of the offer")
        try visitor.text("answerSelf", &answer.own, .plain, "flag self of the answer")
        try visitor.text("answerPeer", &answer.peer, .plain, "flag peer of the answer")
        try visitor.text("answerIp", &answer.address, .plain, "flag ip of the answer")
        try visitor.text("answerType", &answer.type, .plain, "flag type of the answer")
        try visitor.text("answerIface", &answer.interface, .plain, "flag iface of the answer")
    }
}

/// The media relay of a dialog, with legs and copies of the media (Spec/dialog-contexts.md, rtp_relay; 3.3 and later).
public struct RtpRelayContext: Message {
    public static let name: StaticString = "context"

    /// The engine that relays the media: `rtpproxy`, `rtpengine` or, in 3.6 and later, `route`.
    public var relay = Text()
    public var contextState: Int32 = 0
    public var branch: Int32 = 0
    public var sessionState: Int32 = 0
    public var set: Int32 = 0
    public var node = Text()
    public var caller = RtpRelayLeg()
    public var callee = RtpRelayLeg()
    public var engineCopies: [RtpEngineCopy] = []
    public var proxyCopies: [RtpProxyCopy] = []
    /// Copies of the media by engines other than rtpengine and rtpproxy. Servers never send any (DC-9).
    public var otherCopies: [RtpOtherCopy] = []
    /// The Call-ID of the relayed session; empty if it is the Call-ID of the dialog.
    public var callID = Text()
    public var fromTag = Text()
    public var toTag = Text()
    public var flags = Text()
    public var deletionFlags = Text()

    public init() {}

    public static func identity(in layout: RtpRelayLayout) -> MessageIdentity? {
        layout == .b ? layout.identity : nil
    }

    public mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
        try visitor.text("relay", &relay, .plain, "name of the relay engine")
        try visitor.integer("ctxState", &contextState, .relayContextFlags, "state of the context")
        try visitor.integer("branch", &branch, .plain, "number of the branch")
        try visitor.integer("sessState", &sessionState, .relaySessionFlags, "2 pending, 4 success, 8 late, 16 ongoing")
        try visitor.integer("set", &set, .plain, "number of the set of relays")
        try visitor.text("node", &node, .plain, "address of the relay")
        visitor.beginGroup("callerLeg")
        try caller.fields(&visitor, in: layout)
        visitor.endGroup()
        visitor.beginGroup("calleeLeg")
        try callee.fields(&visitor, in: layout)
        visitor.endGroup()
        // Depending on the relay engine, at most one of the three lists has elements. The code below empties the rest.
        let copies = engineCopies.count + proxyCopies.count + otherCopies.count
        let count = try visitor.count("copiesCount", of: copies, atMost: RtpRelayLimits.copies)
        let label = FieldLabel("copies", "copies of the media")
        if visitor.begin(.equals("rtpengine"), on: "relay", text: relay) {
            try visitor.records(label, &engineCopies, count: count, in: layout)
            visitor.endCondition()
        } else {
            engineCopies = []
        }
        if visitor.begin(.equals("rtpproxy"), on: "relay", text: relay) {
            try visitor.records(label, &proxyCopies, count: count, in: layout)
            visitor.endCondition()
        } else {
            proxyCopies = []
        }
        if visitor.begin(.isNone(of: ["rtpengine", "rtpproxy"]), on: "relay", text: relay) {
            try visitor.records(label, &otherCopies, count: count, in: layout)
            visitor.endCondition()
        } else {
            otherCopies = []
        }
        try visitor.text("callid", &callID, .plain, "Call-ID towards the relay, may be empty")
        try visitor.text("fromTag", &fromTag, .plain, "From tag towards the relay, may be empty")
        try visitor.text("toTag", &toTag, .plain, "To tag towards the relay, may be empty")
        try visitor.text("flags", &flags, .plain, "additional flags")
        try visitor.text("delete", &deletionFlags, .plain, "flags of the deletion")
    }
}
