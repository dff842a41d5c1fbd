import LibC
import NIOCore
import NIOPosix

/// The system's reason for a failed attempt to connect or listen.
public struct SocketFailure: Hashable, Sendable, CustomStringConvertible {
    /// The reason, for example `connection refused`.
    public let description: String
    /// Whether the host answered that nothing listens on the port.
    public let isRefused: Bool

    /// Whether the attempt has not reached the host.
    let isUnreachable: Bool

    /// The description of a refused connection.
    package static let refusal = SocketFailure(IOError(errnoCode: ECONNREFUSED, reason: "connect")).description

    /// Extracts the system's error from an error of SwiftNIO.
    public init(_ error: any Error) {
        var cause = error
        if let failure = error as? NIOConnectionError, let first = failure.connectionErrors.first {
            cause = first.error
        }
        let code =
            if case ChannelError.connectTimeout = cause { ETIMEDOUT } else { (cause as? IOError)?.errnoCode ?? 0 }
        isRefused = code == ECONNREFUSED
        isUnreachable = [ETIMEDOUT, EHOSTUNREACH, ENETUNREACH].contains(code)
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
}
