public import BINWire

/// A back-to-back entity: one leg of a call through a back-to-back user agent (B2BUA).
public struct EntityState: FieldGroup, Hashable {
    public var key = EntityKey()
    public var requestURI = Text()
    public var fromURI = Text()
    public var fromName = Text()
    public var toURI = Text()
    public var toName = Text()
    public var callerRouteSet = Text()
    public var calleeRouteSet = Text()
    /// The socket from which the entity sends: its tag if it has one, otherwise `proto:host:port`.
    public var socket = Text()
    public var logicKey = Text()
    public var moduleName = Text()
    public var state: Int32 = 0
    public var callerCSeq: Int32 = 0
    public var calleeCSeq: Int32 = 0
    public var lastMethod: Int32 = 0
    public var lastReplyCode: Int32 = 0
    public var lastInviteCSeq: Int32 = 0
    public var callerContact = Text()
    public var calleeContact = Text()
    public var legTag = Text()
    public var legCSeq: Int32 = 0
    public var legContact = Text()
    public var legRouteSet = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try key.fields(&visitor, in: layout)
        try visitor.text("ruri", &requestURI, .uri, "request URI")
        try visitor.text("fromUri", &fromURI, .uri, "From URI")
        try visitor.text("fromDname", &fromName, .plain, "From display name")
        try visitor.text("toUri", &toURI, .uri, "To URI")
        try visitor.text("toDname", &toName, .plain, "To display name")
        try visitor.text("routeSet0", &callerRouteSet, .plain, "route set of the caller's side")
        try visitor.text("routeSet1", &calleeRouteSet, .plain, "route set of the callee's side")
        try visitor.text("sendSock", &socket, .socket, "sending socket, as its tag if it has one, empty for none")
        try visitor.text("logicKey", &logicKey, .plain, "key of the upper module")
        try visitor.text("modName", &moduleName, .plain, "name of the upper module, which decides the layout of tail")
        try visitor.integer("state", &state, .entityState, "state of the entity, from 0 (undefined) to 7 (terminated)")
        try visitor.integer("cseq0", &callerCSeq, .plain, "CSeq of the caller's side")
        try visitor.integer("cseq1", &calleeCSeq, .plain, "CSeq of the callee's side")
        try visitor.integer("lastMethod", &lastMethod, .method, "bit of the last request's method, 0 for none")
        try visitor.integer("lastReplyCode", &lastReplyCode, .plain, "code of the last reply")
        try visitor.integer("lastInviteCseq", &lastInviteCSeq, .plain, "CSeq of the last INVITE")
        try visitor.text("contact0", &callerContact, .uri, "contact of the caller's side")
        try visitor.text("contact1", &calleeContact, .uri, "contact of the callee's side")
        try visitor.text("legTag", &legTag, .plain, "tag of the first leg, empty if there is none")
        if visitor.begin(.isNotEmpty, on: "legTag", text: legTag) {
            try visitor.integer("legCseq", &legCSeq, .plain, "CSeq of the leg")
            try visitor.text("legContact", &legContact, .uri, "contact of the leg")
            try visitor.text("legRouteSet", &legRouteSet, .plain, "route set of the leg")
            visitor.endCondition()
        }
    }

    var isPlausible: Bool { key.isPlausible && (0...7).contains(state) }
}

/// The type and key of an entity. Every packet about the entity begins with them.
public struct EntityKey: FieldGroup, Hashable {
    public var type: Int32 = 0
    public var callerTag = Text()
    public var calleeTag = Text()
    public var callID = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer("entityType", &type, .entityType, "type of the entity: 0 server, 1 client")
        try visitor.text("tag0", &callerTag, .plain, "tag of the caller's side")
        try visitor.text("tag1", &calleeTag, .plain, "tag of the callee's side, the key of a server entity")
        try visitor.text("callid", &callID, .plain, "Call-ID, the key of a client entity")
    }

    var isPlausible: Bool { (0...1).contains(type) }
}
