package import BINWire

/// The layouts of presence replication (Spec/presence.md). All layouts have the same fields and version.
package enum PresenceLayout: UInt8, WireLayout {
    /// PR-A, 2.4: messages have types 101 and 102; type 10001 announces sharing tags.
    case a
    /// PR-B, 3.0: messages have types 101 and 102.
    case b
    /// PR-C, 3.1 and later: messages have types 1 and 2, and presentities can be synced.
    case c

    package var name: String { lettered("PR-") }

    package var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(2, 4))
        case .b: ReleaseSet(.series(3, 0))
        case .c: ReleaseSet(.from((3, 1), through: (4, 1)))
        }
    }

    /// Returns the identity of a packet. `type` is the packet type in 3.1 and later; earlier releases add 100.
    func identity(type: Int32) -> MessageIdentity {
        .packet("presence", type: self == .c ? type : type + 100, version: 1, routing: .trailer)
    }
}

/// The presence document from one PUBLISH, and the user that it describes.
package struct Presentity: FieldGroup, Hashable {
    package var user = Text()
    package var domain = Text()
    package var event = Text()
    package var oldETag = Text()
    package var newETag = Text()
    package var expires: Int32 = 0
    package var receivedTime: Int32 = 0
    package var sender = Text()
    package var extraHeaders = Text()
    package var sphere = Text()
    package var body = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: PresenceLayout) throws(WireError) {
        try visitor.text("user", &user, .plain, "user part of the presentity")
        try visitor.text("domain", &domain, .plain, "domain of the presentity")
        try visitor.text("event", &event, .plain, "name of the event package")
        try visitor.text("oldEtag", &oldETag, .plain, "ETag that the PUBLISH referred to, one space for none")
        try visitor.text("newEtag", &newETag, .plain, "ETag that the sender assigned")
        try visitor.integer("expires", &expires, .seconds, "remaining lifetime in seconds, 0 removes the state")
        try visitor.integer("receivedTime", &receivedTime, .unixTime, "Unix time of the PUBLISH, in seconds")
        try visitor.text("sender", &sender, .uri, "URI of the sender of the PUBLISH, one space for none")
        try visitor.text("extraHdrs", &extraHeaders, .plain, "additional header fields, one space for none")
        try visitor.text("sphere", &sphere, .plain, "sphere, one space for none")
        try visitor.text("body", &body, .plain, "presence document, may be empty")
    }
}

/// A presence document that was published, or the answer to a ``PresenceQuery`` (Spec/presence.md, type 1).
package struct PresencePublish: SingleGroupMessage {
    package static let name: StaticString = "CL_PRESENCE_PUBLISH"

    package var content = Presentity()

    package init() {}

    package static func identity(in layout: PresenceLayout) -> MessageIdentity? { layout.identity(type: 1) }
}

/// A query for the state of a presentity (Spec/presence.md, type 2).
package struct PresenceQuery: Message {
    package static let name: StaticString = "CL_PRESENCE_PRES_QUERY"

    package var presentityURI = Text()
    package var event = Text()

    package init() {}

    package static func identity(in layout: PresenceLayout) -> MessageIdentity? { layout.identity(type: 2) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: PresenceLayout) throws(WireError) {
        try visitor.text("presUri", &presentityURI, .uri, "URI of the presentity")
        try visitor.text("event", &event, .plain, "name of the event package, with its parameters")
    }
}

/// The announcement that a sharing tag became active on the sender (Spec/presence.md, type 10001; 2.4 only).
package struct PresenceSharingTagActive: Message {
    package static let name: StaticString = "SHTAG_IS_ACTIVE"

    package var tag = Text()

    package init() {}

    package static func identity(in layout: PresenceLayout) -> MessageIdentity? {
        layout == .a ? .packet("presence", type: 10001, version: 1, routing: .trailer) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: PresenceLayout) throws(WireError) {
        try visitor.text("tag", &tag, .plain, "name of the sharing tag")
    }
}

/// The content of a sync chunk: one presentity (Spec/presence.md, sync; 3.1 and later).
package struct PresenceSyncChunk: SingleGroupMessage {
    package static let name: StaticString = "sync-chunk"

    package var content = Presentity()

    package init() {}

    package static func identity(in layout: PresenceLayout) -> MessageIdentity? {
        layout == .c ? .chunk("presence", version: 1) : nil
    }
}
