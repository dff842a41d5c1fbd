public import BINWire
import Logging
import NIOCore
public import ServiceLifecycle
import Synchronization

/// Receives packets on one address, over UDP, TCP or TLS.
///
/// ```swift
/// let listener = try await PacketListener(on: "udp:127.0.0.1:5555")
/// try await listener.receive { packet in print(packet.count) }
/// ```
public struct PacketListener: Service {
    /// The local address. If port 0 was requested, it has the port that the system chose.
    public let endpoint: BINEndpoint
    private let socket: any ListeningSocket
    private let logger: Logger
    private let calls = ReceiveCalls()

    /// - Parameters:
    ///   - address: a text such as `udp:0.0.0.0:5555`, `tcp:[::1]:5555` or `tls:10.0.0.7:5556`.
    ///   - configuration: UDP ignores the settings for connections.
    public init(on address: String, configuration: Configuration = Configuration()) async throws {
        try await self.init(on: BINEndpoint(parsing: address), configuration: configuration, inbox: nil)
    }

    package init(on endpoint: BINEndpoint, configuration: Configuration, inbox: PacketInbox?) async throws {
        logger = configuration.logger
        do {
            socket =
                if endpoint.transport == .udp {
                    try await UDPTransport.bind(to: endpoint, configuration: configuration.datagrams, inbox: inbox)
                } else {
                    try await TCPServer.bind(to: endpoint, configuration: configuration.server, inbox: inbox)
                }
        } catch {
            throw TransportError(error).prefixed("cannot listen on \(endpoint)")
        }
        let local = socket.localAddress
        self.endpoint = BINEndpoint(endpoint.transport, host: local.ipAddress ?? endpoint.host, port: local.port)
    }

    public var counters: TransportCounters { socket.counters }

    /// The packets without copies, and with their connections. Use this and ``run()`` instead of ``receive(_:)``.
    public var packets: PacketInbox { socket.packets }

    /// Calls `body` with each packet, until `body` throws, the task is cancelled or ``close()`` has taken effect.
    ///
    /// A packet counts as delivered when `body` has returned. An error or a cancellation closes the listener at once.
    /// The packets that remain count as ``TransportMetric/packetsLost``, unless their sender will repeat them.
    /// - Throws: the error of `body`; or a ``TransportError`` if closing has lost packets, or if an earlier call has ended the listener.
    public nonisolated(nonsending) func receive(_ body: nonisolated(nonsending) ([UInt8]) async throws -> Void)
        async throws
    {
        try await receive(withPeer: { packet, _ in try await body(packet) })
    }

    /// Like ``receive(_:)``, with the connection of each packet, which names the sender and can answer.
    public nonisolated(nonsending) func receive(
        withPeer body: nonisolated(nonsending) ([UInt8], PacketConnection) async throws -> Void
    ) async throws {
        guard calls.begin() else {
            throw TransportError(.closed, "cannot receive on \(endpoint): the listener is closed")
        }
        var unhandled = 0
        defer { noteUnread(unhandled + (calls.end() ? packets.unacknowledgedPackets : 0)) }
        try await deliver(to: body, unhandled: &unhandled)
    }

    /// - Parameter unhandled: gets the number of packets that the last batch has lost.
    private nonisolated(nonsending) func deliver(
        to body: nonisolated(nonsending) ([UInt8], PacketConnection) async throws -> Void, unhandled: inout Int
    ) async throws {
        (socket as? TCPServer)?.enableAcknowledgements()
        async let running: Void = socket.run()
        for await batch in packets {
            var started = 0
            defer { if batch.receipt?.stream.isAcknowledged != true { unhandled = batch.count - started } }
            while started < batch.count, !Task.isCancelled {
                started += 1
                if started == batch.count { await batch.receipt?.stream.willBeginLastPacket() }
                try await body(batch.bytes(at: started - 1), batch.connection)
                batch.acknowledge(first: started)
            }
        }
        try await running
    }

    private func noteUnread(_ count: Int) {
        guard count > 0 else { return }
        counters.add(.packetsLost, count, reason: "unread")
        logger.warning("the consumer has ended before its last packets", metadata: ["lost": "\(count)"])
    }

    public func run() async throws { try await socket.run() }

    /// Stops listening. ``receive(_:)`` still delivers what senders have written, and then returns. If packets still arrive
    /// after ``Configuration/drainTimeout``, it throws.
    public func close() { socket.close() }
}

/// Counts the running calls of `receive`.
private final class ReceiveCalls: Sendable {
    /// Nil after the last call has ended.
    private let running = Mutex<Int?>(0)

    /// Returns false if the listener has ended.
    func begin() -> Bool {
        running.withLock { running in
            running? += 1
            return running != nil
        }
    }

    /// Returns whether this was the last call.
    func end() -> Bool {
        running.withLock { running in
            running = running == 1 ? nil : running.map { $0 - 1 }
            return running == nil
        }
    }
}

private protocol ListeningSocket: Service {
    var packets: PacketInbox { get }
    var counters: TransportCounters { get }
    var localAddress: SocketAddress { get }

    func close()
}

extension TCPServer: ListeningSocket {}

extension UDPTransport: ListeningSocket {}
