import BINTransport
import BINWeb
import NIOCore
import NIOPosix

/// The HTTP server of a test agent, on loopback. That of real agents would make each program compile `BINWeb`.
struct TestListener: Sendable {
    private typealias Exchange = (request: ReceivedRequest, channel: any Channel)

    private let channel: any Channel
    private let exchanges: AsyncStream<Exchange>

    init(port: Int) async throws(ClusterError) {
        let (stream, continuation) = AsyncStream.makeStream(of: Exchange.self)
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.closeOnExec()
                    try channel.readHTTPRequest(bodyBytes: 64 << 10) {
                        if case .terminated = continuation.yield(($0, channel)) { channel.close(promise: nil) }
                    }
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
                        try? await request.send(request.response(respond), on: channel)
                    } onCancel: {
                        channel.close(promise: nil)
                    }
                    channel.close(promise: nil)
                }
            }
        }
        try? await channel.close()
    }
}
