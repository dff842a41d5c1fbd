/// An IP address and a port: one end of a connection.
@frozen
public struct IPEndpoint: Hashable, Sendable, BitwiseCopyable {
    public let address: IPAddress
    public let port: UInt16

    @inlinable
    public init(_ address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    /// Parses `127.0.0.1:5555` or `[::1]:5555`.
    public init?(_ text: some StringProtocol) {
        guard let endpoint = IPEndpoint.parse(String(text)) else { return nil }
        self = endpoint
    }

    private static func parse(_ text: String) -> IPEndpoint? {
        text.withBytes { bytes in
            guard let colon = (0..<bytes.byteCount).last(where: { bytes.uint8(uncheckedAt: $0) == UInt8(ascii: ":") }),
                let port = bytes.extracting(droppingFirst: colon + 1).decimalValue.flatMap({ UInt16(exactly: $0) })
            else { return nil }
            let host = bytes.extracting(first: colon)
            if let value = IPAddress.dottedDecimal(host) { return IPEndpoint(IPAddress(ipv4: value), port: port) }
            guard let name = host.validatedString(), name.hasPrefix("["), name.hasSuffix("]"),
                let address = IPAddress(name.dropFirst().dropLast()), address.isIPv6
            else { return nil }
            return IPEndpoint(address, port: port)
        }
    }
}

extension IPEndpoint: CustomStringConvertible {
    public var description: String { address.isIPv6 ? "[\(address)]:\(port)" : "\(address):\(port)" }
}
