public import BINWire

/// The reason why a packet was not queued or sent.
public enum SendError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The packet is longer than the transport or the receiver allows.
    case tooLong(length: Int, maximum: Int)
    /// The bytes are not whole packets in the framing of this connection, or more than one where only one is allowed.
    case refused(WireError)
    /// The queue is full, and the caller does not wait.
    case queueFull
    case closed
    /// The caller's task was cancelled before the packet was queued.
    case cancelled
    /// The operating system refused the packet, or queued packets could not be sent.
    case failed(TransportError)

    /// The kind of the failure, such as ``TransportError/Code/connectionRefused`` or ``TransportError/Code/packetsLost``.
    public var code: TransportError.Code {
        switch self {
        case .tooLong, .refused: .invalidPacket
        case .queueFull: .queueFull
        case .closed: .closed
        case .cancelled: .cancelled
        case .failed(let error): error.code
        }
    }

    public var description: String {
        switch self {
        case .tooLong(let length, let maximum): "the packet has \(length) bytes, the maximum is \(maximum)"
        case .refused(let error): "not a whole packet: \(error)"
        case .queueFull: "the queue is full"
        case .closed: "the connection is closed"
        case .cancelled: "cancelled while waiting for space in the queue"
        case .failed(let reason): "sending failed: \(reason)"
        }
    }
}
