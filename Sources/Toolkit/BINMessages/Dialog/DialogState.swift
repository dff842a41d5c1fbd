public import BINWire

/// The complete state of a dialog (Spec/dialog.md).
public struct DialogState: FieldGroup, Hashable {
    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    public var callID = Text()
    public var fromTag = Text()
    public var toTag = Text()
    public var fromURI = Text()
    public var toURI = Text()
    /// The low half of the dialog id. The high half is the number of the hash bucket.
    public var hashID: Int32 = 0
    public var startTime: Int32 = 0
    public var state: Int32 = 0
    public var caller = DialogLeg()
    /// The leg of the callee that answered.
    public var callee = DialogLeg()
    public var mangledFromURI = Text()
    public var mangledToURI = Text()
    /// The dialog variables, encoded as one string: see ``DialogText``.
    public var variables = Text()
    /// The dialog profiles, encoded as one string: see ``DialogText``.
    public var profiles = Text()
    public var userFlags: Int32 = 0
    public var moduleFlags: Int32 = 0
    public var flags: Int32 = 0
    public var optionsPingInterval: Int32 = 0
    public var reInvitePingInterval: Int32 = 0
    public var timeout: Int32 = 0
    public var onAnswerRoute = Text()
    public var onTimeoutRoute = Text()
    public var onHangupRoute = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        if layout.hasServerID { try visitor.serverID(&serverID) }
        try identityFields(&visitor)
        try visitor.text("callerSocket", &caller.socket, .socket, "socket towards the caller")
        try visitor.text("calleeSocket", &callee.socket, .socket, "socket towards the callee, empty when unknown")
        try visitor.text("callerCseq", &caller.cseq, .plain, "last CSeq received towards the caller, decimal")
        try visitor.text("calleeCseq", &callee.cseq, .plain, "last CSeq received towards the callee, decimal")
        try visitor.text("callerRouteSet", &caller.routeSet, .plain, "route set of the caller")
        try visitor.text("calleeRouteSet", &callee.routeSet, .plain, "route set of the callee")
        try visitor.text("callerContact", &caller.contact, .uri, "contact of the caller")
        try visitor.text("calleeContact", &callee.contact, .uri, "contact of the callee")
        try visitor.text("calleeMangledFromUri", &mangledFromURI, .uri, "From URI as the callee sees it, or empty")
        try visitor.text("calleeMangledToUri", &mangledToURI, .uri, "To URI as the callee sees it, or empty")
        try sessionFields(&visitor, in: layout)
        try visitor.text(
            "vars", &variables, layout.hasTypedValues ? .typedVariables : .untypedVariables, "dialog variables")
        try visitor.text(
            "profiles", &profiles, layout.hasTypedValues ? .typedProfiles : .untypedProfiles, "profiles of the dialog")
        try stateFields(&visitor, in: layout)
    }

    private mutating func identityFields(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.text("callid", &callID, .plain, "Call-ID")
        try visitor.text("fromTag", &fromTag, .plain, "tag of the caller")
        try visitor.text("toTag", &toTag, .plain, "tag of the callee")
        try visitor.text("fromUri", &fromURI, .uri, "From URI")
        try visitor.text("toUri", &toURI, .uri, "To URI")
        try visitor.integer("hId", &hashID, .plain, "number of the dialog in its hash bucket")
        try visitor.integer("startTs", &startTime, .unixTime, "Unix time of the start, in seconds")
        try visitor.integer(
            "state", &state, .dialogState, "1 unconfirmed, 2 early, 3 confirmed without ACK, 4 confirmed, 5 deleted")
    }

    private mutating func sessionFields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        if layout.hasAdvertisedSDP {
            try visitor.text("callerAdvSdp", &caller.sentSDP, .plain, "SDP advertised to the caller")
            try visitor.text("calleeAdvSdp", &callee.sentSDP, .plain, "SDP advertised to the callee")
        }
        if layout.hasSDPsAndContacts {
            try visitor.text("callerSdpAsReceived", &caller.receivedSDP, .plain, "SDP received from the caller")
            try visitor.text("callerSdpAsSent", &caller.sentSDP, .plain, "SDP sent to the caller")
            try visitor.text("calleeSdpAsReceived", &callee.receivedSDP, .plain, "SDP received from the callee")
            try visitor.text("calleeSdpAsSent", &callee.sentSDP, .plain, "SDP sent to the callee")
            try visitor.text(
                "callerAdvertisedContact", &caller.advertisedContact, .plain, "Contact header sent to the caller")
            try visitor.text(
                "calleeAdvertisedContact", &callee.advertisedContact, .plain, "Contact header sent to the callee")
        }
    }

    private mutating func stateFields(_ visitor: inout some Visitor, in layout: DialogLayout) throws(WireError) {
        try visitor.integer("userFlags", &userFlags, .bits, "flags that the script set")
        if layout.hasModuleFlags {
            try visitor.integer("modFlags", &moduleFlags, .bits, "flags owned by other modules")
        }
        try visitor.integer(
            "flags", &flags, layout < .e2_4 ? .dialogFlagsBefore2_4 : .dialogFlags, "flags of the dialog")
        if layout.hasPingIntervals {
            try visitor.integer(
                "optionsPingInterval", &optionsPingInterval, .seconds, "interval of OPTIONS pings in seconds")
            try visitor.integer(
                "reInvitePingInterval", &reInvitePingInterval, .seconds, "interval of re-INVITE pings in seconds")
        }
        try visitor.integer("timeout", &timeout, .unixTime, "Unix time at which the dialog expires, in seconds")
        try visitor.integer(
            "callerLastGeneratedCseq", &caller.generatedCSeq, .plain, "last CSeq generated towards the caller")
        try visitor.integer(
            "calleeLastGeneratedCseq", &callee.generatedCSeq, .plain, "last CSeq generated towards the callee")
        if layout.hasRoutes {
            try visitor.text("onAnswerRoute", &onAnswerRoute, .plain, "script route that runs on answer, may be empty")
            try visitor.text(
                "onTimeoutRoute", &onTimeoutRoute, .plain, "script route that runs on timeout, may be empty")
            try visitor.text("onHangupRoute", &onHangupRoute, .plain, "script route that runs on hang-up, may be empty")
        }
    }

    /// Returns whether variables and profiles have the syntax of `layout`. Only this distinguishes 3.4 from 3.3.
    public func isPlausible(in layout: DialogLayout, source: RawSpan) -> Bool {
        let form: DialogText.Form = layout.hasTypedValues ? .typed : .untyped
        return DialogText.isWellFormed(variables, form, in: source)
            && DialogText.isWellFormed(profiles, form, in: source)
    }
}

public struct DialogLeg: Hashable, Sendable {
    public var socket = Text()
    public var cseq = Text()
    public var routeSet = Text()
    public var contact = Text()
    public var receivedSDP = Text()
    public var sentSDP = Text()
    public var advertisedContact = Text()
    public var generatedCSeq: Int32 = 0
}
