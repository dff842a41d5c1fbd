import BINFormats
package import BINHealing
import ManagementProtocol

/// A request for a part of a snapshot of another agent's server (HE-42).
package struct SnapshotRequest: Hashable, Sendable {
    /// A random number. A request for the first part with a new number begins another snapshot.
    package var ticket: Int32
    package var kinds: [RecordVersion.Kind]
    /// The index of a packet of the sync, and the offset in it.
    package var packet = 0
    package var offset = 0

    /// The largest number of bytes in an answer. A shorter answer ends its packet, and an empty packet ends the snapshot.
    package static let partSize = 44_000

    package init(ticket: Int32, kinds: [RecordVersion.Kind]) {
        self.ticket = ticket
        self.kinds = kinds
    }

    package func part(of packets: SyncPackets) -> [UInt8] {
        packets.dropFirst(packet).first.map { Array($0.dropFirst(offset).prefix(Self.partSize)) } ?? []
    }

    /// Adds the answer to the packets so far, and moves on to the next part. Returns false at the end.
    package mutating func take(_ part: [UInt8], into packets: inout SyncPackets) -> Bool {
        guard offset > 0 || !part.isEmpty else { return false }
        let whole = (offset > 0 ? packets.popLast() ?? [] : []) + part
        packets.append(whole.span.bytes)
        offset = part.count < Self.partSize ? 0 : offset + part.count
        if offset == 0 { packet += 1 }
        return true
    }

    var members: [(name: String, value: JSONValue)] {
        [
            ("ticket", .of(ticket)), ("kinds", .array(kinds.map { .string("\($0)") })), ("packet", .of(packet)),
            ("offset", .of(offset)),
        ]
    }

    init(_ object: JSONValue) throws(AgentFault) {
        guard let ticket = object["ticket"]?.int32, let names = object["kinds"]?.array?.compactMap(\.string),
            let packet = object["packet"]?.int32, let offset = object["offset"]?.int32, min(packet, offset) >= 0
        else { throw .malformed }
        self.init(ticket: ticket, kinds: RecordVersion.Kind.repairable.filter { names.contains("\($0)") })
        self.packet = Int(packet)
        self.offset = Int(offset)
    }
}
