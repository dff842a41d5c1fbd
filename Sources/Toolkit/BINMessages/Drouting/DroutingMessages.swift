package import BINWire

/// The layouts of gateway and carrier states (Spec/drouting.md).
package enum DroutingLayout: UInt8, WireLayout {
    /// DR-A, 2.3: the header names the module.
    case aModule
    /// DR-A, 2.4 and 3.0: the header names a capability.
    case a
    /// DR-B, 3.1 and later: flag 2 instead of 4 marks a carrier as off, and there are syncs. The header has the same
    /// version as in DR-A.
    case b

    package var name: String { self == .b ? "DR-B" : "DR-A" }

    package var releases: ReleaseSet {
        switch self {
        case .aModule: ReleaseSet(.series(2, 3))
        case .a: ReleaseSet(.from((2, 4), through: (3, 0)))
        case .b: ReleaseSet(.from((3, 1), through: (4, 1)))
        }
    }

    var capabilityName: String { self == .aModule ? "drouting" : "drouting-status-repl" }

    /// The bit that marks a carrier as off. Senders clear all other bits.
    package var carrierOff: Int32 { self == .b ? 2 : 4 }

    func identity(type: Int32) -> MessageIdentity {
        .packet(capabilityName, type: type, version: 1, routing: .trailer)
    }

    func gatewayStatus(_ visitor: inout some Visitor, _ flags: inout Int32) throws(WireError) {
        try visitor.integer(
            "statusFlags", &flags, .destinationFlags, "4 disabled, 8 not enabled again automatically")
    }

    func carrierStatus(_ visitor: inout some Visitor, _ flags: inout Int32) throws(WireError) {
        if self == .b {
            try visitor.integer("statusFlags", &flags, .carrierFlags, "2 marks the carrier as off")
        } else {
            try visitor.integer("statusFlags", &flags, .carrierFlagsBefore3_1, "4 marks the carrier as off")
        }
    }
}

/// The message that announces the status of a gateway (Spec/drouting.md, type 1).
package struct GatewayStatusUpdate: Message {
    package static let name: StaticString = "REPL_GW_STATUS_UPDATE"

    package var partition = Text()
    package var gateway = Text()
    package var statusFlags: Int32 = 0

    package init() {}

    package static func identity(in layout: DroutingLayout) -> MessageIdentity? { layout.identity(type: 1) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DroutingLayout) throws(WireError) {
        try visitor.text("partition", &partition, .plain, "name of the routing partition")
        try visitor.text("gwId", &gateway, .plain, "id of the gateway")
        try layout.gatewayStatus(&visitor, &statusFlags)
    }

    package func isPlausible(in layout: DroutingLayout, source: RawSpan) -> Bool { statusFlags & ~12 == 0 }
}

/// The message that announces the status of a carrier (Spec/drouting.md, type 2).
package struct CarrierStatusUpdate: Message {
    package static let name: StaticString = "REPL_CR_STATUS_UPDATE"

    package var partition = Text()
    package var carrier = Text()
    package var statusFlags: Int32 = 0

    package init() {}

    package static func identity(in layout: DroutingLayout) -> MessageIdentity? { layout.identity(type: 2) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DroutingLayout) throws(WireError) {
        try visitor.text("partition", &partition, .plain, "name of the routing partition")
        try visitor.text("carrierId", &carrier, .plain, "id of the carrier")
        try layout.carrierStatus(&visitor, &statusFlags)
    }

    /// Returns whether all bits except ``DroutingLayout/carrierOff`` are 0. Only this distinguishes 3.0 from 3.1.
    package func isPlausible(in layout: DroutingLayout, source: RawSpan) -> Bool {
        statusFlags & ~layout.carrierOff == 0
    }
}

/// The content of a sync chunk: one carrier or gateway (Spec/drouting.md, sync; 3.1 and later).
package struct DroutingSyncChunk: Message {
    package static let name: StaticString = "sync-chunk"

    package var isGateway: Int32 = 0
    package var partition = Text()
    package var id = Text()
    package var statusFlags: Int32 = 0

    package init() {}

    package static func identity(in layout: DroutingLayout) -> MessageIdentity? {
        layout == .b ? .chunk(layout.capabilityName, version: 1) : nil
    }

    package mutating func fields(_ visitor: inout some Visitor, in layout: DroutingLayout) throws(WireError) {
        try visitor.integer("isGw", &isGateway, .boolean, "0 carrier, otherwise gateway")
        try visitor.text("partition", &partition, .plain, "name of the routing partition")
        try visitor.text("id", &id, .plain, "id of the carrier or gateway")
        if visitor.begin(.equals(0), on: "isGw", value: isGateway) {
            try layout.carrierStatus(&visitor, &statusFlags)
            visitor.endCondition()
        }
        if visitor.begin(.differs(from: 0), on: "isGw", value: isGateway) {
            try layout.gatewayStatus(&visitor, &statusFlags)
            visitor.endCondition()
        }
    }

    package func isPlausible(in layout: DroutingLayout, source: RawSpan) -> Bool {
        statusFlags & ~(isGateway == 0 ? layout.carrierOff : 12) == 0
    }
}
