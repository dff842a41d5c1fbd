public import BINWire
import NIOCore
public import ServiceLifecycle

/// Receives packets on one address, over UDP, TCP or TLS.
///
/// ```swift
/// let listener = try await PacketListener(on: "udp:127.0.0.1:5555")
/// try await listener.receive { packet in print(packet.count) }
/// ```
public struct PacketListener: Service {
    private struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// The local address. If port 0 was requested, it has the port that the system chose.
    public let endpoint: BINEndpoint
    private let socket: any ListeningSocket

    /// - Parameters:
    ///   - address: a text such as `udp:0.0.0.0:5555`, `tcp:[::1]:5555` or `tls:10.0.0.7:5556`.
    ///   - configuration: UDP ignores the settings for connections.
    public init(on address: String, configuration: TCPServer.Configuration = TCPServer.Configuration()) async throws {
        try await self.init(on: BINEndpoint(parsing: address), configuration: configuration, inbox: nil)
    }

    package init(on endpoint: BINEndpoint, configuration: TCPServer.Configuration, inbox: PacketInbox?) async throws {
        do {
            socket =
                endpoint.transport == .udp
                ? try await UDPTransport.bind(to: endpoint, configuration: .init(configuration), inbox: inbox)
                : try await TCPServer.bind(to: endpoint, configuration: configuration, inbox: inbox)
        } catch {
            throw Failure(description: "cannot listen on \(endpoint): \(SocketFailure(error))")
        }
        let local = socket.localAddress
        self.endpoint = BINEndpoint(endpoint.transport, host: local.ipAddress ?? endpoint.host, port: local.port)
    }

    public var counters: TransportCounters { socket.counters }

    /// The packets without copies, and with their connections. Use this and ``run()`` instead of ``receive(_:)``.
    public var packets: PacketInbox { socket.packets }

    /// Calls `body` with each packet, until `body` throws, the task is cancelled or ``close()`` is called.
    public nonisolated(nonsending) func receive(_ body: nonisolated(nonsending) ([UInt8]) async throws -> Void)
        async throws
    {
        async let running: Void = socket.run()
        for await batch in packets {
            for index in 0..<batch.count { try await body(batch.bytes(at: index)) }
        }
        try await running
    }

    public func run() async throws { try await socket.run() }

    /// Closes the socket. Packets that have been read from it are still delivered.
    public func close() { socket.close() }
}

private protocol ListeningSocket: Service {
    var packets: PacketInbox { get }
    var counters: TransportCounters { get }
    var localAddress: SocketAddress { get }

    func close()
}

extension TCPServer: ListeningSocket {}

extension UDPTransport: ListeningSocket {}

extension UDPTransport.Configuration {
    fileprivate init(_ server: TCPServer.Configuration) {
        self.init()
        (framing, detectsFraming, logger) = (server.framing, server.detectsFraming, server.logger)
        limits.packetsPerSecond = server.limits.packetsPerSecond
        limits.maximumPacketLength = server.limits.maximumPacketLength
        limits.unpacksEnvelopes = server.limits.unpacksEnvelopes
    }
}
