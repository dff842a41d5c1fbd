import NIOCore

/// Joins the writes before a flush, so that a request is one TLS record. OpenSIPS can overlook a second one (MI-6).
final class WriteJoiner: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var joined = ByteBuffer()
    private var written: EventLoopPromise<Void>?

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        joined.writeImmutableBuffer(unwrapOutboundIn(data))
        written.setOrCascade(to: promise)
    }

    func flush(context: ChannelHandlerContext) {
        let (bytes, promise) = (joined, written)
        (joined, written) = (ByteBuffer(), nil)
        context.writeAndFlush(wrapOutboundOut(bytes), promise: promise)
    }

    func handlerRemoved(context: ChannelHandlerContext) { written?.fail(ChannelError.ioOnClosedChannel) }
}
