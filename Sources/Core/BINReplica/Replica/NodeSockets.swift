public import BINWire

/// The SIP sockets that a node has, by their names in packets: `udp:10.0.0.1:5060` or, from 3.0 on, `udp:tag`.
///
/// A node refuses dialogs on other sockets (DL-20), and removes other sockets from contacts (UL-14).
public struct NodeSockets: Hashable, Sendable, ExpressibleByArrayLiteral {
    /// The names of all sockets; nil if they are unknown.
    private(set) var names: Set<String>?
    /// The addresses of all nodes; empty if they are unknown.
    private var addresses: Set<IPAddress> = []
    private var ownAddresses: Set<IPAddress> = []

    /// Every socket.
    public static let all = NodeSockets()

    private init() {}

    /// Only these sockets.
    public init(_ names: some Sequence<String>) { self.names = Set(names) }

    public init(arrayLiteral names: String...) { self.init(names) }

    /// Every socket except those at the addresses of other nodes.
    /// - Parameters:
    ///   - own: the addresses of the node.
    ///   - addresses: the addresses of all nodes.
    public init(at own: Set<IPAddress>, among addresses: Set<IPAddress>) {
        ownAddresses = own
        self.addresses = addresses
    }

    /// Returns whether the node has a socket.
    func contains(_ socket: RawSpan) -> Bool {
        if names == nil, addresses.isEmpty { return true }
        if let names { return names.contains(String(decoding: socket.array, as: UTF8.self)) }
        guard
            let address = NodeSockets.ipv4Address(of: socket)
                ?? NodeSockets.address(of: String(decoding: socket.array, as: UTF8.self))
        else { return true }
        return ownAddresses.contains(address) || !addresses.contains(address)
    }

    /// Returns the address in a socket such as `udp:10.0.0.1:5060`; nil for a socket with a tag.
    package static func address(of socket: String) -> IPAddress? {
        guard let colon = socket.firstIndex(of: ":") else { return nil }
        return IPEndpoint(socket[socket.index(after: colon)...])?.address
    }

    /// Reads the usual form, such as `udp:10.0.0.1:5060`, without strings, because each contact and dialog needs this.
    private static func ipv4Address(of socket: RawSpan) -> IPAddress? {
        var (colons, dots, digits, part, address): (Int, Int, Int, UInt32, UInt32) = (0, 0, 0, 0, 0)
        for index in 0..<socket.byteCount {
            let byte = socket.uint8(uncheckedAt: index)
            if byte == UInt8(ascii: ":") { colons += 1 }
            if colons == 0 || (colons == 1 && byte == UInt8(ascii: ":")) { continue }
            if colons == 1, (0x30...0x39).contains(byte), digits < 3 {
                (part, digits) = (part * 10 + UInt32(byte - 0x30), digits + 1)
                continue
            }
            guard digits > 0, part < 256, colons == 2 ? dots == 3 : byte == UInt8(ascii: ".") && dots < 3 else {
                return nil
            }
            (address, dots, digits, part) = (address << 8 | part, dots + 1, 0, 0)
            if colons == 2 { return IPAddress(ipv4: address) }
        }
        return nil
    }
}
