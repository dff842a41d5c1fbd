import BINGossip
import BINMember
package import BINTransport
package import BINWire

// Messages of other protocols, which use the connections and the keys of the gossip (AG-3). A node without keys sends none.

extension GossipNode {
    /// Sends a request, and returns a function that tells whether it or its answer is lost.
    package func send(payload: [UInt8], to node: Int32, at url: BINEndpoint) -> @Sendable () -> Bool {
        guard let packet = sealed(payload, for: node) else { return { true } }
        return connections.offer(request: packet, to: url, run: start)
    }

    package func send(payload: [UInt8], answering connection: PacketConnection) async {
        if let packet = sealed(payload, for: configuration.member.node) { try? await connection.send(packet) }
    }

    /// Gives up the connection to a node that does not answer. After a cut, TCP would wait long before it tries again.
    package nonisolated func disconnect(from url: BINEndpoint) { connections.close(url) }

    private func sealed(_ payload: [UInt8], for node: Int32) -> [UInt8]? {
        #if Sodium
            let own = configuration.member
            return try? seal?.seal(
                payload, Routing(cluster: own.cluster, source: own.node, destination: node), at: clock.now)
        #else
            return nil
        #endif
    }
}
