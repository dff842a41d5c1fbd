import BINTransport
import BINWire
import LibC
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing

/// Returns a packet of the usual size of a contact, with a source and a sequence number.
func packet(source: Int32 = 1, sequence: Int32 = 0, length: Int = 290, framing: Framing = .v2_3) -> [UInt8] {
    var writer = PacketWriter()
    let name: [UInt8] = Array("usrloc-contact-repl".utf8)
    do {
        try writer.begin(capability: name.span.bytes, type: 3, version: 4, framing: framing)
        try writer.write(source)
        try writer.write(sequence)
        if length > writer.offset {
            let filler = [UInt8](repeating: 0x61, count: length - writer.offset)
            try writer.writeRaw(filler.span.bytes)
        }
        try writer.finish()
    } catch {
        Issue.record(error)
    }
    return writer.copyBytes()
}

/// Returns the numbers that ``packet(source:sequence:length:framing:)`` wrote.
func numbers(_ bytes: RawSpan, _ header: PacketHeader) -> (source: Int32, sequence: Int32) {
    func integer(_ offset: Int) -> Int32 {
        var value: UInt32 = 0
        for index in 0..<4 { value |= UInt32(bytes.uint8(uncheckedAt: offset + index)) << (8 * UInt32(index)) }
        return Int32(bitPattern: value)
    }
    return (integer(header.bodyOffset), integer(header.bodyOffset + 4))
}

/// Returns the endpoint of a listener whose port the system chose.
func endpoint(_ address: SocketAddress, _ transport: BINEndpoint.Transport = .bin) -> BINEndpoint {
    BINEndpoint(transport, host: address.ipAddress ?? "127.0.0.1", port: address.port ?? 0)
}

let anyPort = BINEndpoint(.bin, host: "127.0.0.1", port: 0)

/// A plain TCP connection, for faults that `TCPClient` does not commit.
struct RawPeer {
    private final class Recorder: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer
        let bytes = Mutex<[UInt8]>([])

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let received = Array(buffer: unwrapInboundIn(data))
            bytes.withLock { $0 += received }
        }
    }

    let channel: any Channel
    private let recorder = Recorder()

    /// The bytes that have arrived.
    var answers: [UInt8] { recorder.bytes.withLock { $0 } }

    /// - Parameters:
    ///   - source: The local IP address; nil to let the system choose.
    ///   - reads: Whether incoming bytes are read.
    init(to address: SocketAddress, from source: String? = nil, reads: Bool = true) async throws {
        var bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.autoRead, value: reads)
            .channelInitializer { [recorder] in $0.pipeline.addHandler(recorder) }
        if let source { bootstrap = bootstrap.bind(to: try SocketAddress(ipAddress: source, port: 0)) }
        channel = try await bootstrap.connect(to: address).get()
    }

    func write(_ bytes: some Sequence<UInt8>) async throws {
        try await channel.writeAndFlush(channel.allocator.buffer(bytes: Array(bytes))).get()
    }

    /// Waits until the other side has closed the connection.
    func closed(within limit: Duration = .seconds(60)) async -> Bool {
        await happens(within: limit) { !channel.isActive }
    }

    func close() { channel.close(promise: nil) }

    /// Resets the connection, as the system does for a killed process with unread data.
    func reset() async throws {
        let socket = try #require(channel as? any SocketOptionProvider)
        try await socket.setSoLinger(linger(l_onoff: 1, l_linger: 0)).get()
        try await channel.close()
    }
}

/// Runs a server while `body` runs.
func withServer(
    _ configuration: TCPServer.Configuration = .init(), inbox: PacketInbox? = nil,
    _ body: (TCPServer) async throws -> Void
) async throws {
    let server = try await TCPServer.bind(to: anyPort, configuration: configuration, inbox: inbox)
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await server.run() }
        try await body(server)
        server.close()
        try await group.waitForAll()
    }
}

/// Runs a client while `body` runs, and then shuts it down.
func withClient(
    to endpoint: BINEndpoint, _ configuration: TCPClient.Configuration = .init(),
    _ body: (TCPClient) async throws -> Void
) async throws {
    let client = try TCPClient(endpoint, configuration: configuration)
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await client.run() }
        do { try await body(client) } catch {
            client.shutdown()
            throw error
        }
        client.shutdown()
        try await group.waitForAll()
    }
}

/// Takes `count` packets from an inbox. Returns their source and sequence numbers, in order.
func receive(_ count: Int, from inbox: PacketInbox, acknowledges: Bool = false) async -> [(
    source: Int32, sequence: Int32
)] {
    var result: [(source: Int32, sequence: Int32)] = []
    for await batch in inbox {
        batch.forEach { bytes, header in result.append(numbers(bytes, header)) }
        if acknowledges { batch.acknowledge() }
        if result.count >= count { break }
    }
    return result
}
