import BINWire
import NIOCore
import NIOPosix

/// A connection to the target that, unlike `TCPClient`, also sends incomplete packets and never reconnects.
final class PlainConnection: Sendable {
    private let channel: any Channel

    private init(channel: any Channel) { self.channel = channel }

    /// - Parameter log: receives each packet that the target sends on the connection.
    static func open(to target: BINEndpoint, from host: String, log: PacketLog) async throws -> PlainConnection {
        let local = try SocketAddress(ipAddress: host, port: 0)
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(.seconds(5))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .bind(to: local)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(PlainReader(log: log))
                }
            }
            .connect(host: target.host, port: target.port).get()
        return PlainConnection(channel: channel)
    }

    /// Whether either side closed the connection.
    var isEnded: Bool { !channel.isActive }

    /// Returns whether the connection ends in time.
    func ends(within limit: Duration) async throws -> Bool {
        let end = ContinuousClock.now + limit
        while !isEnded, .now < end { try await Task.sleep(for: .milliseconds(5)) }
        return isEnded
    }

    func write(_ bytes: [UInt8]) async throws {
        try await channel.writeAndFlush(channel.allocator.buffer(bytes: bytes)).get()
    }

    /// Writes bytes in several pieces, with 5 ms between them, so that they arrive separately.
    func write(_ bytes: [UInt8], pieces: Int) async throws {
        let size = max(1, (bytes.count + pieces - 1) / pieces)
        for start in stride(from: 0, to: bytes.count, by: size) {
            try await write(Array(bytes[start..<min(bytes.count, start + size)]))
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    func close() { channel.close(promise: nil) }
}

/// Splits the bytes from the target into packets. After invalid bytes, it ignores the rest, but stays connected.
private final class PlainReader: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let log: PacketLog
    private var splitter = StreamSplitter(framing: .v2_3)

    init(log: PacketLog) { self.log = log }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let buffer = unwrapInboundIn(data)
        let bytes = buffer.readableBytesSpan
        var splitter = self.splitter
        defer { self.splitter = splitter }
        var position = 0
        do throws(WireError) {
            while let frame = try splitter.next(in: bytes, at: &position) {
                let packet = splitter.bytes(of: frame, in: bytes).array
                log.add(packet, frame.header, isAnswer: true)
            }
        } catch {}
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
