package import BINWire

/// A CANCEL for a transaction of another node. Includes the positions of the Via parts that identify the transaction
/// (Spec/tm.md, type 3).
package struct TransactionCancel: Message {
    package static let name: StaticString = "TM_CLUSTER_AUTO_CANCEL"

    package var received = ReceivedMessage()
    /// The position of the branch parameter in the top Via.
    package var branch = MessagePart()
    /// The position of the host in the top Via.
    package var host = MessagePart()
    /// The position of the transport in the top Via.
    package var transport = MessagePart()
    package var port: Int32 = 0
    /// The Reason header fields that the receiver adds to the CANCELs that it sends.
    package var reason = Text()
    package var hashIndex: Int32 = 0

    /// The position of a part of the SIP message, in bytes.
    package struct MessagePart: Hashable, Sendable {
        /// The offset from the beginning of the SIP message; 0 if the message does not have this part.
        package var offset: Int32 = 0
        package var length: Int32 = 0

        package init() {}

        /// Returns whether the part lies within `message` or is missing.
        func lies(in message: Text) -> Bool {
            guard offset != 0 else { return true }
            guard offset > 0, length >= 0 else { return false }
            return Int(offset) + Int(length) <= Int(message.length)
        }
    }

    package init() {}

    package static func identity(in layout: TransactionLayout) -> MessageIdentity? { layout.identity(type: 3) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: TransactionLayout) throws(WireError) {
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

    package func isPlausible(in layout: TransactionLayout, source: RawSpan) -> Bool {
        received.isPlausible(in: layout, source: source)
            && branch.lies(in: received.message) && host.lies(in: received.message)
            && transport.lies(in: received.message)
    }
}
