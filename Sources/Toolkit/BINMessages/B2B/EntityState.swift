package import BINWire

/// A back-to-back entity: one leg of a call through a back-to-back user agent (B2BUA).
package struct EntityState: FieldGroup, Hashable {
    package var key = EntityKey()
    package var requestURI = Text()
    package var fromURI = Text()
    package var fromName = Text()
    package var toURI = Text()
    package var toName = Text()
    package var callerRouteSet = Text()
    package var calleeRouteSet = Text()
    /// The socket from which the entity sends: its tag if it has one, otherwise `proto:host:port`.
    package var socket = Text()
    package var logicKey = Text()
    package var moduleName = Text()
    package var state: Int32 = 0
    package var callerCSeq: Int32 = 0
    package var calleeCSeq: Int32 = 0
    package var lastMethod: Int32 = 0
    package var lastReplyCode: Int32 = 0
    package var lastInviteCSeq: Int32 = 0
    package var callerContact = Text()
    package var calleeContact = Text()
    package var legTag = Text()
    package var legCSeq: Int32 = 0
    package var legContact = Text()
    package var legRouteSet = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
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
package struct EntityKey: FieldGroup, Hashable {
    package var type: Int32 = 0
    package var callerTag = Text()
    package var calleeTag = Text()
    package var callID = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: EntityLayout) throws(WireError) {
        try visitor.integer("entityType", &type, .entityType, "type of the entity: 0 server, 1 client")
        try visitor.text("tag0", &callerTag, .plain, "tag of the caller's side")
        try visitor.text("tag1", &calleeTag, .plain, "tag of the callee's side, the key of a server entity")
        try visitor.text("callid", &callID, .plain, "Call-ID, the key of a client entity")
    }

    var isPlausible: Bool { (0...1).contains(type) }
}
