package import BINWire
package import NIOCore
import NIOPosix
package import Scheduling

/// The sockets that members of a cluster or a gossip use. Tests replace them with a simulated network.
package protocol Network: Sendable {
    /// - Parameter inbox: nil creates a new one.
    func client(to endpoint: BINEndpoint, _ configuration: TCPClient.Configuration, inbox: PacketInbox?) throws
        -> any StreamClient
    func listen(on endpoint: BINEndpoint, _ configuration: TCPServer.Configuration, inbox: PacketInbox) async throws
        -> any StreamListener
    func bind(to endpoint: BINEndpoint, _ configuration: UDPTransport.Configuration, inbox: PacketInbox) async throws
        -> any DatagramSocket

    /// Opens a TCP connection, and closes it at once.
    func probe(_ endpoint: BINEndpoint, within timeout: Duration) async throws
}

/// The part of ``TCPClient`` that members use.
package protocol StreamClient: AnyObject, Sendable {
    var events: ClientEvents { get }
    var packets: PacketInbox { get }
    var isConnected: Bool { get }
    /// The number of connections that have ended, or could not be opened.
    var failures: Int { get }

    func offer(_ packets: RawSpan) throws(SendError) -> UInt64
    func run() async throws
    func shutdown()
    func renewIfStalled() async -> TCPPath
    func peerAccepts(envelopesWith routing: Routing?)
    func acknowledgeBreak()
}

/// The part of ``TCPServer`` that members use.
package protocol StreamListener: Sendable {
    var localAddress: SocketAddress { get }

    func run() async throws
    func close()
}

/// The part of ``UDPTransport`` that members use.
package protocol DatagramSocket: Sendable {
    func send(_ packet: [UInt8], to peer: SocketAddress) async throws(SendError)
    func run() async throws
    func close()
}

extension Current {
    package static var network: any Network { runtime as? any Network ?? SharedLoops() }
}

extension TCPClient: StreamClient {
    package var failures: Int { counters.value(.connectionsClosed) + counters.value(.connectsFailed) }
}

extension TCPServer: StreamListener {}

extension UDPTransport: DatagramSocket {}

/// The sockets of the system, on some event loops.
package protocol SystemNetwork: Network {
    var loops: any EventLoopGroup { get }
}

private struct SharedLoops: SystemNetwork {
    var loops: any EventLoopGroup { MultiThreadedEventLoopGroup.singleton }
}

extension SystemNetwork {
    package func client(to endpoint: BINEndpoint, _ configuration: TCPClient.Configuration, inbox: PacketInbox?) throws
        -> any StreamClient
    {
        try TCPClient(endpoint, configuration: configuration, inbox: inbox, eventLoopGroup: loops)
    }

    package func listen(on endpoint: BINEndpoint, _ configuration: TCPServer.Configuration, inbox: PacketInbox)
        async throws -> any StreamListener
    {
        try await TCPServer.bind(to: endpoint, configuration: configuration, inbox: inbox, eventLoopGroup: loops)
    }

    package func bind(to endpoint: BINEndpoint, _ configuration: UDPTransport.Configuration, inbox: PacketInbox)
        async throws -> any DatagramSocket
    {
        try await UDPTransport.bind(to: endpoint, configuration: configuration, inbox: inbox, eventLoopGroup: loops)
    }

    package func probe(_ endpoint: BINEndpoint, within timeout: Duration) async throws {
        let channel = try await ClientBootstrap(group: loops).connectTimeout(TimeAmount(timeout))
            .connect(host: endpoint.host, port: endpoint.port).get()
        try? await channel.close()
    }
}
