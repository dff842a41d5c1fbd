// Former names, which released programs use.

@available(*, deprecated, message: "use PacketHeader(datagram:framing:)")
public struct Packet: Hashable, Sendable {
    public let bytes: [UInt8]
    public let header: PacketHeader

    public init(_ bytes: [UInt8], framing: Framing) throws(WireError) {
        header = try PacketHeader(datagram: unsafe bytes.span.bytes, framing: framing)
        self.bytes = bytes
    }

    public var capability: String { String(decoding: capabilityBytes, as: UTF8.self) }
    public var capabilityBytes: ArraySlice<UInt8> { bytes[Int(header.capability.offset)..<header.typeOffset] }
}

extension WireError.Code {
    @available(*, deprecated, message: "use String(describing:)")
    public var name: String {
        String(describing: self)
    }
}
