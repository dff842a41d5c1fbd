import BINWire
import NIOCore

#if TLS
    import NIOSSL
    import NIOTLS
#endif

/// The optional TLS layer of a connection: none for `bin:`, TLS for `bins:`.
struct StreamSecurity: Sendable {
    static let handlerName = "tls"

    #if TLS
        private let make: (@Sendable (any Channel) throws -> any ChannelHandler)?
        /// Whether the peer's certificate must name a node (GS-45); nil if certificates are not checked.
        private let requiresNames: Bool?
    #endif

    init(server endpoint: BINEndpoint, _ configuration: TCPServer.Configuration) throws {
        #if TLS
            let options = try Self.options(configuration.tls, for: endpoint)
            make = try options?.serverHandlers()
            requiresNames = options?.verification.requiresNames
        #else
            if endpoint.transport == .bins { throw TransportError.tlsNotConfigured(endpoint) }
        #endif
    }

    init(client endpoint: BINEndpoint, _ configuration: TCPClient.Configuration) throws {
        #if TLS
            let options = try Self.options(configuration.tls, for: endpoint)
            make = try options?.clientHandlers(host: endpoint.host)
            requiresNames = options?.verification.requiresNames
        #else
            if endpoint.transport == .bins { throw TransportError.tlsNotConfigured(endpoint) }
        #endif
    }

    /// Adds a handler that reads the names in the peer's certificate, for ``PacketConnection/certifiedNodes``.
    func addIdentityHandler(to channel: any Channel, for connection: PacketConnection) throws {
        #if TLS
            guard let requiresNames else { return }
            // Until the handshake has ended, the peer may not send packets of any node.
            connection.certify([])
            try channel.pipeline.syncOperations.addHandler(CertificateReader(connection, requiresNames: requiresNames))
        #endif
    }

    #if TLS
        private static func options(_ options: TLSOptions?, for endpoint: BINEndpoint) throws -> TLSOptions? {
            guard endpoint.transport == .bins else { return nil }
            guard let options else { throw TransportError.tlsNotConfigured(endpoint) }
            return options
        }
    #endif

    /// Returns whether an event of a pipeline says that the TLS handshake has succeeded.
    static func endsHandshake(_ event: Any) -> Bool {
        #if TLS
            if case TLSUserEvent.handshakeCompleted = event { return true }
        #endif
        return false
    }

    /// Returns an error of TLS in plain words.
    static func explain(_ error: any Error, on channel: any Channel) -> any Error {
        #if TLS
            TLSFailure(error, peer: try? channel.pipeline.syncOperations.nioSSL_peerCertificate())
        #else
            error
        #endif
    }

    func addHandlers(to channel: any Channel) throws {
        #if TLS
            if let make { try channel.pipeline.syncOperations.addHandler(make(channel), name: Self.handlerName) }
        #endif
    }
}

#if TLS
    /// Reads the certificate of the peer when the first decrypted bytes arrive, which is after the handshake.
    private final class CertificateReader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        private let connection: PacketConnection
        private let requiresNames: Bool
        private var isDone = false

        init(_ connection: PacketConnection, requiresNames: Bool) {
            self.connection = connection
            self.requiresNames = requiresNames
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            if !isDone {
                isDone = true
                let certificate = try? context.pipeline.syncOperations.nioSSL_peerCertificate()
                let nodes = certificate?.namedNodes ?? []
                connection.certify(nodes.isEmpty && !requiresNames ? nil : nodes)
            }
            context.fireChannelRead(data)
        }
    }

    extension NIOSSLCertificate {
        /// The nodes that the certificate names. A DNS name such as `node-3.example.com` names node 3.
        fileprivate var namedNodes: Set<Int32> {
            var nodes: Set<Int32> = []
            for name in _subjectAlternativeNames() where name.nameType == .dnsName {
                let text = name.contents.withUnsafeBufferPointer { String(decoding: $0, as: UTF8.self) }
                let label = text.prefix { $0 != "." }.lowercased()
                if label.hasPrefix("node-"), let node = Int32(label.dropFirst(5)), node > 0 { nodes.insert(node) }
            }
            return nodes
        }
    }
#endif

extension CloseReason {
    /// Derives the reason from the error that ended a connection.
    init(error: any Error) {
        #if TLS
            switch error {
            case NIOSSLError.uncleanShutdown:
                // Not an error, because OpenSIPS closes connections without a TLS alert.
                // Packet lengths reveal truncated packets.
                self = .peer
                return
            case NIOSSLError.handshakeFailed(.sslError(let errors)) where errors.contains(.eofDuringHandshake):
                // A restart of the peer does that, so the next attempt may work.
                self = .peer
                return
            case is NIOSSLError, is BoringSSLError, is NIOSSLExtraError:
                self = .tls
                return
            default: break
            }
        #endif
        self = .broken
    }
}
