package import BINCluster
package import BINReplica
import BINWire

// The copy of a member is current only while each node that can change it has a working link, or is shown to be dead.

extension Roster {
    /// The number of roster updates for which a producer may be unlinked. It may be about to leave.
    private static let graceOfSenders = 5
    /// The same for a node of unknown role, which may be about to announce that it is a guest.
    private static let graceOfUnknown = 10

    /// Returns why changes of a kind cannot be complete at present.
    /// - Parameter sends: tells whether a node has sent such changes as a producer; nil to check only servers.
    package func obstacle(to kind: ClusterRecord.Kind, sends: ((Int32) -> Bool)? = nil) -> ClusterGap? {
        let servers = expectedServers(of: kind.capability)
        let others = peers.filter { peer in
            guard let sends, !peer.isServer, !peer.hasLeft else { return false }
            if sends(peer.id) { return peer.unlinkedAge > Self.graceOfSenders }
            let mayHaveRecords = peer.capabilities.isEmpty || peer.capabilities[kind.capability] != nil
            return !peer.isGuest && mayHaveRecords && peer.unlinkedAge > Self.graceOfUnknown
        }
        if let peer = (servers + others).first(where: { $0.isAlive && !$0.isLinked }) {
            let cause =
                peer.lacksCapabilities && peer.capabilities.isEmpty
                ? "has not said that it shares any data; check its mode, and the id of the cluster"
                : "has no working link with this node; each must know the other, and reach its BIN port"
            return ClusterGap("node \(peer.id) \(cause)", node: peer.id)
        }
        guard (servers.isEmpty ? peers.filter(\.isServer) : servers).contains(where: \.isLinked) else {
            return ClusterGap("no server is reachable")
        }
        guard case let holders = holders(of: kind.capability), let first = holders.first,
            !holders.contains(where: \.isLinked)
        else { return nil }
        return ClusterGap("no server of the site of node \(first.id) is reachable", node: first.id)
    }

    /// Returns the gap of a member that admits no further nodes, while a server has a link to one.
    package var closedListObstacle: ClusterGap? {
        for peer in peers where peer.isServer && peer.isLinked {
            guard let id = peer.stranger else { continue }
            return ClusterGap(
                "node \(peer.id) has a link to node \(id), which the closed list of nodes lacks; add it", node: id)
        }
        return nil
    }

    /// Returns why changes of contacts may not arrive, although all links work.
    package var federationDoubt: ClusterGap? {
        possiblyFederated.map { peer in
            let remedy =
                isSiteUnproved
                ? "if this lasts, check the SIP address that they have for this node"
                : "give this node the SIP address of one, such as \(peer.site.printable)"
            return ClusterGap(
                "no change of contacts has arrived yet, and node \(peer.id) has a SIP address: in a federation, servers send "
                    + "them only within their site; \(remedy)",
                node: peer.id)
        }
    }
}
