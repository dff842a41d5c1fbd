public import BINWire

/// The fields of contact inserts and updates. The two messages have the contact id in different places.
public struct ContactRecord: Hashable, Sendable {
    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    public var domain = Text()
    public var aor = Text()
    /// The contact URI without brackets and header parameters.
    public var contact = Text()
    /// The id of the contact in the whole cluster: see ``ContactID``.
    public var contactID: UInt64 = 0
    public var callID = Text()
    public var userAgent = Text()
    public var path = Text()
    public var attributes = Text()
    /// The address from which the REGISTER came, `sip:ip:port[;transport=…]`.
    public var received = Text()
    public var instance = Text()
    public var expires: UInt64 = 0
    public var q: Int32 = -1
    /// The socket that received the REGISTER: `proto:ip:port`, in 3.0 and later also `proto:tag`.
    public var socket = Text()
    public var cseq: Int32 = 0
    /// The flags of the contact: see ``ContactFlags``.
    public var flags: Int32 = 0
    /// The branch flags as bits. Sent up to 3.5.
    public var branchFlags: Int32 = 0
    /// The names of the branch flags, separated by single spaces. Sent by 3.6 and later.
    public var branchFlagNames = Text()
    public var methods: Int32 = -1
    public var lastModified: UInt64 = 0
    /// The key/values of the contact as a JSON object, or empty.
    public var keyValues = Text()
    public var match = ContactMatch()

    public init() {}

    /// One position for each text of ``forEachText(_:)`` except the domain and the AoR.
    package typealias OwnTexts = InlineArray<10, Text>

    /// Calls `body` with the name and position of each text, except those of the match block. A further text comes last.
    @inline(__always)
    @inlinable
    package mutating func forEachText(_ body: (StaticString, inout Text) -> Void) {
        body("domain", &domain)
        body("aor", &aor)
        body("contact", &contact)
        body("callid", &callID)
        body("userAgent", &userAgent)
        body("path", &path)
        body("attr", &attributes)
        body("received", &received)
        body("instance", &instance)
        body("sock", &socket)
        body("cflags", &branchFlagNames)
        body("kv", &keyValues)
    }

    /// Visits the first fields, up to the contact URI.
    @inline(__always)
    mutating func leadingFields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try visitor.addressOfRecord(&serverID, &domain, &aor, in: layout)
        try visitor.text("contact", &contact, .uri, "contact URI")
    }

    @inline(__always)
    mutating func contactIDField(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.value64("contactId", &contactID, .contactID, "AoR hash, record label and contact label")
    }

    /// Visits the fields from the Call-ID to the time of the last change.
    @inline(__always)
    mutating func commonFields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try visitor.text("callid", &callID, .plain, "Call-ID of the REGISTER")
        try visitor.text("userAgent", &userAgent, .plain, "User-Agent of the REGISTER")
        try visitor.text("path", &path, .plain, "Path header body")
        try visitor.text("attr", &attributes, .plain, "registration attributes, free text")
        try visitor.text("received", &received, .uri, "real source of the REGISTER, may be empty")
        try visitor.text("instance", &instance, .plain, "value of +sip.instance")
        try visitor.value64(
            "expires", &expires, .unixTime,
            "Unix time in seconds; 0 never, 10 deleted but not yet flushed to the database")
        try visitor.value32("q", &q, .q, "preference times 1000, -1 unspecified")
        try visitor.text("sock", &socket, .socket, "receiving socket, empty for none")
        try visitor.integer("cseq", &cseq, .plain, "CSeq number of the REGISTER")
        try visitor.integer("flags", &flags, .contactFlags, "internal flags of the contact")
        if layout.hasFlagNames {
            try visitor.text("cflags", &branchFlagNames, .flagNames, "branch flags by name")
        } else {
            try visitor.integer(
                "cflags", &branchFlags, .bits, "branch flags, as bits that only the script of each node defines")
        }
        try visitor.integer("methods", &methods, .methods, "methods that the contact accepts, all bits if unknown")
        try visitor.value64("lastModified", &lastModified, .unixTime, "Unix time of the last change, in seconds")
    }

    @inline(__always)
    mutating func keyValuesField(_ visitor: inout some Visitor) throws(WireError) {
        try visitor.text("kv", &keyValues, .keyValues, "key/values of the contact")
    }
}

/// An insert or an update.
protocol ContactMessage: Message where Layout == ContactLayout {
    var record: ContactRecord { get set }
}

/// The message that announces a newly registered contact (Spec/usrloc.md, type 3).
public struct ContactInsert: Message, ContactMessage {
    public static let name: StaticString = "contact-insert"

    public var record = ContactRecord()

    public init() {}

    public static func identity(in layout: ContactLayout) -> MessageIdentity? { layout.identity(type: 3) }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try record.leadingFields(&visitor, in: layout)
        if layout.hasContactIDInInsert { try record.contactIDField(&visitor) }
        try record.commonFields(&visitor, in: layout)
        if layout.hasKeyValuesInInsert { try record.keyValuesField(&visitor) }
        if layout.hasMatch { try record.match.fields(&visitor, in: layout) }
    }
}

/// The message that announces a refreshed or changed contact (Spec/usrloc.md, type 4).
public struct ContactUpdate: Message, ContactMessage {
    public static let name: StaticString = "contact-update"

    public var record = ContactRecord()

    public init() {}

    public static func identity(in layout: ContactLayout) -> MessageIdentity? { layout.identity(type: 4) }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try record.leadingFields(&visitor, in: layout)
        try record.commonFields(&visitor, in: layout)
        if layout.hasKeyValuesInUpdate { try record.keyValuesField(&visitor) }
        if layout.hasContactIDInUpdate { try record.contactIDField(&visitor) }
        if layout.hasMatch { try record.match.fields(&visitor, in: layout) }
    }
}

/// The message that announces the deletion of a contact (Spec/usrloc.md, type 5).
public struct ContactDelete: Message {
    public static let name: StaticString = "contact-delete"

    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    public var domain = Text()
    public var aor = Text()
    public var contact = Text()
    public var callID = Text()
    public var cseq: Int32 = 0
    public var match = ContactMatch()

    public init() {}

    public static func identity(in layout: ContactLayout) -> MessageIdentity? { layout.identity(type: 5) }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try visitor.addressOfRecord(&serverID, &domain, &aor, in: layout)
        try visitor.text("contact", &contact, .uri, "contact URI")
        try visitor.text("callid", &callID, .plain, "Call-ID of the REGISTER")
        try visitor.integer("cseq", &cseq, .plain, "CSeq number of the REGISTER")
        if layout.hasMatch { try match.fields(&visitor, in: layout) }
    }
}

/// The content of a sync chunk: an AoR, or a contact of the preceding AoR (Spec/usrloc.md, sync).
public struct ContactSyncChunk: Message {
    public static let name: StaticString = "sync-chunk"

    public var kind: Int32 = 0
    public var aor = AoRInsert()
    public var contact = ContactInsert()

    public init() {}

    public static func identity(in layout: ContactLayout) -> MessageIdentity? {
        guard layout >= .d else { return nil }
        return .chunk(layout.capability, version: layout.version)
    }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try visitor.integer("kind", &kind, .plain, "0 address of record, otherwise contact")
        if visitor.begin(.equals(0), on: "kind", value: kind) {
            try aor.fields(&visitor, in: layout)
            visitor.endCondition()
        }
        if visitor.begin(.differs(from: 0), on: "kind", value: kind) {
            try contact.fields(&visitor, in: layout)
            visitor.endCondition()
        }
    }
}
