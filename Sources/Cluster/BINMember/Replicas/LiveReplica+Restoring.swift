import BINCluster
package import BINMessages
import BINReplica
import BINWire

/// The result of ``LiveReplica/restore(_:over:)``.
package struct RestoredContacts: Sendable {
    /// The number of contacts that the replica lacked.
    package var count = 0
    /// The number of missing contacts that the replica's release cannot replicate.
    package var refused = 0
    /// The number of nodes that confirmed all packets.
    package var nodes = 0
    /// The nodes that did not confirm all packets, each with the reason.
    package var failures: [Int32: NodeError] = [:]
}

extension LiveReplica {
    /// Restores contacts that a cluster has lost: adds them to the replica, and sends them to all other nodes.
    ///
    /// Waits for nodes that are not reachable yet, for at most ``ClusterNode/Configuration/confirmationTimeout``.
    package func restore(_ contacts: [Contact], over node: ClusterNode) async -> RestoredContacts {
        let cluster = await node.snapshot
        let missing = snapshot().contacts.missing(contacts).map(ClusterRecord.contact)
        guard !missing.isEmpty else { return RestoredContacts() }
        var own = RestoredPackets(
            missing, [release], Routing(cluster: cluster.cluster, source: cluster.node, destination: cluster.node))
        while let packet = own.next() {
            guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: release.framing) else {
                continue
            }
            _ = apply(packet, header, from: cluster.node, chunks: nil)
        }
        var result = await node.restore(missing, on: cluster.nodes.filter(\.isEnabled).map(\.node)) { id in
            cluster.nodes.filter { $0.node == id }.map(\.release)
        }
        result.refused = own.refused
        return result
    }
}
