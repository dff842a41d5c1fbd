public import BINMessages
public import BINReplica
import BINWire

/// Translates registrations, calls and rate limits in a cluster whose servers run different releases
/// (Guides/without-an-agent.md).
///
/// Servers of 3.5 and earlier ignore the contacts of 3.6 and later. A relay is one more member of the cluster. It
/// receives the packets of all servers. If a server cannot read a packet, the relay translates it into the layout of that
/// server. It also keeps a replica of all records. After a server starts, the relay compares the contacts of both, and
/// sends the server those that it lacks. While its replica may be stale, it only translates.
///
/// This type makes the decisions. It has no sockets, clocks or random sources. After each call, the caller performs the
/// ``actions`` and removes them.
public struct Relay: Sendable {
    public struct Configuration: Sendable {
        public var cluster: Int32
        /// The ID of this relay in the cluster.
        public var node: Int32
        /// The servers, each with its release.
        public var nodes: [Int32: Release] = [:]
        /// Whether to derive the releases of the servers from their packets. ``nodes`` then has only first guesses.
        package var detectsReleases = false
        /// The branch flags in the order of their bits; nil to learn the order from the contacts.
        public var flags: [String]?
        /// A random number for the hash tables of the replica. Peers must not know it.
        public var seed: UInt64
        /// The maximum number of packets that wait for one node. If there are more, they are dropped, and the contacts
        /// of the node are compared later.
        package var queueLimit = 50_000

        public init(cluster: Int32, node: Int32, seed: UInt64) {
            self.cluster = cluster
            self.node = node
            self.seed = seed
        }
    }

    public typealias Subject = RelayAction.Subject

    public var actions: [RelayAction] = []
    /// All records of the cluster.
    public var replica: Replica { _read { yield follower.replica } }
    /// Whether the relay has read the records of all servers that have them.
    public internal(set) var isComplete = false
    /// Whether this relay translates. Of several complete relays, the one with the lowest ID does.
    package private(set) var isActive = true
    public internal(set) var flags: BranchFlagOrder

    let configuration: Configuration
    var follower: Follower
    var nodes: [Int32: RelayedNode] = [:]
    var doubts = RelayDoubts()
    /// The running request for all records of a node. A member has only one at a time.
    var job: Job?
    /// Whether the dialogs of one server were read.
    var hasDialogs = false
    /// When the cluster member last refused a packet of each unknown node.
    private var strangers: [Int32: Int64] = [:]
    /// The servers that did not send their dialogs when asked.
    var failedDialogDonors: Set<Int32> = []
    var deletions = RecentDeletions()
    var changes: ReplicaChanges { follower.changes }
    var messages: [Release: ReleaseMessages] = [:]
    var consumers: [Release: ReplicationConsumer] = [:]
    /// The names of branch flags whose bits are unknown, and whether there are bits without a name.
    var unknownFlags: Set<String> = []
    var hasUnnamedFlags = false
    /// The nodes that misread the rate limits of others.
    var pipeVictims: Set<Int32> = []
    /// The other relays that have all records.
    private var completeRelays: Set<Int32> = []
    private var understandings: [Understanding.Pair: Understanding] = [:]
    private var detector = ReleaseDetector()

    /// The capability that relays announce to each other. OpenSIPS servers ignore it.
    public static let capability = "ext-relay"
    static let kinds: [ClusterRecord.Kind] = [.contact, .dialog, .pipe]
    static let second: Int64 = 1_000_000_000
    /// How long an unknown node keeps others from being replaced after its last packet.
    private static let strangerMemory = 60 * second

    public init(_ configuration: Configuration) {
        self.configuration = configuration
        follower = Follower(release: nil, seed: configuration.seed)
        // The first comparisons fill the replica.
        follower.follow(Relay.kinds)
        for kind in Relay.kinds { follower.keep(kind) }
        flags = BranchFlagOrder(configuration.flags)
        setNodes(configuration.nodes)
    }

    // MARK: Nodes

    /// Sets the servers of the cluster and their releases, for example after one was replaced.
    public mutating func setNodes(_ releases: [Int32: Release]) {
        nodes = nodes.filter { releases[$0.key] != nil }
        for (id, release) in releases where id != configuration.node {
            if nodes[id] == nil { nodes[id] = RelayedNode(id: id, release: release) }
            if !configuration.detectsReleases { nodes[id]?.release = release }
        }
        compareReleases()
    }

    private mutating func compareReleases() {
        let releases = Set(nodes.values.map(\.release))
        for sender in releases {
            for receiver in releases {
                let pair = Understanding.Pair(sender: sender, receiver: receiver)
                if understandings[pair] == nil { understandings[pair] = Understanding(pair) }
            }
        }
    }

    /// Derives the release of a node from one of its packets, if the configuration requires that.
    mutating func detectRelease(of id: Int32, _ bytes: RawSpan, _ header: PacketHeader) {
        guard configuration.detectsReleases, let release = detector.release(ofSenderOf: bytes, header),
            nodes[id]?.release != release
        else { return }
        nodes[id]?.release = release
        compareReleases()
    }

    func understanding(from sender: Release, to receiver: Release) -> Understanding {
        let pair = Understanding.Pair(sender: sender, receiver: receiver)
        return understandings[pair] ?? Understanding(pair)
    }

    /// Whether this relay translates, and a server may not notice that another one has stopped (CL-88).
    package var overlooksStops: Bool { isActive && nodes.values.contains { $0.release >= Release(4, 0, 0) } }

    /// Call this when a node became reachable or unreachable.
    public mutating func reachabilityChanged(of id: Int32, isReachable: Bool, at now: Instant) {
        if isReachable {
            nodes[id]?.isReachable = true
            // The node may have announced its capabilities before it became reachable.
            for subject in Subject.allCases where nodes[id]?.syncs[subject]?.isSynced == false {
                nodes[id]?.syncs[subject]?.since = now.nanoseconds
            }
        } else {
            if nodes[id]?.isReachable == true {
                packetsMissed(of: id, ClusterGap("node \(id) is not reachable", node: id))
            }
            nodes[id]?.restart()
            // The node may return with another release. Until it sends packets, it gets a layout that all releases since
            // 3.1.3 read.
            if configuration.detectsReleases {
                let oldest = nodes.values.map(\.release).min() ?? .newest
                nodes[id]?.release = min(Release(3, 5, 9), oldest)
                compareReleases()
            }
            completeRelays.remove(id)
            if id == job?.node { abandonJob(at: now) }
        }
        updateActivity(at: now)
    }

    /// Call this when a node announced whether it has all records of a kind.
    public mutating func syncStateChanged(of id: Int32, _ subject: Subject, isSynced: Bool, at now: Instant) {
        guard let node = nodes[id], node.syncs[subject]?.isSynced != isSynced else { return }
        nodes[id]?.syncs[subject] = RelayedNode.SyncState(isSynced: isSynced, since: now.nanoseconds)
        switch subject {
        case .contacts:
            nodes[id]?.check = nil
            // A complete relay waits a moment, because other servers may still be sending to this one.
            nodes[id]?.checkDueAt = isSynced ? now.nanoseconds + (isComplete ? Relay.second : 0) : nil
        case .dialogs: if isSynced { repairDialogs(of: node) }
        }
        if isSynced {
            nodes[id]?.pushes[subject] = nil
        } else {
            if subject == .contacts { doubts.restarted.insert(id) }
            // The node will not answer.
            if id == job?.node, subject == job?.subject { abandonJob(at: now) }
        }
    }

    /// Call this when a packet was refused because its node is unknown.
    package mutating func strangerHeard(_ id: Int32, at now: Instant) {
        strangers = strangers.filter { now.nanoseconds - $0.value < Relay.strangerMemory }
        if strangers.count < 16 || strangers[id] != nil { strangers[id] = now.nanoseconds }
    }

    /// Call this when another relay announced whether it has all records.
    public mutating func relayChanged(_ id: Int32, isComplete: Bool, at now: Instant) {
        if isComplete { completeRelays.insert(id) } else { completeRelays.remove(id) }
        updateActivity(at: now)
    }

    mutating func updateActivity(at now: Instant) {
        let isFirst = completeRelays.allSatisfy { isComplete && configuration.node < $0 }
        guard isActive != isFirst else { return }
        isActive = isFirst
        actions.append(.event(.activity(isActive: isActive)))
        guard isActive else { return }
        // The relay that translated before may have lost its last packets.
        for id in nodes.keys where nodes[id]?.isSynced(.contacts) == true { nodes[id]?.checkDueAt = now.nanoseconds }
    }

    // MARK: Status

    /// Returns the state of the relay, and whether the next node can be replaced.
    public func status(at now: Instant) -> RelayStatus {
        let listed = nodes.values.sorted { $0.id < $1.id }
        var obstacles: [RelayStatus.Obstacle] = isComplete ? [] : [.incomplete]
        if !isActive { obstacles.append(.passive) }
        obstacles += strangers.filter { nodes[$0.key] == nil && now.nanoseconds - $0.value < Relay.strangerMemory }
            .keys.sorted().map { .stranger($0) }
        for node in listed {
            if !node.isReachable {
                obstacles.append(.down(node.id))
            } else if node.syncs.isEmpty || node.syncs.values.contains(where: { !$0.isSynced }) {
                obstacles.append(.notSynced(node.id))
            } else if let check = node.check {
                if check.missing + check.outdated > 0 { obstacles.append(.repairing(node.id, check)) }
            } else if node.isSynced(.contacts) {
                obstacles.append(node.failedReadings > 1 ? .unreadable(node.id) : .notChecked(node.id))
            }
            if node.waiting > 1000 { obstacles.append(.waiting(node.id, packets: node.waiting)) }
        }
        if flags.isContradicted { obstacles.append(.contradictedFlags) }
        if !unknownFlags.isEmpty { obstacles.append(.unknownFlags(unknownFlags.sorted())) }
        if hasUnnamedFlags { obstacles.append(.unnamedFlags) }
        // A node that is down or starting is itself the cause of the gap.
        if gap != nil, obstacles.isEmpty { obstacles.append(.incomplete) }
        return RelayStatus(
            contacts: replica.contacts.count, dialogs: replica.dialogs.count, isActive: isActive,
            nodes: listed.map { node in
                RelayStatus.Node(
                    id: node.id, release: node.release, isReachable: node.isReachable,
                    isSynced: !node.syncs.isEmpty && node.syncs.values.allSatisfy(\.isSynced), check: node.check,
                    waiting: node.waiting, refused: node.refused)
            }, obstacles: obstacles, gap: gap)
    }
}

extension Instant {
    var replicaTime: ReplicaTime { ReplicaTime(seconds: UInt64(clamping: unixSeconds)) }
}
