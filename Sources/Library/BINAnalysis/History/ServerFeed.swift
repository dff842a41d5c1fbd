import BINMessages
import BINReplica
package import BINWire

/// Turns the traffic of a server into what a member would receive: each change once, and no sync of others.
package struct ServerFeed: Sendable {
    package struct Packet: Sendable {
        package let bytes: [UInt8]
        package let header: PacketHeader
        package let source: IPAddress
    }

    private var copies = BroadcastCopies()
    /// The changes that wait while a server lists its records; nil if none does.
    private var held: [Packet]?
    private var heldBytes = 0

    private static let heldLimit = 64 << 20

    package init() {}

    /// Returns whether a packet is to be applied now.
    package mutating func admits(_ bytes: RawSpan, _ header: PacketHeader, from source: IPAddress) -> Bool {
        guard let packet = try? OpenedPacket(bytes, header), !packet.belongsToCluster, let routing = packet.routing
        else {
            return false
        }
        // Counters repeat themselves, and must go on when the first destination is gone.
        guard let name = header.capability.string(in: bytes),
            [CapabilityName.contacts, CapabilityName.dialogs].contains(name)
        else { return true }
        guard copies.isFirst(bytes.extracting(droppingLast: 4), to: Int(routing.destination)) else { return false }
        guard held != nil else { return true }
        heldBytes += bytes.byteCount
        if heldBytes <= Self.heldLimit { held?.append(Packet(bytes: bytes.array, header: header, source: source)) }
        return false
    }

    /// Holds changes back, because the list that a server is making may be older than they are.
    package mutating func hold() { (held, heldBytes) = ([], 0) }

    /// Ends ``hold()``, and returns the changes to apply after the list, and whether these are all.
    package mutating func release() -> (packets: [Packet], isComplete: Bool) {
        defer { held = nil }
        return (held ?? [], heldBytes <= Self.heldLimit)
    }
}
