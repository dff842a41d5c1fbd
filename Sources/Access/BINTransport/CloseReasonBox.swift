import NIOCore
import Synchronization

/// Stores why a connection was closed. Only the first reason is kept, because later ones are consequences.
final class CloseReasonBox: Sendable {
    private let reason = Mutex<CloseReason?>(nil)

    func set(_ value: CloseReason) {
        reason.withLock { if $0 == nil { $0 = value } }
    }

    /// The reason for closing; `.peer` if this side set none.
    var value: CloseReason { reason.withLock { $0 } ?? .peer }
}

/// Calls a function for each error of a channel.
final class ErrorHandler: ChannelInboundHandler {
    typealias InboundIn = Never

    private let onError: (ChannelHandlerContext, any Error) -> Void

    init(onError: @escaping (ChannelHandlerContext, any Error) -> Void) { self.onError = onError }

    /// Returns a handler that closes the connection after an error.
    static func closing(_ closing: CloseReasonBox, log: @escaping (any Error) -> Void) -> ErrorHandler {
        ErrorHandler { context, error in
            closing.set(CloseReason(error: error))
            log(error)
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { onError(context, error) }
}
