public import BINWire

/// The message that announces a new address of record (Spec/usrloc.md, type 1).
public struct AoRInsert: Message {
    public static let name: StaticString = "aor-insert"

    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    /// The table of the contacts, usually `location`. Receivers without this table ignore the message.
    public var domain = Text()
    /// The name of the AoR: the user name, or `user@domain`.
    public var aor = Text()
    /// The number of the AoR in its hash slot. Contact ids contain it as their middle part.
    public var label: Int32 = 0
    public var nextContactLabel: Int32 = 0
    /// The key/values of the AoR as a JSON object, or empty.
    public var keyValues = Text()

    public init() {}

    public static func identity(in layout: ContactLayout) -> MessageIdentity? { layout.identity(type: 1) }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try visitor.addressOfRecord(&serverID, &domain, &aor, in: layout)
        if layout.hasLabels {
            try visitor.integer("label", &label, .plain, "number of the record in its hash slot")
            try visitor.integer("nextClabel", &nextContactLabel, .plain, "number of the next contact, 0 to 16383")
        }
        if layout.hasAoRKeyValues {
            try visitor.text("kv", &keyValues, .keyValues, "key/values of the record")
        }
    }
}

/// The message that deletes an address of record with all its contacts (Spec/usrloc.md, type 2).
public struct AoRDelete: Message {
    public static let name: StaticString = "aor-delete"

    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    public var domain = Text()
    public var aor = Text()

    public init() {}

    public static func identity(in layout: ContactLayout) -> MessageIdentity? { layout.identity(type: 2) }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: ContactLayout) throws(WireError) {
        try visitor.addressOfRecord(&serverID, &domain, &aor, in: layout)
    }
}

extension FieldVisitor where Self: ~Copyable, Self: ~Escapable {
    /// Visits the first fields of every message about contacts: the table and the name of the AoR.
    @inline(__always)
    mutating func addressOfRecord(
        _ serverID: inout Int32, _ domain: inout Text, _ aor: inout Text, in layout: ContactLayout
    ) throws(WireError) {
        if layout.hasServerID { try self.serverID(&serverID) }
        try text("domain", &domain, .plain, "name of the table of contacts")
        try text("aor", &aor, .addressOfRecord, "address of record")
    }
}
