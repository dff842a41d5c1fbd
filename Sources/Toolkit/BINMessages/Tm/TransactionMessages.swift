package import BINWire

/// The layouts of transaction messages between nodes that share an anycast address (Spec/tm.md). All have version 0.
package enum TransactionLayout: UInt8, WireLayout {
    /// TM-A, 2.4.0–2.4.5: the length of a part of the Via is sent even if the part is missing.
    case a
    /// TM-B, 2.4.6 to the end of 2.4, 3.0.0–3.0.4, 3.1.0–3.1.1: the length of a missing Via part is left out.
    case b
    /// TM-C, 3.0.5, 3.1.2 and later: a socket that has a tag is sent as the tag, with port 0.
    case c

    package var name: String { lettered("TM-") }

    package var releases: ReleaseSet {
        switch self {
        case .a: ReleaseSet(.series(2, 4, 0...5))
        case .b: ReleaseSet(.series(2, 4, 6...), .series(3, 0, 0...4), .series(3, 1, 0...1))
        case .c: ReleaseSet(.series(3, 0, 5...), .series(3, 1, 2...), .from((3, 2), through: (4, 1)))
        }
    }

    func identity(type: Int32) -> MessageIdentity {
        .packet("tm-repl", type: type, version: 0, routing: .trailer)
    }
}

/// A received SIP message that is forwarded to the node with its transaction.
package struct ReceivedMessage: FieldGroup, Hashable {
    /// The number of the transport protocol. Only 3.5 and later send 7, IPsec.
    package var transport: Int32 = 0
    package var socket = Text()
    package var port: Int32 = 0
    /// The address of the SIP sender, as a memory image: see ``RawAddress``.
    package var sourceAddress = Text()
    package var sourcePort: Int32 = 0
    package var message = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: TransactionLayout) throws(WireError) {
        try visitor.integer(
            "proto", &transport, .transport,
            "transport of the receiving socket: 1 UDP, 2 TCP, 3 TLS, 4 SCTP, 5 WS, 6 WSS, 7 IPsec")
        if layout == .c {
            try visitor.text(
                "dstHost", &socket, .plain, "tag of the receiving socket if it has one, otherwise its name")
            try visitor.integer("dstPort", &port, .plain, "port of the receiving socket, 0 if dstHost is a tag")
        } else {
            try visitor.text("dstHost", &socket, .plain, "name of the receiving socket")
            try visitor.integer("dstPort", &port, .plain, "port of the receiving socket")
        }
        try visitor.fixedText(
            "srcIp", &sourceAddress, size: RawAddress.size, .rawAddress, "source address: family, length and address")
        try visitor.integer("srcPort", &sourcePort, .plain, "source port")
        try visitor.text("message", &message, .sipMessage, "the SIP message and one zero byte")
    }

    /// Returns whether address and message are valid. Port 0 is valid only for releases that send the tag of a socket.
    package func isPlausible(in layout: TransactionLayout, source: RawSpan) -> Bool {
        guard let address = try? sourceAddress.bytes(in: source), let message = try? message.bytes(in: source) else {
            return false
        }
        return RawAddress(address)?.isConsistent == true && (1...7).contains(transport)
            && (0...65535).contains(sourcePort) && (layout == .c ? 0...65535 : 1...65535).contains(port)
            && message.byteCount > 1 && message.uint8(uncheckedAt: message.byteCount - 1) == 0
    }
}

/// A SIP reply, forwarded to the node that the Via parameter `cid` names (Spec/tm.md, type 1).
package struct TransactionReply: SingleGroupMessage {
    package static let name: StaticString = "TM_CLUSTER_REPLY"

    package var content = ReceivedMessage()

    package init() {}

    package static func identity(in layout: TransactionLayout) -> MessageIdentity? { layout.identity(type: 1) }
}

/// An ACK or CANCEL of a transaction that the sender does not know (Spec/tm.md, type 2).
package struct TransactionRequest: SingleGroupMessage {
    package static let name: StaticString = "TM_CLUSTER_REQUEST"

    package var content = ReceivedMessage()

    package init() {}

    package static func identity(in layout: TransactionLayout) -> MessageIdentity? { layout.identity(type: 2) }
}
