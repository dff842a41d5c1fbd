public import BINTransport
public import BINWire
public import Logging
public import NIOCore
import NIOPosix
public import ServiceLifecycle

/// An HTTP server that handles one request per connection and limits the memory that clients can use.
public final class HTTPListener: Service {
    public struct Configuration: Sendable {
        /// The address to listen on. With port 0, the system chooses one.
        public var address: HostAndPort
        /// The maximum number of open connections, including event streams. Beyond it, the oldest idle one is closed, or
        /// the oldest one if all are busy.
        public var connections = 256
        /// The maximum number of connections from one IPv4 address, or from one /64 network of IPv6.
        public var connectionsPerAddress = 32
        /// The maximum length of a request body, in bytes. Longer ones are answered with status 413.
        public var bodyBytes = 64 << 10
        /// The timeout for receiving a complete request.
        public var requestTimeout: Duration = .seconds(10)
        /// The timeout for sending one piece of a response, usually up to 64 KiB.
        public var writeTimeout: Duration = .seconds(30)
        public var logger = Logger(label: "bin.http")
        #if TLS
            /// The certificate of the server, and the check of its clients. If nil, connections are not encrypted.
            public var tls: TLSOptions?
        #endif

        /// The token with which requests may read and write at the sites of this module. Without it, none may write, other
        /// machines get only metrics and health, and only root and the user of this process get records.
        public var token: String?
        /// Returns the present rule, in the place of ``token``.
        package var access: (@Sendable () -> HTTPAccess)?
        /// The socket to listen on, in the place of ``address``.
        package var control: ControlSocket?

        public init(_ address: HostAndPort) { self.address = address }

        /// The scheme of the server's URL.
        package var scheme: String {
            #if TLS
                if tls != nil { return "https" }
            #endif
            return "http"
        }

        /// Returns the settings for a control socket with the same sites.
        package func at(_ socket: ControlSocket) -> Configuration {
            var local = self
            (local.control, local.connectionsPerAddress) = (socket, connections)
            #if TLS
                local.tls = nil
            #endif
            return local
        }

        fileprivate func socketAddress() throws -> SocketAddress {
            try control.map { try SocketAddress(unixDomainSocketPath: $0.path) }
                ?? .resolving(address.host, port: address.port)
        }
    }

    /// The address and port on which the server listens.
    public let localAddress: SocketAddress
    private let channel: any Channel
    private let connections: HTTPConnections
    private let server: Task<Void, Never>

    private init(
        _ channel: any Channel, _ address: SocketAddress, _ connections: HTTPConnections,
        _ server: Task<Void, Never>
    ) {
        self.channel = channel
        localAddress = address
        self.connections = connections
        self.server = server
    }

    deinit { close() }

    /// Opens the port, and answers requests until ``run()`` ends or the listener is released.
    public static func bind(
        _ configuration: Configuration, respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
    ) async throws -> HTTPListener {
        let connections = HTTPConnections(
            limit: configuration.connections, perAddress: configuration.connectionsPerAddress)
        let responder = try HTTPResponder(configuration, connections, respond)
        let (requests, arrived) = AsyncStream.makeStream(of: (ReceivedRequest, HTTPConnection).self)
        let channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.backlog, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try channel.pauseAtShortage(TransportCounters(transport: "http"), configuration.logger)
                }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try responder.accept(channel) { arrived.yield(($0, $1)) } }
            }
            .bind(to: configuration.socketAddress()).get()
        guard let address = channel.localAddress else { throw ChannelError.inappropriateOperationForState }
        channel.closeFuture.whenComplete { _ in arrived.finish() }
        let server = Task {
            await withDiscardingTaskGroup { tasks in
                for await (request, connection) in requests {
                    tasks.addTask { await responder.answer(request, on: connection) }
                }
                tasks.cancelAll()
            }
        }
        return HTTPListener(channel, address, connections, server)
    }

    /// Answers requests until cancellation or graceful shutdown. Both close all connections at once.
    public func run() async throws {
        await withTaskCancellationOrGracefulShutdownHandler {
            await server.value
        } onCancelOrGracefulShutdown: {
            self.close()
        }
    }

    private func close() {
        channel.close(promise: nil)
        connections.close()
    }
}
