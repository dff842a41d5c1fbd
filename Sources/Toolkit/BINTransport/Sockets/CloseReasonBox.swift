import BINWire
import NIOCore
import Synchronization

/// Stores why a connection was closed. Only the first reason is kept, because later ones are consequences.
final class CloseReasonBox: Sendable {
    private let first = Mutex<(reason: CloseReason, error: (any Error)?)?>(nil)
    /// Whether packets that the system had accepted may not have arrived.
    let isLossy = Atomic(false)
    /// Whether the peer has accepted an acknowledged stream.
    let wasAcknowledged = Atomic(false)

    func set(_ value: CloseReason, because error: (any Error)? = nil) {
        first.withLock { if $0 == nil { $0 = (value, error) } }
    }

    var isSet: Bool { first.withLock { $0 != nil } }

    /// The reason for closing; `.peer` if this side set none.
    var value: CloseReason { first.withLock { $0?.reason } ?? .peer }

    /// Returns an error if packets that the system had accepted may not have arrived; otherwise nil.
    func loss(to peer: BINEndpoint) -> TransportError? {
        guard let (reason, error) = first.withLock({ $0 }), isLossy.load(ordering: .relaxed) || reason == .tls
        else { return nil }
        if reason == .shutdown {
            return TransportError(.packetsLost, "\(peer) has not taken all packets in time: they may be lost")
        }
        let cause = error.map(Self.cause) ?? (reason == .broken ? "closed by the peer" : reason.rawValue)
        return TransportError(
            reason == .tls ? .tlsFailed : .packetsLost,
            "the connection to \(peer) broke (\(reason == .tls ? "tls: " : "")\(cause)): packets may be lost",
            cause: error.map(SocketFailure.init))
    }

    private static func cause(of error: any Error) -> String {
        let text = SocketFailure(error).description
        // BoringSSL has its reason only in a text such as `…:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED at …`.
        guard let mark = text.firstRange(of: "OPENSSL_internal:") else { return text }
        let name = text[mark.upperBound...].prefix { $0.isUppercase || $0.isNumber || $0 == "_" }
        return name.lowercased().replacing("_", with: " ")
    }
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
            closing.set(reason, because: error)
            log(error)
            context.close(promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { onError(context, error) }
}
