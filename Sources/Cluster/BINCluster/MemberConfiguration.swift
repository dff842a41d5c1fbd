public import BINMessages
public import BINWire

/// The configuration of this node: its place in the cluster, its data, and what peers may do.
///
/// By default, the node is a guest that takes no work from the servers. ``becomeFullMember()`` changes that.
public struct MemberConfiguration: Hashable, Sendable {
    /// The ID of the cluster; 1 or higher.
    public var cluster: Int32
    /// The ID of this node; 1 or higher. It must be unique, even among bridged clusters (CL-42).
    public var node: Int32
    /// The URL of this node. Peers connect to this URL, and accept packets of this node only from its address.
    public var url: BINEndpoint
    /// The OpenSIPS release of the cluster (RE-1). Individual nodes may run another, compatible release.
    public var release: Release
    /// The SIP address of this node. Nodes with the same SIP address form a site.
    public var sipAddress = ""
    /// The preference for this node as a next hop. The lowest value is preferred.
    public var priority: Int32 = 50
    /// How many more PINGs other nodes send after an unanswered one, before they consider this node down.
    public var pingRetries: Int32 = 3
    /// The nodes that this node knows when it starts.
    public var nodes: [NodeConfiguration] = []
    /// Whether unknown nodes may join by introducing themselves, as with servers that have no database (CL-16).
    public var discoversNodes = false
    /// Whether ``discoversNodes`` also admits nodes that no known node has described.
    package var admitsStrangers = true
    /// Whether this node relays packets for other nodes (CL-36). If not, it also reports no links.
    public var relays = true
    /// Whether this node reports its links, so that other nodes route packets through it (CL-83).
    package var attractsRoutes = false
    /// Whether servers may count this node when they divide the NAT pings (UL-41). Set it only if the program pings
    /// phones. Otherwise the node offers its contacts to servers only while none of them has any (GU-2).
    package var takesPings = false
    /// Whether servers see this node come up, which makes them sync their dialogs (DL-35). If not, they send it no data,
    /// but accept its packets (GU-4).
    package var comesUp = true
    /// If set, this node comes up only for nodes that reach no server with shared dialogs (GU-17).
    package var joinCondition: JoinCondition?
    /// Whether each server has a member with this id, and knows it at a loopback address (GU-8).
    package var sharesID = false
    /// Whether this node keeps a copy of the records. It then takes no server's word that a node runs, and asks for the
    /// SIP addresses of the nodes.
    package var followsRecords = false
    /// Whether this node announces `ext-deflate` (DX-1). The transport must then unpack envelopes.
    package var acceptsEnvelopes = false
    public var capabilities: [CapabilityConfiguration] = []
    /// Whether this node declares itself synced if it finds no donor within ``ClusterTiming/seedFallback`` (CL-51).
    public var isSeed = false
    /// Whether the cluster may have releases that misread each other's messages about the cluster, such as 3.1 and 3.4.
    /// Only a relay should allow that.
    public var allowsMisreading = false
    /// The actions that peers may trigger on this node (RX-9).
    public var permissions = Permissions()
    public var tags: [TagConfiguration] = []
    /// The other clusters from which this node accepts packets.
    public var bridgesIn: [InwardBridge] = []
    /// The other clusters to which this node may send packets.
    public var bridgesOut: [OutwardBridge] = []
    public var timing = ClusterTiming()
    public var limits = ClusterLimits()

    public init(cluster: Int32, node: Int32, url: BINEndpoint, release: Release) {
        self.cluster = cluster
        self.node = node
        self.url = url
        self.release = release
    }
}

/// Another node of the cluster, as this node knows it when it starts.
public struct NodeConfiguration: Hashable, Sendable {
    public var node: Int32
    public var url: BINEndpoint
    /// The SIP address of the node. Nodes with the same SIP address form a site.
    public var sipAddress = ""
    /// The preference for this node as a next hop. The lowest value is preferred.
    public var priority: Int32 = 50
    /// How many more PINGs to send after an unanswered one, before the node counts as down; 0 or higher.
    public var pingRetries: Int32 = 3
    /// The OpenSIPS release of the node; nil if the node runs the release of the cluster.
    public var release: Release?
    /// Further addresses from which the node may connect.
    public var addresses: [IPAddress] = []
    /// Whether packets are exchanged with the node.
    public var isEnabled = true

    public init(node: Int32, url: BINEndpoint) {
        self.node = node
        self.url = url
    }
}

/// A kind of data that this node exchanges, such as `usrloc-contact-repl` for registrations.
public struct CapabilityConfiguration: Hashable, Sendable {
    public var name: WireName
    /// Whether this node announces the capability. It receives packets of the capability in any case (CL-79).
    public var isAnnounced = false
    /// Whether this node sends its data to nodes that request a sync. If so, other nodes also count this node when they
    /// divide work among the nodes (CL-77).
    public var servesSync = false
    /// Whether this node requests the data from another node when it starts.
    public var syncsAtStart = false
    /// The only nodes from which data may be requested; nil for any node.
    public var donors: Set<Int32>?
    /// Whether data may be requested only from nodes with the same SIP address.
    public var syncsFromOwnSiteOnly = false
    /// Whether live packets wait until a running sync has ended (RX-14). Otherwise, the handler must merge both.
    public var delaysLivePackets = true
    /// Whether the member repeats a failed sync. Otherwise its caller decides.
    package var repeatsSyncs = true
    /// Whether the member lacks the data at its start, although it does not request them by itself.
    package var startsUnsynced = false
    /// Whether the member still takes requests for a sync after it has withdrawn its data. A request can cross that
    /// announcement, and servers do not ask again (CL-50). The caller must wait until it has the data again.
    package var takesLateRequests = false
    /// The silence after which a node's packets are ignored for a while (only in release 2.2, CL-4); nil for no limit.
    public var silenceLimit: Duration?

    /// Creates a capability that is neither announced nor synced: this node only receives its packets.
    public init(_ name: WireName) {
        self.name = name
    }
}

/// A sharing tag. It marks work that only one node of the cluster may do.
public struct TagConfiguration: Hashable, Sendable {
    public var name: WireName
    /// Whether the tag is active on this node when it starts.
    public var isActive: Bool

    public init(_ name: WireName, isActive: Bool = false) {
        self.name = name
        self.isActive = isActive
    }
}

/// The actions that peers may trigger on this node. By default, they may trigger none (RX-9).
public struct Permissions: Hashable, Sendable {
    /// The management commands that peers may run on this node.
    public var commands: Set<WireName> = []
    /// Whether peers may remove nodes from the cluster with REMOVE_NODE.
    public var removesNodes = false
    /// Whether this node deactivates a sharing tag when another node activates it.
    public var yieldsTags = false
    /// Whether this node accepts messages that scripts of other nodes send.
    public var genericMessages = false

    public init() {}
}

/// Another cluster from which this node accepts packets (Spec/clusterer.md, CL-70).
public struct InwardBridge: Hashable, Sendable {
    public var sourceCluster: Int32
    /// The addresses from which packets of the source cluster may come.
    public var addresses: Set<IPAddress>
    /// The capabilities whose packets are accepted.
    public var capabilities: Set<WireName>

    public init(from sourceCluster: Int32, addresses: Set<IPAddress>, capabilities: Set<WireName>) {
        self.sourceCluster = sourceCluster
        self.addresses = addresses
        self.capabilities = capabilities
    }
}

/// Another cluster to which this node sends packets (Spec/clusterer.md, CL-68).
public struct OutwardBridge: Hashable, Sendable {
    public var destinationCluster: Int32
    /// The sharing tag that must be active on this node before it sends packets over the bridge.
    public var tag: WireName
    /// The URLs of nodes in the other cluster. Each packet goes to the first one that can be reached.
    public var urls: [BINEndpoint]

    public init(to destinationCluster: Int32, while tag: WireName, urls: [BINEndpoint]) {
        self.destinationCluster = destinationCluster
        self.tag = tag
        self.urls = urls
    }
}

/// Intervals and timeouts of the protocol. The defaults are those of OpenSIPS (Spec/clusterer.md, links).
public struct ClusterTiming: Hashable, Sendable {
    /// The interval between PINGs on a link that is up.
    public var pingInterval: Duration = .seconds(4)
    /// The timeout for the answer to a PING.
    public var pingTimeout: Duration = .seconds(1)
    /// The first interval between attempts to reach a node that is down. It doubles each time, up to ``nodeTimeout``.
    public var firstRetry: Duration = .seconds(1)
    /// The maximum interval between attempts to reach a node that is down.
    public var nodeTimeout: Duration = .seconds(60)
    /// The minimum time between the last PING before a reset of the link and the first PING after the reset.
    public var restartDelay: Duration = .milliseconds(250)
    /// How long this node waits for data of a sync before it asks another node.
    public var syncTimeout: Duration = .seconds(15)
    /// How long a node with ``MemberConfiguration/isSeed`` waits for a donor before it declares itself synced.
    public var seedFallback: Duration = .seconds(5)
    /// The minimum time between two resets of a healthy link that are caused by reports from peers (RX-12).
    package var flapInterval: Duration = .seconds(10)
    /// If two nodes announce the same tag within this time, the announcements count as simultaneous (CL-67).
    package var glareWindow: Duration = .seconds(1)

    public init() {}
}

/// Limits on the memory and work that peers can cause (Spec/receiver.md, limits).
public struct ClusterLimits: Hashable, Sendable {
    /// The maximum number of nodes, including this one. Values above 128 have no effect.
    public var nodes = 128
    /// The maximum number of sharing tags, including those of peers.
    public var tags = 128
    /// The maximum number of bytes held back during the sync of one capability.
    package var heldBytes = 16 << 20
    /// The maximum number of times that an identical packet is relayed within ``relayMemory``. More repetitions
    /// indicate a loop (RX-10).
    package var identicalRelays = 3
    /// How long relayed packets are remembered, to detect loops.
    package var relayMemory: Duration = .seconds(5)
    /// The maximum number of nodes that may sync the same capability from this node at the same time.
    package var servedSyncs = 8
    /// The maximum number of refused packets per second for which this node reports an event. The counters include all
    /// refused packets.
    package var reportedRefusals = 10
    /// The length at which a sync packet is sent, in bytes. OpenSIPS calls it `sync_packet_size`.
    package var syncPacketSize = 32768

    public init() {}
}
