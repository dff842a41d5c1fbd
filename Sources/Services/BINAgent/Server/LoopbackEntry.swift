import BINMessages
import ManagementProtocol

/// Decides from the listings of a server when its loopback node may come up (GU-9, GU-14).
struct LoopbackEntry {
    /// The time since which the server may be waiting for the first packet of a sync of calls.
    private var unsyncedSince: Duration?
    /// Whether the latest listing has kept the node down for that reason.
    private(set) var awaitsSync = false

    /// The default time after which a server gives up a sync. A server that is still unsynced needs the help of the node.
    private static let syncTimeout = Duration.seconds(15)

    mutating func isOpen(_ listing: ClusterListing, to row: LoopbackNode, at now: Duration) -> Bool {
        let hasLink = listing.hasLink(besides: row)
        // A node that is reachable through a peer is not new to the server.
        let isNew = listing.reactsToNewNodes && listing.peers[row.node]?.isReachable != true
        let disturbs = hasLink && isNew && listing.capabilities[CapabilityName.dialogs] == false
        unsyncedSince = disturbs ? unsyncedSince ?? now : nil
        awaitsSync = unsyncedSince.map { now - $0 < Self.syncTimeout } ?? false
        return hasLink && !awaitsSync
    }
}

extension ClusterListing {
    func hasLink(besides row: LoopbackNode) -> Bool { peers.contains { $0 != row.node && $1.link == .up } }

    /// Whether a node that comes up changes the server's sync of calls (DL-35, DL-46).
    var reactsToNewNodes: Bool { !tags.isEmpty && capabilities[CapabilityName.dialogs] != nil }
}
