/// A limit on the number of packets that a peer has not confirmed yet. Packets are numbered from 1.
///
/// OpenSIPS 4.0 closes connections on which packets arrive too fast. Bulk senders therefore leave at most 200 packets
/// unconfirmed (TR-9, TR-10 in Spec/framing.md). A PONG confirms all packets that were sent before its PING.
package struct PacingWindow: Hashable, Sendable {
    /// The maximum number of unconfirmed packets, at least 1.
    package let limit: Int
    /// The highest number of a packet that was sent.
    package private(set) var admitted: UInt64 = 0
    /// The number of the last confirmed packet.
    package private(set) var confirmed: UInt64 = 0
    private var askedAt: UInt64 = 0

    package init(limit: Int) {
        self.limit = Swift.max(1, limit)
    }

    package var unconfirmed: Int { Int(admitted - confirmed) }

    /// Whether another packet may be sent.
    package var isOpen: Bool { unconfirmed < limit }

    /// Call this with the number of each packet to send, even if the window is closed.
    /// - Returns: whether to ask the peer for a confirmation now, because the window is half full or full.
    package mutating func admit(_ number: UInt64) -> Bool {
        guard noteSent(number) else { return false }
        noteAsked()
        return true
    }

    /// The same for a sender whose asking can fail. It returns true until that sender calls `noteAsked()`.
    package mutating func noteSent(_ number: UInt64) -> Bool {
        admitted = Swift.max(admitted, number)
        return admitted - Swift.max(askedAt, confirmed) >= UInt64(Swift.max(1, limit / 2)) || unconfirmed == limit
    }

    /// Whether packets are unconfirmed for which a confirmation was asked.
    package var awaitsConfirmation: Bool { askedAt > confirmed }

    /// Records that the peer was asked to confirm all packets so far.
    package mutating func noteAsked() { askedAt = admitted }

    /// Confirms all packets up to `number`. Repeated and too high numbers are harmless.
    package mutating func confirm(through number: UInt64) {
        confirmed = Swift.max(confirmed, Swift.min(number, admitted))
    }
}
