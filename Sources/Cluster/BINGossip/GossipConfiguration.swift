public import BINMessages
public import BINWire

/// The configuration of this node: its address, its neighbours, and the tasks that it can take.
public struct GossipConfiguration: Hashable, Sendable {
    /// The ID of the cluster; 1 or higher.
    public var cluster: Int32
    /// The ID of this node; 1 or higher, and unique in the cluster.
    public var node: Int32
    /// The URL of this node, where it receives both datagrams and streams.
    public var url: BINEndpoint
    /// The URLs of nodes that this node contacts to join the cluster. One is enough.
    public var neighbours: [BINEndpoint] = []
    /// The site of this node; empty for none. Most gossip stays between nodes of the same site.
    public var site = ""
    /// The rack of this node; empty if unknown. Other nodes can read it, and the gossip itself does not use it.
    public var rack = ""
    /// The groups that this node belongs to, which ``GossipMember/groups(of:)`` tells the others.
    public var groups: [String] = []
    /// The flags, each for a task that only one node may perform at a time.
    public var flags: [FlagConfiguration] = []
    public var timing = GossipTiming()
    public var limits = GossipLimits()

    public init(cluster: Int32, node: Int32, url: BINEndpoint) {
        self.cluster = cluster
        self.node = node
        self.url = url
    }
}

/// The reason why a gossip configuration is invalid.
public enum GossipFault: Error, Hashable, Sendable, CustomStringConvertible {
    case tooManyFlags(Int)
    case flagNamedTwice(WireName)
    /// This node would listen for other machines, but has neither a key nor TLS. Any host could then take its flags.
    case exposed(host: String)
    case wrongClock(unixSeconds: Int64)

    public var description: String {
        switch self {
        case .tooManyFlags(let count): "\(count) flags exceed the limit of \(GossipConfiguration.mostFlags)"
        case .flagNamedTwice(let name): "two flags have the name \(name)"
        case .exposed(let host):
            """
            gossip that accepts packets without a key or TLS listens only on loopback addresses, not on \(host): \
            use --key-file or bins:, or --insecure
            """
        case .wrongClock(let seconds):
            "the clock is wrong (Unix time \(seconds)): set it first, because members order their process runs by it"
        }
    }
}

extension GossipConfiguration {
    /// The maximum number of flags (Spec/extensions/gossip.md, times and limits).
    package static let mostFlags = 64

    /// Checks that there are at most `mostFlags` flags, and that each has a different name.
    public func check() throws(GossipFault) {
        guard flags.count <= GossipConfiguration.mostFlags else { throw .tooManyFlags(flags.count) }
        var names: Set<WireName> = []
        for flag in flags where !names.insert(flag.name).inserted { throw .flagNamedTwice(flag.name) }
    }
}

/// Intervals and timeouts of the gossip (Spec/extensions/gossip.md, times and limits).
public struct GossipTiming: Hashable, Sendable {
    /// The interval between rounds. In each round, a node compares its state with another member.
    package var interval = Duration.seconds(1)
    /// The suspicion level (φ) of a silent member at which this node asks others to reach it, from 1 to 18. At the
    /// default of 8, only one in a hundred million silences of a live member is that long.
    package var phi = 8.0
    /// How long this node waits for other members that try to reach a silent one.
    package var probeTimeout = Duration.milliseconds(800)
    /// How long a node is suspected before it is declared down.
    package var suspicion = Duration.seconds(4)
    /// How long a node that is down stays in the table of members.
    package var downRetention = Duration.seconds(86_400)
    /// How long a node that left stays in the table of members.
    package var leftRetention = Duration.seconds(3600)
    /// How long a deleted key is remembered, so that all nodes learn of the deletion.
    package var tombstoneRetention = Duration.seconds(3600)
    /// How long a flag must be without an owner before a node takes it.
    package var settle = Duration.seconds(3)
    /// How long a node tries to reach a neighbour before it takes flags on its own.
    package var aloneAfter = Duration.seconds(10)
    /// The duration of the leases that voters grant.
    public var lease = Duration.seconds(10)
    /// The maximum error of a clock's speed that leases tolerate, as a fraction: 0.05 is 5 %.
    package var clockDrift = 0.05
    /// How long a node waits for further changes of its state before it pushes them to other members.
    package var pushDelay = Duration.milliseconds(2)
    /// The mean time between two pushes of one member's changes. Up to five may follow each other without a pause.
    package var pushInterval = Duration.milliseconds(100)
    /// The minimum time between two writes of the list of members to disk.
    package var storeInterval = Duration.seconds(10)

    public init() {}

    /// Creates a timing in which rounds have this interval. All nodes must use the same interval. Timeouts and leases
    /// change in proportion to it, but pushes and retention times do not.
    public init(interval: Duration) {
        let factor = interval / self.interval
        self.interval = interval
        for time in [\GossipTiming.probeTimeout, \.suspicion, \.settle, \.aloneAfter, \.lease] {
            self[keyPath: time] = self[keyPath: time] * factor
        }
    }
}

/// Limits on the memory and the traffic that the gossip may use.
public struct GossipLimits: Hashable, Sendable {
    /// The maximum length of a datagram, in bytes. Longer packets are sent over a stream.
    package var datagramBytes = 1400
    /// The maximum length of a packet on a stream, in bytes. It can be at most 65,515.
    package var packetBytes = 60_000
    /// The maximum number of members, including those that are down or have left.
    public var members = 20_000
    /// The maximum number of keys in a node's shared state, including deleted ones.
    public var keys = 128
    /// The maximum length of a key, in bytes.
    package var keyBytes = 128
    /// The maximum encoded length of a node's shared state, in bytes. It must fit in one packet.
    package var stateBytes = 16_384
    /// The number of members that each node watches for failures.
    package var watches = 4
    /// The number of members that are asked to reach a silent one.
    package var helpers = 3
    /// The maximum number of members in a range that two nodes compare member by member. They compare larger ranges by
    /// checksums.
    package var leaf = 32
    /// How many further exchanges a member may begin per round if updates did not fit into one packet.
    package var burst = 32
    /// The number of members to which this node pushes each change at once; 0 to leave all changes to the rounds.
    package var pushReceivers = 3
    /// The number of bytes per second that this node may use for pushes. Further changes wait.
    package var pushedBytes = 32_768
    /// The maximum number of members that are written to disk.
    package var storedMembers = 256
    /// How far a node's generation, which is its start time, may be ahead of the local clock, in seconds. The default
    /// is one year.
    package var generationAhead: Int64 = 31_536_000

    public init() {}
}

/// A flag for a task that only one node may perform at a time, such as keeping a registration with a provider.
public struct FlagConfiguration: Hashable, Sendable {
    /// The rule for who can own the flag during a network partition (Spec/extensions/gossip.md, ownership).
    public enum Policy: String, Hashable, Sendable, CaseIterable {
        /// Each side of the partition has its own owner.
        case available
        /// Only the side with a majority of the voters can have an owner.
        case quorum
    }

    /// When a preferred node that was down gets the flag back.
    public enum HandBack: Hashable, Sendable {
        /// Never, as long as the current owner is reachable.
        case never
        /// After the preferred node has been reachable for this time.
        case after(Duration)
    }

    /// The name of the flag, at most 64 bytes long.
    public var name: WireName
    /// Up to 32 nodes that can own the flag, in order of preference. The list must be the same on every node.
    public var preferred: [Int32]
    /// Who can own the flag while the network is split.
    public var policy: Policy
    /// Whether a preferred node gets the flag back when it returns.
    public var handBack = HandBack.never
    /// The nodes that vote with ``Policy/quorum``, the same list on every node. If empty, the ``preferred`` nodes vote.
    public var voters: [Int32] = []
    /// Whether another system, such as etcd, decides who owns the flag. Policy, hand-back and voters are then ignored,
    /// and the caller reports the ownership with `GossipMember.setExternal(_:fence:until:at:)`.
    public var isExternal = false
    /// Whether operators may change ``voters`` one node at a time (GS-55).
    package var followsVoters = false
    /// Whether only candidates take the flag with ``Policy/available``, too.
    package var heedsCandidates = false
    /// Whether an operator can let a node own the flag without a majority (GS-65).
    package var admitsLoneOwner = false

    public init(_ name: WireName, preferred: [Int32], policy: Policy = .available) {
        self.name = name
        self.preferred = preferred
        self.policy = policy
    }

    /// The nodes that vote: ``voters``, or the ``preferred`` nodes if that list is empty.
    package var electors: [Int32] { voters.isEmpty ? preferred : voters }
    /// The number of votes that a lease requires.
    package var majority: Int { electors.count / 2 + 1 }
}
