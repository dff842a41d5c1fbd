public import BINWire

/// A CANCEL for a transaction of another node. Includes the positions of the Via parts that identify the transaction
/// (Spec/tm.md, type 3).
public struct TransactionCancel: Message {
    public static let name: StaticString = "TM_CLUSTER_AUTO_CANCEL"

    public var received = ReceivedMessage()
    /// The position of the branch parameter in the top Via.
    public var branch = MessagePart()
    /// The position of the host in the top Via.
    public var host = MessagePart()
    /// The position of the transport in the top Via.
    public var transport = MessagePart()
    public var port: Int32 = 0
    /// The Reason header fields that the receiver adds to the CANCELs that it sends.
    public var reason = Text()
    public var hashIndex: Int32 = 0

    /// The position of a part of the SIP message, in bytes.
    public struct MessagePart: Hashable, Sendable {
        /// The offset from the beginning of the SIP message; 0 if the message does not have this part.
        public var offset: Int32 = 0
        public var length: Int32 = 0

        public init() {}

        /// Returns whether the part lies within `message` or is missing.
        func lies(in message: Text) -> Bool {
            guard offset != 0 else { return true }
            guard offset > 0, length >= 0 else { return false }
            return Int(offset) + Int(length) <= Int(message.length)
        }
    }

    public init() {}

    public static func identity(in layout: TransactionLayout) -> MessageIdentity? { layout.identity(type: 3) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: TransactionLayout) throws(WireError) {
        try received.fields(&visitor, in: layout)
        try visitor.integer("viaBranchOff", &branch.offset, .plain, "offset of the Via branch in message, 0 for none")
        try TransactionCancel.lengthField(
            &visitor, "viaBranchOff", "viaBranchLen", &branch, in: layout)
        try visitor.integer("viaHostOff", &host.offset, .plain, "offset of the Via host in message, 0 for none")
        try TransactionCancel.lengthField(
            &visitor, "viaHostOff", "viaHostLen", &host, in: layout)
        try visitor.integer(
            "viaTransportOff", &transport.offset, .plain, "offset of the Via transport in message, 0 for none")
        try TransactionCancel.lengthField(
            &visitor, "viaTransportOff", "viaTransportLen", &transport, in: layout)
        try visitor.integer("viaPort", &port, .plain, "port of the top Via")
        try visitor.text("cancelReason", &reason, .plain, "Reason header fields, may be empty")
        try visitor.integer("hashIndex", &hashIndex, .plain, "bucket of the transaction in the sender's table")
    }

    private static func lengthField(
        _ visitor: inout some Visitor, _ offsetName: StaticString, _ name: StaticString, _ part: inout MessagePart,
        in layout: TransactionLayout
    ) throws(WireError) {
        if layout == .a {
            try visitor.integer(name, &part.length, .plain, "length in bytes")
        } else if visitor.begin(.differs(from: 0), on: offsetName, value: part.offset) {
            try visitor.integer(name, &part.length, .plain, "length in bytes")
            visitor.endCondition()
        }
    }

    public func isPlausible(in layout: TransactionLayout, source: RawSpan) -> Bool {
        received.isPlausible(in: layout, source: source)
            && branch.lies(in: received.message) && host.lies(in: received.message)
            && transport.lies(in: received.message)
    }
}
