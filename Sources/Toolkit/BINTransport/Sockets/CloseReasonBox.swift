import BINWire
import NIOCore
import Synchronization

/// Stores why a connection was closed. Only the first reason is kept, because later ones are consequences.
final class CloseReasonBox: Sendable {
    private let first = Mutex<(reason: CloseReason, error: (any Error)?)?>(nil)
    /// Whether packets that the system had accepted may not have arrived.
    let isLossy = Atomic(false)
    /// Whether the peer has accepted an acknowledged stream, or has finished the TLS handshake of a plain one.
    let wasOpened = Atomic(false)

    func set(_ value: CloseReason, because error: (any Error)? = nil) {
        first.withLock { if $0 == nil { $0 = (value, error) } }
    }

    var isSet: Bool { first.withLock { $0 != nil } }

    /// The reason for closing; `.peer` if this side set none.
    var value: CloseReason { first.withLock { $0?.reason } ?? .peer }

    var error: (any Error)? { first.withLock { $0?.error } }

    /// Returns why the connection has ended.
    func end(of peer: BINEndpoint) -> TransportError {
        let cause = error.map { SocketFailure($0).description } ?? (value == .idle ? "the peer is silent" : nil)
        return TransportError(.closed, "the connection to \(peer) has ended" + (cause.map { ": \($0)" } ?? ""))
    }

    /// Returns an error if packets that the system had accepted may not have arrived; otherwise nil.
    func loss(to peer: BINEndpoint) -> TransportError? {
        guard let (reason, error) = first.withLock({ $0 }), isLossy.load(ordering: .relaxed) || reason == .tls
        else { return nil }
        if reason == .shutdown {
            return TransportError(.packetsLost, "\(peer) has not confirmed all packets in time: they may be lost")
        }
        if reason == .framing {
            return TransportError(.wrongProtocol, "\(peer) answers in another protocol than BIN: the packets are lost")
        }
        let cause =
            error.map { SocketFailure($0).description } ?? (reason == .broken ? "closed by the peer" : reason.rawValue)
        return TransportError(
            reason == .tls ? .tlsFailed : .packetsLost,
            "the connection to \(peer) broke (\(reason == .tls ? "tls: " : "")\(cause)): packets may be lost",
            cause: error.map(SocketFailure.init))
    }
}

/// The reason that a receiver has given in a STOP.
struct PeerRefusal: Error, CustomStringConvertible {
    let description: String

    init(_ reason: String) { description = "the listener says that \(String(reason.prefix(200)).printable)" }
}

/// Calls a function for each error of a channel.
final class ErrorHandler: ChannelInboundHandler {
    typealias InboundIn = Never

    private let onError: (ChannelHandlerContext, any Error) -> Void

    init(onError: @escaping (ChannelHandlerContext, any Error) -> Void) { self.onError = onError }

    /// Returns a handler that closes the connection after an error.
    static func closing(_ closing: CloseReasonBox, log: @escaping (any Error) -> Void) -> ErrorHandler {
        ErrorHandler { context, error in
            let reason = CloseReason(error: error)
            // The end of the input follows, as it does without TLS.
            guard reason != .peer else { return }
            let cause = reason == .tls ? StreamSecurity.explain(error, on: context.channel) : error
            closing.set(reason, because: cause)
            log(cause)
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { onError(context, error) }
}
