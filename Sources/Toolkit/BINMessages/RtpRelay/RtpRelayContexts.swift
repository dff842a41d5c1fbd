package import BINWire

/// The media relay of a dialog, with the flags of offer and answer (Spec/dialog-contexts.md, rtp_relay; 3.2 only).
package struct RtpRelayOfferContext: Message {
    package static let name: StaticString = "context"

    package var relay = Text()
    package var branch: Int32 = 0
    package var state: Int32 = 0
    package var set: Int32 = 0
    package var node = Text()
    package var offer = Flags()
    package var answer = Flags()

    /// The relay flags of the offer or of the answer.
    package struct Flags: Hashable, Sendable {
        package var own = Text()
        package var peer = Text()
        package var address = Text()
        package var type = Text()
        package var interface = Text()

        package init() {}
    }

    package init() {}

    package static func identity(in layout: RtpRelayLayout) -> MessageIdentity? {
        layout == .a ? layout.identity : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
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
package struct RtpRelayContext: Message {
    package static let name: StaticString = "context"

    /// The engine that relays the media: `rtpproxy`, `rtpengine` or, in 3.6 and later, `route`.
    package var relay = Text()
    package var contextState: Int32 = 0
    package var branch: Int32 = 0
    package var sessionState: Int32 = 0
    package var set: Int32 = 0
    package var node = Text()
    package var caller = RtpRelayLeg()
    package var callee = RtpRelayLeg()
    package var engineCopies: [RtpEngineCopy] = []
    package var proxyCopies: [RtpProxyCopy] = []
    /// Copies of the media by engines other than rtpengine and rtpproxy. Servers never send any (DC-9).
    package var otherCopies: [RtpOtherCopy] = []
    /// The Call-ID of the relayed session; empty if it is the Call-ID of the dialog.
    package var callID = Text()
    package var fromTag = Text()
    package var toTag = Text()
    package var flags = Text()
    package var deletionFlags = Text()

    package init() {}

    package static func identity(in layout: RtpRelayLayout) -> MessageIdentity? {
        layout == .b ? layout.identity : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: RtpRelayLayout) throws(WireError) {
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
