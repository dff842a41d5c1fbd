package import BINWire

// The transports write these packets with `StreamControl`. The tools, the vectors and the exports use the declarations.

/// The layout of acknowledged delivery (Spec/extensions/ack.md), which no release of OpenSIPS has.
package enum AckLayout: UInt8, WireLayout {
    case a

    package var name: String { "AK-A" }
    package var releases: ReleaseSet { ReleaseSet() }

    fileprivate func identity(type: Int32) -> MessageIdentity {
        .packet(StreamControl.capability, type: type, version: StreamControl.version, routing: .trailer)
    }
}

/// The first packet on each connection of an acknowledged stream (Spec/extensions/ack.md, type 1).
package struct StreamOpen: Message {
    package static let name: StaticString = "OPEN"

    package var stream = Text()
    package var confirmed: UInt64 = 0

    package init() {}

    package static func identity(in layout: AckLayout) -> MessageIdentity? {
        layout.identity(type: StreamControl.openType)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: AckLayout) throws(WireError) {
        try visitor.fixedText(
            "stream", &stream, size: Int32(StreamControl.streamSize), .opaque, "random id of the sender's stream")
        try visitor.value64("confirmed", &confirmed, .plain, "number in the latest ACK that the sender has got, or 0")
    }
}

/// The progress of a consumer in an acknowledged stream (Spec/extensions/ack.md, type 2).
package struct StreamAck: Message {
    package static let name: StaticString = "ACK"

    package var delivered: UInt64 = 0

    package init() {}

    package static func identity(in layout: AckLayout) -> MessageIdentity? {
        layout.identity(type: StreamControl.ackType)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: AckLayout) throws(WireError) {
        try visitor.value64("delivered", &delivered, .plain, "the consumer has handled all packets up to this number")
    }
}

/// A receiver's request to end the connection (Spec/extensions/ack.md, type 3).
package struct StreamStop: Message {
    package static let name: StaticString = "STOP"

    package var reason = Text()

    package init() {}

    package static func identity(in layout: AckLayout) -> MessageIdentity? {
        layout.identity(type: StreamControl.stopType)
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: AckLayout) throws(WireError) {
        try visitor.text("reason", &reason, .plain, "why the receiver refuses the connection; empty if it is closing")
    }
}
