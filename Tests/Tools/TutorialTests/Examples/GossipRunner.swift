import BINGossip
import BINMessages
import BINWire

/// Runs a gossip member over the sockets and files of your program.
struct GossipRunner {
    var member: GossipMember
    /// Sends the bytes of a packet. Its `target` and `isStream` say where to, and whether over UDP or TCP.
    var send: (_ bytes: [UInt8], _ packet: GossipPacket) -> Void
    /// Writes the memory of the member to disk, for the next start.
    var save: ([UInt8]) -> Void
    var report: (GossipEvent) -> Void

    /// Calls a method of the member, then does what the member asks for.
    mutating func update(_ call: (inout GossipMember) -> Void) {
        call(&member)
        var writer = PacketWriter()
        for action in member.actions {
            switch action {
            case .send(let packet):
                guard (try? packet.encode(into: &writer)) != nil else { continue }
                send(writer.copyBytes(), packet)
            case .store(let bytes): save(bytes)
            case .event(let event): report(event)
            }
        }
        member.actions = []
    }
}
