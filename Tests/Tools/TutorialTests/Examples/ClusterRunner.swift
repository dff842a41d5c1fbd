import BINCluster
import BINMessages
import BINWire

/// Runs a cluster member over connections that your program opens and reads.
struct ClusterRunner {
    var member: ClusterMember
    /// Sends a packet to a node. Returns false if that fails.
    var send: (_ packet: [UInt8], _ url: BINEndpoint) -> Bool
    /// Sends a packet on the connection with this number.
    var answer: (_ packet: [UInt8], _ connection: UInt64) -> Void
    var deliver: (Delivery) -> Void
    var report: (ClusterEvent) -> Void

    /// Calls a method of the member, then does what the member asks for.
    mutating func update(at now: Instant, _ call: (inout ClusterMember) -> Void) {
        call(&member)
        while !member.actions.isEmpty {
            switch member.actions.removeFirst() {
            case .send(let packet, let node):
                guard let url = member.url(of: node), !send(packet, url) else { continue }
                member.sendFailed(to: node, packets: [packet], at: now)
            case .answer(let packet, let connection): answer(packet, connection)
            case .deliver(let delivery): deliver(delivery)
            case .event(let event): report(event)
            // These occur only with host names, bridges, permitted commands and syncs.
            case .resolve, .sendOverBridge, .runCommand, .applySync, .provideSync: break
            }
        }
    }
}
