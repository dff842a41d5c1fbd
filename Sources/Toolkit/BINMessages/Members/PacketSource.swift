public import BINWire

/// The sender's address and the connection of a received packet.
@frozen
public struct PacketSource: Hashable, Sendable, BitwiseCopyable {
    /// The address of the sender. IPv4-mapped IPv6 addresses are converted to IPv4. The port is left out, because nodes
    /// connect from any port (TR-4).
    public var address: IPAddress
    /// The number of the connection on which the packet arrived. Answers must use the same connection.
    public var connection: UInt64
    /// Whether the packet came over a stream (TCP or TLS) instead of in a datagram.
    public var isStream: Bool

    @inlinable
    public init(address: IPAddress, connection: UInt64, isStream: Bool = true) {
        self.address = address
        self.connection = connection
        self.isStream = isStream
    }
}
