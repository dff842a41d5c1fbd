import BINMessages
package import BINWire

/// The other nodes as a program sees them that follows or publishes data: which are servers, and whether they are heard.
package struct Roster: Sendable {
    package struct Peer: Sendable {
        package let id: Int32
        /// The SIP address, which the nodes of one site share.
        package var site = ""
        /// Whether this node can send directly.
        package var isNeighbour = false
        /// Whether the direct link works in both directions.
        package var isLinked = false
        /// Whether only its list of capabilities is missing for that.
        package var lacksCapabilities = false
        /// Whether any reachable node has a link to it.
        package var isAlive = false
        package var isServer = false
        /// Whether it has said that it is not a server (Spec/extensions/guest.md).
        package var isGuest = false
        /// Whether it is a guest that serves contacts, also while it reads them again.
        var isStandby = false
        /// The capabilities that it announced last. The value is true if it has all data.
        package var capabilities: [String: Bool] = [:]
        /// Whether it has ended the link itself, after all its data.
        package var hasLeft = false
        /// A node that it reports as linked, and that this node does not know.
        package var stranger: Int32?
        /// The number of updates since its link came up.
        var age = 0
        /// The number of updates in which it was alive, but not linked.
        package var unlinkedAge = 0
        /// The number of further updates for which the node counts as late. A PONG ends the delay before the next update.
        var lateness = 0

        /// Whether its packets arrive late, or did so within the last second.
        package var isLate: Bool { lateness > 0 }
        /// Whether it has been linked long enough to have reported its own links.
        package var isSettled: Bool { age > 5 }
    }

    /// The enabled nodes, ordered by id.
    package private(set) var peers: [Peer] = []

    /// The SIP address of this node, if the servers have it.
    private var ownSite = ""
    /// Whether this node has a SIP address, but the servers may know another one.
    package private(set) var isSiteUnproved = false
    /// The servers that have sent a change of contacts to this node.
    private var sharers = SortedIDs()

    package init() {}

    package mutating func update(from member: ClusterMember) {
        let data = [CapabilityName.contacts, CapabilityName.dialogs, CapabilityName.profiles, CapabilityName.pipes]
        // A server that already knew this node keeps the SIP address from its row or from an earlier run.
        ownSite = member.hasIntroducedItself ? member.configuration.sipAddress : ""
        isSiteUnproved = ownSite != member.configuration.sipAddress
        peers = member.table.nodes.filter(\.isEnabled).map { node in
            var peer = peers.first { $0.id == node.id } ?? Peer(id: node.id)
            (peer.isNeighbour, peer.isAlive) = (node.isNeighbour, node.isReachable)
            peer.site = String(decoding: node.sipAddress, as: UTF8.self)
            peer.isLinked = node.isNeighbour && node.linksBack && node.hasCurrentCapabilities
            peer.lacksCapabilities = node.isNeighbour && node.linksBack && !peer.isLinked
            peer.age = peer.isLinked ? peer.age + 1 : 0
            peer.unlinkedAge = peer.isAlive && !peer.isLinked ? peer.unlinkedAge + 1 : 0
            peer.hasLeft = node.hasLeft
            peer.lateness = node.link.isLate(at: member.now) ? 10 : max(0, peer.lateness - 1)
            peer.stranger = node.strangers.ids.first { member.table.index(of: $0) == nil }
            if !node.capabilities.isEmpty {
                peer.capabilities = Dictionary(
                    GuestMark.resolved(node.capabilities).map { ("\($0.name)", $0.isSynced) }
                ) { $1 }
                peer.isGuest = node.isGuest
                peer.isStandby = node.capabilities.contains { $0.name == GuestMark.standby }
            }
            // Only servers call their data complete. A named node counts as one, so that a copy can follow a copy.
            let hasData = data.contains { peer.capabilities[$0] == true }
            peer.isServer =
                peer.isGuest
                ? node.isConfigured && (hasData || peer.isStandby) : peer.isServer || node.isConfigured || hasData
            return peer
        }
    }

    /// Returns the servers that have a capability, or have never said which they have.
    package func servers(of capability: String) -> [Peer] {
        peers.filter { $0.isServer && ($0.capabilities[capability] != nil || $0.capabilities.isEmpty) }
    }

    /// Like ``servers(of:)``, but without those that were dead all the time while another server is linked.
    package func expectedServers(of capability: String) -> [Peer] {
        let hasServer = peers.contains { $0.isServer && $0.isLinked }
        return servers(of: capability).filter { !hasServer || $0.isAlive || !$0.capabilities.isEmpty }
    }

    /// Returns the servers that can give all data of a capability. The one with the oldest link comes first, because a
    /// server can come back empty and call itself synced.
    package func donors(of capability: String) -> [Int32] {
        holders(of: capability).filter { $0.isLinked && $0.capabilities[capability] == true }
            .sorted { ($0.isGuest ? 0 : $0.age, $1.id) > ($1.isGuest ? 0 : $1.age, $0.id) }.map(\.id)
    }

    // MARK: Sites

    // In a federation, servers send contacts only to the nodes with their own SIP address (UL-23). No packet tells the mode.

    /// Notes that a server has sent a change of contacts, which proves that those of its site arrive.
    package mutating func noteContacts(from id: Int32) { sharers.insert(id) }

    /// The sites whose changes of contacts are known to arrive. If no server has told its site, the user's word counts.
    private var followedSites: Set<String> {
        let servers = servers(of: CapabilityName.contacts).filter { !$0.isGuest }
        let own = ownSite.isEmpty ? [] : servers.contains { $0.site == ownSite } ? [ownSite] : [""]
        return Set(servers.filter { sharers.contains($0.id) || own.contains($0.site) }.map(\.site))
    }

    /// Returns the servers whose records this node follows. In a federation, these are the servers of one site.
    /// If contacts arrive from two sites, the cluster shares them fully, and all servers count.
    package func holders(of capability: String) -> [Peer] {
        let sites = capability == CapabilityName.contacts ? followedSites : []
        return expectedServers(of: capability).filter { sites.count != 1 || $0.isGuest || sites.contains($0.site) }
    }

    /// Returns whether a server is outside of the one site that this node follows. That can turn out after a sync from it.
    package func isOfAnotherSite(_ id: Int32) -> Bool {
        expectedServers(of: CapabilityName.contacts).contains { $0.id == id }
            && !holders(of: CapabilityName.contacts).contains { $0.id == id }
    }

    /// A server with a SIP address, while nothing shows that any server sends its contacts to this node.
    package var possiblyFederated: Peer? {
        followedSites.isEmpty ? servers(of: CapabilityName.contacts).first { !$0.isGuest && !$0.site.isEmpty } : nil
    }
}

extension ClusterMember {
    /// Returns whether a node may connect from an address.
    package func isAddress(_ address: IPAddress, of id: Int32) -> Bool {
        guard let index = table.index(of: id) else { return false }
        return table[index].addresses.contains(address)
    }
}
