package import BINWire

/// The SIP sockets that a node has, by their names in packets: `udp:10.0.0.1:5060` or, from 3.0 on, `udp:tag`.
///
/// A node refuses dialogs on other sockets (DL-20), and removes other sockets from contacts (UL-14).
package struct NodeSockets: Hashable, Sendable, ExpressibleByArrayLiteral {
    /// The names of all sockets; nil if they are unknown.
    private(set) var names: Set<String>?
    /// The addresses of all nodes; empty if they are unknown.
    private var addresses: Set<IPAddress> = []
    private var ownAddresses: Set<IPAddress> = []

    /// Every socket.
    package static let all = NodeSockets()

    private init() {}

    /// Only these sockets.
    package init(_ names: some Sequence<String>) { self.names = Set(names) }

    package init(arrayLiteral names: String...) { self.init(names) }

    /// Every socket except those at the addresses of other nodes.
    /// - Parameters:
    ///   - own: the addresses of the node.
    ///   - addresses: the addresses of all nodes.
    package init(at own: Set<IPAddress>, among addresses: Set<IPAddress>) {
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
        func colon(from start: Int) -> Int? {
            (start..<socket.byteCount).first { socket.uint8(uncheckedAt: $0) == UInt8(ascii: ":") }
        }
        guard let first = colon(from: 0), let second = colon(from: first + 1) else { return nil }
        return IPAddress.dottedDecimal(socket.extracting((first + 1)..<second)).map(IPAddress.init(ipv4:))
    }
}
