import BINWire
public import FoundationEssentials

/// The reason why a transport could not be set up, or could not deliver its packets.
///
/// ```swift
/// do {
///     _ = try await PacketListener(on: "tcp:127.0.0.1:5555")
/// } catch let error as TransportError where error.code == .addressInUse {
///     print("another program listens there")
/// }
/// ```
public struct TransportError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The kinds of failures on which a program can branch. Later versions may add more.
    @nonexhaustive
    public enum Code: Hashable, Sendable {
        /// The settings do not fit each other or the address, such as acknowledgements over UDP.
        case invalidConfiguration
        /// A certificate, a key or a fingerprint of this side cannot be used.
        case badCertificate
        /// Another socket has the local address.
        case addressInUse
        case nameNotResolved
        /// Nothing listens on the port, or the listener refuses the connection.
        case connectionRefused
        /// The host has not answered.
        case unreachable
        /// TLS has failed, usually because one side does not trust the certificate of the other.
        case tlsFailed
        /// The peer answers in another protocol than BIN.
        case wrongProtocol
        /// The peer lacks the extension for acknowledgements.
        case acknowledgementsUnsupported
        /// A connection has ended, and packets that were sent or queued may not have arrived.
        case packetsLost
        /// The bytes are not a packet that this transport can send.
        case invalidPacket
        case queueFull
        /// The transport has ended.
        case closed
        case cancelled
        /// Any other error of the system. ``TransportError/cause`` names it.
        case systemError
    }

    public let code: Code
    /// The error of the system that has led to this one, if there is any.
    public let cause: SocketFailure?
    /// A sentence for people.
    public let description: String

    package init(_ code: Code, _ description: String, cause: SocketFailure? = nil) {
        self.code = code
        self.cause = cause
        self.description = description
    }

    /// Creates the error of a failed attempt to connect, to listen or to send.
    init(_ error: any Error) {
        if let error = error as? TransportError {
            self = error
        } else {
            let cause = SocketFailure(error)
            self.init(cause.code, cause.description, cause: cause)
        }
    }

    /// Returns the same failure with its context, such as `cannot listen on bin:10.0.0.1:5555`.
    func prefixed(_ context: String) -> Self { Self(code, "\(context): \(description)", cause: cause) }

    static let wrongFraming = Self(.invalidConfiguration, "the 2.1 framing works only over UDP")

    static func wrongTransport(_ endpoint: BINEndpoint) -> Self {
        Self(.invalidConfiguration, "this transport cannot use \(endpoint)")
    }

    static func tlsNotConfigured(_ endpoint: BINEndpoint) -> Self {
        Self(.invalidConfiguration, "\(endpoint) needs certificates and a build with the trait TLS")
    }
}

extension TransportError: LocalizedError {
    public var errorDescription: String? { description }
}

extension SendError: LocalizedError {
    public var errorDescription: String? { description }
}
