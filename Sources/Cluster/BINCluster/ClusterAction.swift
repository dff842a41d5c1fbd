public import BINMessages
public import BINWire

/// An action that the caller of a ``ClusterMember`` must perform, in the order of ``ClusterMember/actions``.
public enum ClusterAction: Hashable, Sendable {
    /// Send a packet to a node at its URL (``ClusterMember/url(of:)``). If this fails, call
    /// ``ClusterMember/sendFailed(to:packets:at:)``.
    case send([UInt8], to: Int32)
    /// Send an answer on the connection that carried the request. If this fails, do nothing.
    case answer([UInt8], connection: UInt64)
    /// Send a packet to another cluster: to the first of these endpoints that can be reached.
    case sendOverBridge([UInt8], to: [BINEndpoint])
    /// Pass a received packet to the handler of its capability.
    case deliver(Delivery)
    /// Apply the chunks of a sync packet, then call ``ClusterMember/syncApplied(_:chunks:at:)``.
    case applySync(SyncPart)
    /// Send all data of a capability to a node: call ``ClusterMember/provide(_:dataVersion:to:at:)`` for each chunk,
    /// then ``ClusterMember/endSync(_:at:)``.
    case provideSync(SyncOffer)
    /// Run a management command that a peer requested and the configuration permits.
    case runCommand(WireName, parameters: [[UInt8]], from: Int32)
    /// Look up the host name in a node's URL, then call ``ClusterMember/resolved(_:to:)``.
    case resolve(Int32, BINEndpoint)
    case event(ClusterEvent)
}

/// A packet of another node, for the handler of its capability.
public struct Delivery: Hashable, Sendable {
    /// The complete packet, including its header and routing trailer.
    public var packet: [UInt8]
    public var header: PacketHeader
    /// The byte range of the message's fields in `packet`: after the message type, before the routing trailer.
    public var body: Range<Int>
    /// The node that created the packet. Other nodes may have relayed it.
    public var source: Int32
    /// The cluster of the source node. It differs from this node's cluster if the packet came over a bridge.
    public var cluster: Int32
    /// Whether the packet came over a bridge from another cluster.
    public var isBridged: Bool
    /// Whether the packet was held back until a sync of its capability ended.
    public var wasHeld = false

    /// The name of the capability, as bytes of `packet`.
    public var capability: RawSpan {
        @_lifetime(borrow self)
        get { unsafe packet.span.bytes.extracting(Int(header.capability.offset)..<header.typeOffset) }
    }
}

/// A received packet with some of the data that this node requested in a sync.
public struct SyncPart: Hashable, Sendable {
    /// The complete packet, including its header and routing trailer.
    public var packet: [UInt8]
    public var header: PacketHeader
    public var capability: WireName
    /// The node that sends the data.
    public var donor: Int32
    /// The version of the chunk format; nil in sync v1, which has no such field (Spec/clusterer.md, SYNC).
    public var dataVersion: Int16?
    /// The byte range of the chunks in `packet`.
    public var chunks: Range<Int>
    /// The number of chunks in the packet; nil in sync v1, where the handler must decode the chunks to count them.
    public var count: Int?
}

/// A sync that another node requested from this node.
public struct SyncOffer: Hashable, Sendable {
    public var capability: WireName
    /// The node that requested the data.
    public var node: Int32
}

/// A change in the cluster, or in what this node does there.
public enum ClusterEvent: Hashable, Sendable {
    /// A node became reachable, either directly or through other nodes.
    case nodeUp(Int32)
    case nodeDown(Int32)
    /// A node was added to the cluster: it introduced itself, a peer described it, or the caller configured it.
    case nodeAdded(Int32)
    case nodeRemoved(Int32)
    case linkChanged(Int32, LinkState)
    /// The link from a node to this node came up. Packets of the node's modules can now arrive.
    case linkedBack(Int32)
    /// A node accepts connections, but sets up no link to this node. It probably has a wrong address for this node.
    case ignored(by: Int32)
    /// A node announced a capability, and whether it has all data of the capability (`isSynced`).
    case capabilityChanged(node: Int32, WireName, isSynced: Bool)
    /// A node answered the PING with this number, so it has read all packets sent before that PING (TR-10).
    case pong(Int32, ping: UInt64, roundTrip: Duration)
    case sync(WireName, SyncStep)
    case tag(WireName, TagFate)
    case message(ScriptMessage)
    /// A peer removed this node from the cluster. This node is now disabled.
    case removed(by: Int32)
    /// A packet was refused. The number of these events per second is limited. ``ClusterSnapshot`` counts all refusals.
    case refused(Refusal)
}

/// A step in the progress of a sync.
public enum SyncStep: Hashable, Sendable {
    /// No other node can provide the data yet.
    case waiting
    case requested(from: Int32)
    /// The first data of the sync arrived.
    case began(from: Int32)
    /// The number of chunks applied so far. Reported for the first packet, then at most once per second.
    case progressed(from: Int32, chunks: Int)
    /// All data were applied. If `from` is nil, no node could provide data, and this node declared itself synced.
    case finished(from: Int32?, chunks: Int)
    /// The sync failed. This node will try again.
    case failed(from: Int32, SyncFailure)
    /// This node sent all data of the capability to another node.
    case served(to: Int32, chunks: Int)
}

/// The reason why a sync failed.
public enum SyncFailure: String, Hashable, Sendable {
    /// No data arrived for ``ClusterTiming/syncTimeout``.
    case timeout
    /// Some chunks were damaged, missing or not applied.
    case incomplete
    /// The donor cannot be reached, or may have restarted without data.
    case donorLost
    /// The packets held back during the sync exceeded `ClusterLimits.heldBytes`.
    case heldTooMuch
    /// The handler of the capability could not apply the data.
    case refused
}

/// What happened when this node or another one activated a sharing tag (Spec/clusterer.md, sharing tags).
public enum TagFate: Hashable, Sendable {
    /// This node activated the tag.
    case taken
    /// Another node activated the tag, which was not active on this node.
    case announced(by: Int32)
    /// Another node activated the tag, so this node deactivated it.
    case moved(to: Int32)
    /// The tag is now active on two nodes, because this node may not deactivate it (``Permissions/yieldsTags``).
    case doubled(with: Int32)
    /// Another node activated the tag at the same time. This node keeps the tag and soon announces it again.
    case kept(against: Int32)
    /// The link to a node went down before that node confirmed the announcement of the tag. When the link is up again,
    /// this node repeats the announcement.
    case unconfirmed(at: Int32)
}

/// A message from the script of one node to that of another (Spec/clusterer.md, GENERIC_MSG).
public struct ScriptMessage: Hashable, Sendable {
    public var source: Int32
    /// Whether the sender expects a reply.
    public var isRequest: Bool
    /// An identifier that a request and its reply share.
    public var tag: [UInt8]
    public var message: [UInt8]
}
