package import BINMessages
import BINWire

/// The peers that a server takes for unsynced, and so leaves out when it shares out the pings (HE-30).
///
/// A server floods each CAP_UPDATE that it has applied, and sends its whole table to a new link. So its member can keep a copy.
package struct PingSharers: Sendable {
    private let packets: RecordPackets
    /// For each such peer, the time in nanoseconds from which it has also reported itself as synced.
    private var wrongSince: [Int32: Int64] = [:]
    private var hasTable = false

    /// Longer than the report of a peer counts as current, in nanoseconds.
    private static let patience: Int64 = 10_000_000_000
    private static let pause: Int64 = 50_000_000_000

    package init(_ packets: RecordPackets) { self.packets = packets }

    /// Takes a packet that the server has sent to the agent's member.
    package mutating func note(_ packet: [UInt8], at now: Instant) {
        guard let update = packets.update(in: packet, by: nil) else { return }
        if update.origin.source == packets.routing.destination, update.nodes.count > 1 { hasTable = true }
        for node in update.nodes {
            for state in node.capabilities
            where packet[state.capability.range].elementsEqual(CapabilityName.contacts.utf8) {
                guard wrongSince.count < ClustererLimits.nodes || wrongSince[node.node] != nil else { continue }
                wrongSince[node.node] = state.state == 0 ? now.nanoseconds : nil
            }
        }
    }

    /// Returns the updates that the server has missed. Call this every second.
    /// - Parameters:
    ///   - synced: the linked peers whose servers report that they have all contacts.
    ///   - nodes: all nodes that the server lists.
    package mutating func repairs(synced: Set<Int32>, among nodes: [Int32], at now: Instant) -> [Repair] {
        for peer in wrongSince.keys where !synced.contains(peer) { wrongSince[peer] = now.nanoseconds }
        let due = wrongSince.filter { now.nanoseconds - $0.value > Self.patience }.keys.sorted()
        for peer in due { wrongSince[peer] = now.nanoseconds + Self.pause }
        let peers = Dictionary(uniqueKeysWithValues: due.map { ($0, [CapabilityName.contacts]) })
        return due.isEmpty ? [] : [packets.repair(callingSynced: peers, among: nodes, at: now)]
    }

    /// Returns a request for the server's table, once, if the link came up before this value existed.
    package mutating func requestForTable(among nodes: [Int32], at now: Instant) -> ServerWrite? {
        exchange(&hasTable, with: true) ? nil : packets.requestForTable(among: nodes, at: now)
    }
}
