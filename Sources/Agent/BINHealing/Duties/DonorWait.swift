package import BINMessages

/// Decides when to tell a server of the donors that it has never heard of (HE-31). It does no I/O and reads no clock.
package struct DonorWait: Sendable {
    private let packets: RecordPackets
    /// The time in nanoseconds at which the server is told of its donors; nil while it needs none, or has none.
    private var due: Int64?

    /// Longer than a server needs to find a donor by itself, in nanoseconds.
    private static let patience: Int64 = 10_000_000_000
    private static let pause: Int64 = 60_000_000_000
    private static let capabilityLimit = 64

    package init(_ packets: RecordPackets) { self.packets = packets }

    /// Returns the update that ends the wait, when it is due. Call this every second.
    /// - Parameters:
    ///   - awaited: the capabilities whose sync the server has postponed.
    ///   - synced: for each linked peer, the capabilities that it reports as synced.
    ///   - nodes: all nodes that the server lists.
    package mutating func repairs(
        awaited: Set<String>, synced: [Int32: [String]], among nodes: [Int32], at now: Instant
    ) -> [Repair] {
        let hasDonor = synced.values.contains { !awaited.isDisjoint(with: $0) }
        due = hasDonor ? due ?? now.nanoseconds + Self.patience : nil
        guard due.map({ $0 <= now.nanoseconds }) == true else { return [] }
        due = now.nanoseconds + Self.pause
        // All peers are named, because the server needs their states to share out its pings.
        let peers = synced.mapValues { capabilities in
            let names = capabilities.filter { (1...WireName.maximumLength).contains($0.utf8.count) }
            return Array(names.sorted().prefix(Self.capabilityLimit))
        }
        return [packets.repair(callingSynced: peers.filter { !$1.isEmpty }, among: nodes, at: now)]
    }
}
