import BINMessages
import BINWire

/// The nonce of an encrypted packet (GS-44). No two packets have the same nonce.
struct PacketNonce: Hashable, Sendable {
    /// The length of a nonce in a packet, in bytes.
    static let size = 24

    /// The Unix time at which the packet was sent, by the sender's clock.
    var time: UInt64
    /// The number of the packet, counted by the sender.
    var number: UInt64
    /// The random number of the sender's process run.
    var run: UInt64
}

extension PacketNonce {
    /// Reads a nonce from 24 bytes. Returns nil for any other number of bytes.
    init?(_ bytes: [UInt8]) {
        guard bytes.count == Self.size else { return nil }
        let span = unsafe bytes.span.bytes
        self.init(
            time: span.uint64(uncheckedAt: 0), number: span.uint64(uncheckedAt: 8), run: span.uint64(uncheckedAt: 16))
    }

    var bytes: [UInt8] { [time, number, run].flatMap { [UInt8](littleEndian: $0) } }
}

/// Refuses encrypted packets that were received before or are too old (GS-44). Check only packets that were decrypted
/// successfully, because anyone could otherwise fill the memory.
struct ReplayGuard: Sendable {
    /// The maximum difference between the clocks of two nodes, in seconds.
    static let tolerance: Int64 = 300
    /// The maximum number of process runs whose packet numbers are stored. Packets of further runs are refused.
    static let mostRuns = 20_000

    private var windows: [UInt64: ReplayWindow] = [:]

    mutating func admit(_ nonce: PacketNonce, at unixSeconds: Int64) throws(GossipRefusal) {
        let time = Int64(clamping: nonce.time)
        guard time >= unixSeconds.adding(-Self.tolerance), time <= unixSeconds.adding(Self.tolerance) else {
            throw .wrongClock
        }
        if windows[nonce.run] == nil {
            // Forgets process runs without recent packets. Repetitions of their packets are refused as too old.
            windows = windows.filter { $0.value.latest >= unixSeconds.adding(-Self.tolerance) }
            guard windows.count < Self.mostRuns else { throw .replayed }
        }
        guard windows[nonce.run, default: ReplayWindow()].admit(nonce.number, sentAt: time) else { throw .replayed }
    }
}

/// Remembers which of the last thousand packets of a process run were received, as in RFC 6479.
private struct ReplayWindow: Sendable {
    private static let words: UInt64 = 16

    private var highest: UInt64 = 0
    private var seen = [UInt64](repeating: 0, count: Int(words))
    /// The Unix time at which the latest packet was sent.
    private(set) var latest: Int64 = 0

    /// Returns true for a new packet, and remembers it. Returns false for packets older than the window.
    mutating func admit(_ number: UInt64, sentAt time: Int64) -> Bool {
        let (word, last) = (number >> 6, highest >> 6)
        if word > last {
            for next in 1...Swift.min(word - last, Self.words) { seen[Int((last + next) % Self.words)] = 0 }
        } else if last - word >= Self.words {
            return false
        }
        let (place, bit) = (Int(word % Self.words), UInt64(1) << (number & 63))
        guard seen[place] & bit == 0 else { return false }
        seen[place] |= bit
        highest = Swift.max(highest, number)
        latest = Swift.max(latest, time)
        return true
    }
}
