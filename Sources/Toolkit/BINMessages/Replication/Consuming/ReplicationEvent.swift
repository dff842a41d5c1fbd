public import BINWire

/// A change that a peer reported, and the node that reported it.
public struct ReplicationEvent: Hashable, Sendable {
    public var change: ReplicationChange
    public var origin: ReplicationOrigin

    public init(_ change: ReplicationChange, from origin: ReplicationOrigin) {
        self.change = change
        self.origin = origin
    }
}

/// The sender of a packet, as far as the packet names it.
public enum ReplicationOrigin: Hashable, Sendable {
    /// The packet is from 2.1, which names no sender, or is about the links and the topology of a cluster.
    case unnamed
    /// The first field of the packet names the node (2.2).
    case server(Int32)
    /// The trailer of the packet names the node and its cluster (2.3 and later).
    case routed(Routing)

    init(_ packet: borrowing OpenedPacket) {
        if let routing = packet.routing {
            self = .routed(routing)
        } else if let node = packet.node, packet.cluster == nil {
            self = .server(node)
        } else {
            self = .unnamed
        }
    }

    /// The node that created the packet; nil if the packet names none.
    public var node: Int32? {
        switch self {
        case .unnamed: nil
        case .server(let node): node
        case .routed(let routing): routing.source
        }
    }

    /// The cluster of the node; nil before 2.3.
    public var cluster: Int32? { if case .routed(let routing) = self { routing.cluster } else { nil } }
}

public enum ReplicationChange: Hashable, Sendable {
    case aorInserted(AoRRecord)
    /// An AoR was deleted with all its contacts.
    case aorDeleted(AddressOfRecord)
    /// A contact was registered. Create its AoR if that is unknown. Update the contact if it is already known (UL-33).
    case contactInserted(Contact)
    /// A contact was refreshed or changed. If it is unknown, insert it (UL-34).
    case contactUpdated(Contact)
    case contactDeleted(ContactKey)
    case contactSyncBegan
    /// The sync contains this AoR. Its contacts follow.
    case aorSynced(AoRRecord)
    case contactSynced(Contact)
    case contactSyncEnded(ContactSyncSummary)
    /// Profile counts of the sender. Each replaces the sender's previous count for the same profile and value. In 2.2,
    /// an empty list is a keepalive.
    case profileCounts(ReceivedCounts<ProfileCount>)
    /// Pipe counts of the sender. Each replaces the sender's previous count for the same pipe. In 2.2, an empty list is
    /// a keepalive.
    case pipeCounts(ReceivedCounts<PipeCount>)
    /// Pipe counts of another cluster, each summed over all nodes of that cluster.
    case bridgeAggregate(BridgeAggregate)
    /// Any other packet, such as one about dialogs. Its body was not read.
    case other(capability: String, type: Int32)
}

/// The number of chunks that a sync of contacts delivered, and whether it is complete.
public struct ContactSyncSummary: Hashable, Sendable {
    /// The number of received chunks, including empty ones (CL-57).
    public var chunks: Int
    /// The number of chunks that the donor announced at the end; nil for donors before 3.3, which do not announce it.
    public var announcedChunks: Int?
    /// The number of SYNC packets that were refused.
    public var refusedPackets: Int

    /// Whether no packet was refused and all announced chunks arrived (CL-56).
    public var isComplete: Bool { refusedPackets == 0 && (announcedChunks ?? chunks) == chunks }

    public init(chunks: Int = 0, announcedChunks: Int? = nil, refusedPackets: Int = 0) {
        self.chunks = chunks
        self.announcedChunks = announcedChunks
        self.refusedPackets = refusedPackets
    }
}
