public import BINWire
public import NIOCore

extension IPAddress {
    /// Converts a socket address. IPv4-mapped IPv6 addresses become IPv4, and Unix sockets become ``unspecified``.
    public init(_ address: SocketAddress) {
        // The offsets are those of `sin_addr` and `sin6_addr`.
        switch address {
        case .v4(let socket):
            self.init(
                ipv4: withUnsafeBytes(of: socket.address) {
                    UInt32(bigEndian: $0.loadUnaligned(fromByteOffset: 4, as: UInt32.self))
                })
        case .v6(let socket):
            self =
                withUnsafeBytes(of: socket.address) {
                    IPAddress(
                        ipv6High: UInt64(bigEndian: $0.loadUnaligned(fromByteOffset: 8, as: UInt64.self)),
                        low: UInt64(bigEndian: $0.loadUnaligned(fromByteOffset: 16, as: UInt64.self)))
                }.unmapped
        case .unixDomainSocket: self = .unspecified
        }
    }
}

extension IPEndpoint {
    public init(_ address: SocketAddress) {
        self.init(IPAddress(address), port: UInt16(clamping: address.port ?? 0))
    }
}
