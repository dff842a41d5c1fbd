/// What a ``TCPClient`` does with its packets when a connection breaks.
package enum DeliveryMode: Hashable, Sendable {
    /// The queue waits for the next connection. The events report what may be lost.
    case reportingLosses
    /// The queue waits for the next connection. After a loss, the next call of `send` throws, and a shutdown ends at once.
    case failingAtLoss
    /// The queue ends with its connection, because the caller makes new packets for the next one. A peer that reads slowly
    /// does not delay a shutdown.
    case perConnection
    /// Each packet is kept until the peer acknowledges it, and is repeated on the next connection.
    case acknowledged
}
