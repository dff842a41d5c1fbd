import BINWire
import LibC
import NIOCore

// SwiftNIO returns only the first address of a name, so this file calls the C library. Its pointers stay inside each function.

/// Chooses the address to which the datagrams for a host go.
struct DatagramTarget: Sendable {
    private let endpoint: BINEndpoint
    /// The IP version of the local address; nil for any.
    private let family: NIOBSDSocket.ProtocolFamily?
    let isName: Bool

    /// SOCK_DGRAM, which C libraries declare in different ways.
    private static let datagrams: CInt = 2

    init(_ endpoint: BINEndpoint, from source: SocketAddress?) {
        self.endpoint = endpoint
        family = source?.protocol
        isName = (try? SocketAddress(ipAddress: endpoint.host, port: 0)) == nil
    }

    /// Looks the host up, which blocks. If it has both IP versions, an address at which nothing listens is the last choice.
    ///
    /// A name can change its IP version, so its IPv4 addresses are mapped for a socket that can reach both.
    func choose(keeping former: SocketAddress?) throws -> SocketAddress {
        guard isName else { return try SocketAddress(ipAddress: endpoint.host, port: endpoint.port) }
        let mapsIPv4 = family == nil && Self.hasIPv6
        let found = addresses().filter { $0.protocol == (family ?? .inet) || mapsIPv4 }
        let hasBoth = Set(found.map(\.protocol)).count > 1
        let usable = try found.map { address in
            guard mapsIPv4, address.protocol == .inet, let text = address.ipAddress else { return address }
            return try SocketAddress(ipAddress: "::ffff:\(text)", port: endpoint.port)
        }
        let ordered = usable.filter { $0 == former } + usable.filter { $0 != former }
        guard let chosen = ordered.first(where: { !hasBoth || !Self.refuses($0) }) ?? ordered.first else {
            throw TransportError(.nameNotResolved, "cannot resolve the name '\(endpoint.host)'")
        }
        return chosen
    }

    private func addresses() -> [SocketAddress] {
        var hints = addrinfo()
        hints.ai_socktype = Self.datagrams
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(endpoint.host, "\(endpoint.port)", &hints, &list) == 0, let list else { return [] }
        defer { freeaddrinfo(list) }
        return sequence(first: list.pointee, next: { $0.ai_next?.pointee }).compactMap { entry in
            guard let address = UnsafeRawPointer(entry.ai_addr) else { return nil }
            return switch entry.ai_family {
            case AF_INET: SocketAddress(address.load(as: sockaddr_in.self))
            case AF_INET6: SocketAddress(address.load(as: sockaddr_in6.self))
            default: nil
            }
        }
    }

    private static let hasIPv6: Bool = {
        let probe = socket(AF_INET6, datagrams | O_CLOEXEC, 0)
        return probe >= 0 && close(probe) == 0
    }()

    /// Sends an empty datagram, and returns whether the host answers within 50 ms that nothing listens there.
    private static func refuses(_ address: SocketAddress) -> Bool {
        let probe = socket(AF_INET6, datagrams | O_CLOEXEC, 0)
        guard probe >= 0 else { return false }
        defer { close(probe) }
        let isSent = address.withSockAddr { connect(probe, $0, socklen_t($1)) } == 0 && send(probe, "", 0, 0) == 0
        var events = pollfd(fd: probe, events: 0, revents: 0)
        return !isSent || poll(&events, 1, 50) > 0
    }
}
