import BINHTTPClient
import BINTransport
import NIOCore
import NIOHTTP1
import NIOPosix

/// The HTTP server of a test agent, on loopback. That of real agents would make each program compile Hummingbird.
struct TestListener: Sendable {
    private typealias Exchange = (request: HTTPRequest, channel: any Channel)

    private let channel: any Channel
    private let exchanges: AsyncStream<Exchange>

    init(port: Int) async throws(ClusterError) {
        let (stream, continuation) = AsyncStream.makeStream(of: Exchange.self)
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                    try channel.pipeline.syncOperations.addHandler(Collector(continuation))
                }
            }
        do {
            let channel = try await bootstrap.bind(host: "127.0.0.1", port: port).get()
            try await channel.eventLoop.submit { try channel.closeOnExec() }.get()
            self.channel = channel
        } catch {
            throw ClusterError(.unavailable, "cannot listen on 127.0.0.1:\(port): \(SocketFailure(error))")
        }
        exchanges = stream
    }

    var port: Int { channel.localAddress?.port ?? 0 }

    /// Answers one request per connection, until the task is cancelled.
    func run(_ respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse) async {
        await withDiscardingTaskGroup { tasks in
            for await (request, channel) in exchanges {
                tasks.addTask {
                    await withTaskCancellationHandler {
                        try? await Self.write(await respond(request), to: channel)
                    } onCancel: {
                        channel.close(promise: nil)
                    }
                    channel.close(promise: nil)
                }
            }
        }
        try? await channel.close()
    }

    private static func write(_ response: HTTPResponse, to channel: any Channel) async throws {
        let fields = HTTPHeaders([("content-type", response.type), ("connection", "close")])
        let head = HTTPResponseHead(version: .http1_1, status: response.status, headers: fields)
        try await channel.writeAndFlush(HTTPServerResponsePart.head(head))
        try await response.body.write { try await channel.writeAndFlush(HTTPServerResponsePart.body(.byteBuffer($0))) }
        try await channel.writeAndFlush(HTTPServerResponsePart.end(nil))
    }

    private final class Collector: ChannelInboundHandler {
        typealias InboundIn = HTTPServerRequestPart

        private let exchanges: AsyncStream<Exchange>.Continuation
        private var request: HTTPRequest?

        init(_ exchanges: AsyncStream<Exchange>.Continuation) { self.exchanges = exchanges }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            switch unwrapInboundIn(data) {
            case .head(let head):
                request = HTTPRequest(head.method, target: head.uri, body: [])
                request?.headers["content-type"] = head.headers.first(name: "content-type")
            case .body(let bytes):
                request?.body += bytes.readableBytesView
                if request?.body.count ?? 0 > 64 << 10 { request = nil }
            case .end:
                if let request, case .enqueued = exchanges.yield((request, context.channel)) { return }
                context.close(promise: nil)
            }
        }
    }
}
