#if TLS
    import LibC
    import NIOCore
    import NIOPosix
    import NIOTLS

    /// Connects a plain socket to a server over TLS, for libraries that do not support TLS.
    package enum TLSTunnel {
        /// Connects to a server and returns the plain socket, which the caller closes. Blocks until the TLS handshake
        /// has ended.
        package static func open(
            host: String, port: Int, _ options: TLSOptions, withinSeconds seconds: Int
        ) throws -> CInt {
            let makeHandler = try options.clientHandlers(host: host)
            let timeout = TimeAmount.seconds(Int64(seconds))
            let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
            let handshake = eventLoop.makePromise(of: Void.self)
            let connected = ClientBootstrap(group: eventLoop)
                .connectTimeout(timeout)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandlers([
                            makeHandler(channel), HandshakeWaiter(handshake),
                        ])
                    }
                }
                .connect(host: host, port: port)
            connected.cascadeFailure(to: handshake)
            let secure = try connected.wait()
            let limit = eventLoop.scheduleTask(in: timeout) { handshake.fail(ChannelError.connectTimeout(timeout)) }
            defer { limit.cancel() }
            do {
                try handshake.futureResult.wait()
                return try joinSocket(to: secure)
            } catch {
                secure.close(promise: nil)
                throw error
            }
        }

        /// Creates a pair of sockets and returns one. Bytes are forwarded between the other socket and `secure`.
        private static func joinSocket(to secure: any Channel) throws -> CInt {
            var ends: [CInt] = [-1, -1]
            #if canImport(Glibc)
                let result = socketpair(AF_UNIX, CInt(SOCK_STREAM.rawValue), 0, &ends)
            #else
                let result = socketpair(AF_UNIX, SOCK_STREAM, 0, &ends)
            #endif
            guard result == 0 else { throw IOError(errnoCode: errno, reason: "socketpair") }
            do {
                let plain = try ClientBootstrap(group: secure.eventLoop)
                    .channelInitializer { channel in
                        channel.eventLoop.makeCompletedFuture {
                            try channel.pipeline.syncOperations.addHandler(Forwarder(to: secure))
                        }
                    }
                    .withConnectedSocket(ends[1]).wait()
                secure.closeFuture.whenComplete { _ in plain.close(promise: nil) }
                plain.closeFuture.whenComplete { _ in secure.close(promise: nil) }
                try secure.eventLoop.submit {
                    try secure.pipeline.syncOperations.addHandler(Forwarder(to: plain))
                }.wait()
                return ends[0]
            } catch {
                close(ends[0])
                throw error
            }
        }
    }

    /// Reports the success or failure of a TLS handshake.
    private final class HandshakeWaiter: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let promise: EventLoopPromise<Void>

        init(_ promise: EventLoopPromise<Void>) { self.promise = promise }

        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if case .handshakeCompleted? = event as? TLSUserEvent { promise.succeed() }
            context.fireUserInboundEventTriggered(event)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) {
            promise.fail(error)
            context.close(promise: nil)
        }

        func channelInactive(context: ChannelHandlerContext) {
            promise.fail(ChannelError.eof)
            context.fireChannelInactive()
        }
    }

    /// Writes everything that a channel receives to another channel.
    private final class Forwarder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let target: any Channel

        init(to target: any Channel) { self.target = target }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            target.writeAndFlush(unwrapInboundIn(data), promise: nil)
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }
#endif
