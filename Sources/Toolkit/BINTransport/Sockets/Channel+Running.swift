import NIOCore
import ServiceLifecycle

extension Channel {
    func readUntilClosed() async throws {
        // Setting the option fails only if the channel was closed in the meantime.
        try? await setOption(.autoRead, value: true).get()
        read()
        try await closeFuture.get()
    }

    /// Closes only the sending side, and gives the peer some time to close the other. Closing both sides while data from
    /// the peer is unread could discard packets that the peer has not read yet.
    func closeGently() {
        close(mode: .output, promise: nil)
        eventLoop.scheduleTask(in: .milliseconds(500)) { self.close(promise: nil) }
    }

    /// Closes a connection at once, and drops the bytes that the system still holds. They could otherwise arrive after newer
    /// ones. Must run on the event loop.
    func reset() {
        setResetsAtClose(true)
        // TLS would first tell the peer that the connection ends in order.
        if let tlsContext { tlsContext.close(promise: nil) } else { close(promise: nil) }
    }

    /// The place of TLS in the pipeline. Operations that begin there go straight to the socket.
    var tlsContext: ChannelHandlerContext? { try? pipeline.syncOperations.context(name: StreamSecurity.handlerName) }
}

/// Calls a function once, when a connection has delivered its last byte.
final class EndOfInput: ChannelInboundHandler {
    typealias InboundIn = NIOAny

    private var onEnd: (() -> Void)?

    init(onEnd: @escaping () -> Void) { self.onEnd = onEnd }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        context.fireUserInboundEventTriggered(event)
        if case ChannelEvent.inputClosed = event { onEnd.take()?() }
    }

    func handlerRemoved(context: ChannelHandlerContext) { onEnd.take()?() }
}
