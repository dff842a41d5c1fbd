import BINMessages

/// A capability of this node, including the progress of its sync.
struct OwnCapability: Sendable {
    let configuration: CapabilityConfiguration
    var isSynced: Bool { didSet { wasSynced = wasSynced || oldValue } }
    private var wasSynced = false
    var isDisabled = false
    var phase = SyncPhase.idle
    /// The only node from which the current sync may be requested; nil for any node that the configuration allows.
    var chosenDonor: Int32?
    /// Whether the chosen donor need not be synced.
    var isInsistent = false
    /// The nodes from which a sync failed since the last successful one. Other nodes are preferred.
    var tried = SortedIDs()
    var held: [Delivery] = []
    var heldBytes = 0

    var name: WireName { configuration.name }
    /// Whether this node announces the capability as synced. Other nodes may then request the data from this node. They
    /// also count this node when they divide work.
    var announcedState: Bool { isSynced && configuration.servesSync && !isDisabled }
    var takesRequests: Bool { announcedState || configuration.takesLateRequests && wasSynced && !isDisabled }
    var holdsBack: Bool {
        if case .receiving = phase { configuration.delaysLivePackets } else { false }
    }

    init(_ configuration: CapabilityConfiguration) {
        self.configuration = configuration
        isSynced = !configuration.syncsAtStart && !configuration.startsUnsynced
    }
}

/// The state of a sync that this node requests (Spec/clusterer.md, requester).
enum SyncPhase: Hashable, Sendable {
    case idle
    /// The sync waits until another node can provide the data, but at least until `notBefore`, in nanoseconds.
    case waiting(since: Int64, notBefore: Int64)
    case requested(Int32, at: Int64)
    case receiving(Reception)

    var donor: Int32? {
        switch self {
        case .idle, .waiting: nil
        case .requested(let donor, _): donor
        case .receiving(let reception): reception.donor
        }
    }
}

/// The progress of a sync that this node receives.
struct Reception: Hashable, Sendable {
    let donor: Int32
    var lastAt: Int64
    /// The number of received packets. The caller has processed `appliedParts` of them
    /// (``ClusterMember/syncApplied(_:chunks:at:)``).
    var parts = 0
    var appliedParts = 0
    /// The number of chunks in all received packets; nil in sync v1, where chunks have no sizes.
    var chunks: Int? = 0
    var appliedChunks = 0
    var toldAt = Int64.min
    /// The total number of chunks that the donor announced. Only sync v3 has it.
    var announced: Int?
    var isEnded = false
    var isDamaged = false

    init(_ donor: Int32, at now: Instant) {
        self.donor = donor
        lastAt = now.nanoseconds
    }

    var isComplete: Bool {
        guard isEnded, !isDamaged, parts == appliedParts else { return false }
        if let announced, announced != appliedChunks { return false }
        if let chunks, chunks != appliedChunks { return false }
        return true
    }
}

/// A sync that this node sends to another one.
struct SyncService: Hashable, Sendable {
    let offer: SyncOffer
    var lastAt: Int64
    var dataVersion: Int16?
    /// The chunks collected for the next packet.
    var buffer: [UInt8] = []
    var total: Int32 = 0
}
