public import BINWire

// A flag names a duty that only one node, its owner, performs at a time. With the policy `quorum`, nodes elect the
// owner by vote.

/// A request for a vote on the ownership of a flag (Spec/extensions/gossip.md, type 8).
public struct LeaseRequest: Message {
    public static let name: StaticString = "LEASE_REQ"

    public var sequence: Int32 = 0
    /// The purpose: 0 asks for the highest fencing number, 1 requests the lease, 2 returns it, 3 renews it, 4 offers the
    /// flag to the receiver.
    public var purpose: Int32 = 0
    public var fence: UInt64 = 0
    public var flag = Text()

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 8) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request, which the answer repeats")
        try visitor.integer(
            "purpose", &purpose, .plain,
            "0 asks for the highest fencing number, 1 for the lease, 2 returns the lease, 3 renews it, 4 offers the flag"
        )
        try visitor.value64("fence", &fence, .plain, "fencing number of the lease that the sender requests or holds")
        try visitor.text("flag", &flag, .plain, "name of the flag")
    }
}

/// The answer to a ``LeaseRequest`` (Spec/extensions/gossip.md, type 9).
public struct LeaseAnswer: Message {
    public static let name: StaticString = "LEASE_ANSWER"

    public var sequence: Int32 = 0
    public var outcome: Int32 = 0
    public var highestFence: UInt64 = 0
    public var flag = Text()

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 9) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request that this answers")
        try visitor.integer("outcome", &outcome, .plain, "0 refused, 1 granted, 2 the sender does not vote yet")
        try visitor.value64("highestFence", &highestFence, .plain, "highest fencing number that the sender knows")
        try visitor.text("flag", &flag, .plain, "name of the flag")
    }
}

/// A flag in the state file of a node: see ``GossipMemory``.
public struct FlagMemory: FieldGroup, Hashable {
    public var flag = Text()
    public var highestFence: UInt64 = 0
    public var holder: Int32 = 0

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.text("flag", &flag, .plain, "name of the flag")
        try visitor.value64("highestFence", &highestFence, .plain, "highest fencing number that the node knows")
        try visitor.integer("holder", &holder, .node, "node for which this node voted, 0 for none")
    }
}

/// The address of a cluster member in the state file of a node: see ``GossipMemory``.
public struct MemberPlace: FieldGroup, Hashable {
    public var node: Int32 = 0
    public var url = Text()

    public init() {}

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the member")
        try visitor.text("url", &url, .plain, "address on which the member listens")
    }
}

/// The data that a node keeps across restarts. It is stored in a file, in the format of a packet, and never sent
/// (Spec/extensions/gossip.md, type 10).
public struct GossipMemory: Message {
    public static let name: StaticString = "MEMORY"

    public var generation: Int32 = 0
    public var flags: [FlagMemory] = []
    public var members: [MemberPlace] = []

    public init() {}

    public static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 10) }

    public mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("generation", &generation, .unixTime, "generation of the node")
        try visitor.records(
            "flags", &flags, countedBy: "flagCount", atMost: PacketCapacity.elements(ofAtLeast: 16), in: layout,
            "flags that the node knows")
        try visitor.records(
            "members", &members, countedBy: "memberCount", atMost: PacketCapacity.elements(ofAtLeast: 6), in: layout,
            "members to contact after a restart")
    }
}
