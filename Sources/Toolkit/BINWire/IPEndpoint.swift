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
        guard let colon = text.lastIndex(of: ":") else { return nil }
        let digits = text[text.index(after: colon)...]
        let host = text[..<colon]
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]")
        guard digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let port = UInt16(digits),
            let address = isBracketed ? IPAddress(host.dropFirst().dropLast()) : IPAddress(host),
            address.isIPv6 == isBracketed
        else { return nil }
        self.init(address, port: port)
    }
}

extension IPEndpoint: CustomStringConvertible {
    public var description: String { address.isIPv6 ? "[\(address)]:\(port)" : "\(address):\(port)" }
}
