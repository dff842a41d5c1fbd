import BINCapture
import BINTransport
import BINWire
import LibC
import NIOCore

/// The other end of an HTTP connection, as far as the system can tell.
struct HTTPCaller: Sendable {
    enum Origin: Sendable {
        case control(user: uid_t)
        case network(client: IPEndpoint, server: IPEndpoint)
        case unknown
    }

    let origin: Origin
    /// Whether the caller has shown a certificate that the port trusts.
    let isCertified: Bool

    var isLocal: Bool {
        switch origin {
        case .control: true
        case .network(let client, let server): client.address.isLoopback || client.address == server.address
        case .unknown: false
        }
    }

    /// The user who has opened the connection; nil unless that is a user of this machine. This blocks.
    var user: uid_t? {
        switch origin {
        case .control(let user): user
        case .network(let client, let server): SocketTable.user(of: client, connectedTo: server)
        case .unknown: nil
        }
    }
}

extension HTTPCaller {
    /// The answer to SO_PEERCRED.
    private struct Credentials: Sendable {
        let process: pid_t
        let user: uid_t
        let group: gid_t
    }

    init(of channel: any Channel, isCertified: Bool) async {
        func endpoint(_ address: SocketAddress?) -> IPEndpoint? {
            address.flatMap { $0.port == nil ? nil : IPEndpoint($0) }.map {
                IPEndpoint($0.address.unmapped, port: $0.port)
            }
        }
        self.isCertified = isCertified
        if let client = endpoint(channel.remoteAddress), let server = endpoint(channel.localAddress) {
            origin = .network(client: client, server: server)
            return
        }
        guard case .unixDomainSocket? = channel.localAddress, let socket = channel as? any SocketOptionProvider else {
            origin = .unknown
            return
        }
        // Safe: the kernel writes these three numbers, and no more than their size.
        let answer: EventLoopFuture<Credentials> = socket.unsafeGetSocketOption(
            level: .socket, name: .init(rawValue: SO_PEERCRED))
        origin = (try? await answer.get()).map { .control(user: $0.user) } ?? .unknown
    }
}
