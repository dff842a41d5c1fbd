import LibC
import NIOCore
import NIOPosix

/// The system's reason for a failed attempt to connect or listen.
public struct SocketFailure: Hashable, Sendable, CustomStringConvertible {
    /// The reason, for example `connection refused`.
    public let description: String
    /// Whether the host answered that nothing listens on the port.
    public var isRefused: Bool { code == .connectionRefused }

    let code: TransportError.Code

    /// The description of a refused connection.
    package static let refusal = SocketFailure(IOError(errnoCode: ECONNREFUSED, reason: "connect")).description

    /// Extracts the system's error from an error of SwiftNIO.
    public init(_ error: any Error) {
        if let cause = (error as? TransportError)?.cause {
            self = cause
            return
        }
        var cause = error
        if let failure = error as? NIOConnectionError, let first = failure.connectionErrors.first {
            cause = first.error
        }
        code = Self.code(of: cause)
        switch cause {
        case let failure as NIOConnectionError:
            if failure.dnsAError != nil || failure.dnsAAAAError != nil {
                description = "cannot resolve the name '\(failure.host)'"
            } else {
                description = "no address to connect to"
            }
        case let failure as IOError:
            // Safe: the text is copied immediately, before another call of `strerror` can change it.
            description = strerror(failure.errnoCode).map { String(cString: $0).lowercased() } ?? "\(failure)"
        case ChannelError.connectTimeout: description = "connection timed out"
        default: description = "\(error)"
        }
    }

    private static func code(of cause: any Error) -> TransportError.Code {
        switch (cause, (cause as? IOError)?.errnoCode) {
        case (is NIOConnectionError, _), (is SocketAddressError, _): .nameNotResolved
        case (ChannelError.connectTimeout, _), (_, ETIMEDOUT), (_, EHOSTUNREACH), (_, ENETUNREACH): .unreachable
        case (_, ECONNREFUSED): .connectionRefused
        case (_, EADDRINUSE): .addressInUse
        default: .systemError
        }
    }
}
