/// An event of a TCP connection that carries no new bytes. Such events show why packets are missing in a capture.
@frozen
public enum ConnectionEvent: Hashable, Sendable {
    /// The source asks the destination for a connection.
    case requested
    /// The source accepts a connection.
    case accepted
    /// The source refuses a connection: no program listens on the port.
    case refused
    /// The source sends bytes again, because the destination has not acknowledged them.
    case repeated
}
