import BINMessages
import BINWire

/// The way of one kind of records from a gap back to a current copy.
struct Recovery: Sendable {
    struct Packet: Sendable {
        let bytes: [UInt8]
        let header: PacketHeader
        let sender: Int32
        let release: Release
        let arrival: Duration
    }

    /// The time without gaps before the state is read. In it, changes that were missed reach the donor, and all nodes
    /// repeat their counters.
    static let calm = Duration.seconds(1)
    private static let heldLimit = 64 << 20

    /// nil while the copy is current, and the read only checks some records.
    private(set) var gap: ClusterGap?
    /// The state that is being read; nil if none is, or if a new gap has made it useless.
    var fresh: Replica?
    /// The start of the running read. It runs to its end, because a late answer could be mistaken for the next one.
    var readingSince: Duration?
    var failures = 0
    /// Whether the running read replaces the records in any case, and leaves the copy stale.
    var isProvisional = false
    /// The first tick after the latest gap.
    private var calmSince: Duration?
    /// The changes since the latest gap, which the donor's answer may lack.
    private(set) var held: [Packet] = []
    private var heldBytes = 0

    init(_ gap: ClusterGap?) { self.gap = gap }

    /// Begins again. Earlier changes are dropped, because the gap may have had those that undo them.
    mutating func restart(after gap: ClusterGap) {
        self.gap = gap
        calmSince = nil
        guard !isProvisional else { return }
        fresh = nil
        held = []
        heldBytes = 0
    }

    /// Returns false if too much is held.
    mutating func hold(_ packet: Packet) -> Bool {
        held.append(packet)
        heldBytes += packet.bytes.count + 128
        return heldBytes <= Self.heldLimit
    }

    mutating func tick(at now: Duration) {
        calmSince = calmSince ?? now
        guard readingSince == nil, let latest = held.last?.arrival else { return }
        dropArrivals(before: latest - Self.calm * 2)
    }

    /// Drops the changes that the donor has by now. Those right after a gap can be old, and would undo later ones.
    mutating func dropSettled(at now: Duration) { dropArrivals(before: now - Self.calm / 2) }

    private mutating func dropArrivals(before time: Duration) {
        let outdated = held.prefix { $0.arrival < time }
        heldBytes -= outdated.reduce(0) { $0 + $1.bytes.count + 128 }
        held.removeFirst(outdated.count)
    }

    func isDue(at now: Duration) -> Bool { readingSince == nil && now - (calmSince ?? now) >= Self.calm }
}
