import NIOCore

/// Decides when a connection lets packets gather in the system's buffer. Waking up for each packet of a steady stream costs more
/// than processing it, and makes the sender pay for the wake-up.
struct ReadGathering {
    /// The start of the present period, and the number of packets in it and in the one before.
    private var start = NIODeadline.uptimeNanoseconds(0)
    private var packets = (present: 0, former: 0)
    /// The number of bytes since the latest decision.
    private var bytes = 0

    static let pause = TimeAmount.milliseconds(25)
    private static let period = TimeAmount.milliseconds(500)
    /// The number of packets in a period from which a stream counts as steady.
    private static let steady = 100
    /// The number of bytes that are worth a read. A pause would slow down the sender of more.
    private static let plenty = 16384

    mutating func note(packets count: Int, bytes length: Int) {
        packets.present = packets.present + count
        bytes = bytes + length
    }

    /// Returns whether to wait before the next read. Call this after each one.
    mutating func waits(at now: NIODeadline) -> Bool {
        if now - start >= Self.period {
            packets = (0, now - start < Self.period * 2 ? packets.present : 0)
            start = now
        }
        return exchange(&bytes, with: 0) < Self.plenty && packets.former >= Self.steady
    }
}
