package import BINWire

// A flag names a duty that only one node, its owner, performs at a time. With the policy `quorum`, nodes elect the
// owner by vote.

/// A request for a vote on the ownership of a flag (Spec/extensions/gossip.md, type 8).
package struct LeaseRequest: Message {
    package static let name: StaticString = "LEASE_REQ"

    package var sequence: Int32 = 0
    /// The purpose: 0 asks for the highest fencing number, 1 requests the lease, 2 returns it, 3 renews it, 4 offers the
    /// flag to the receiver.
    package var purpose: Int32 = 0
    package var fence: UInt64 = 0
    package var flag = Text()

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 8) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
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
package struct LeaseAnswer: Message {
    package static let name: StaticString = "LEASE_ANSWER"

    package var sequence: Int32 = 0
    package var outcome: Int32 = 0
    package var highestFence: UInt64 = 0
    package var flag = Text()

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 9) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("sequence", &sequence, .plain, "number of the request that this answers")
        try visitor.integer("outcome", &outcome, .plain, "0 refused, 1 granted, 2 the sender does not vote yet")
        try visitor.value64("highestFence", &highestFence, .plain, "highest fencing number that the sender knows")
        try visitor.text("flag", &flag, .plain, "name of the flag")
    }
}

/// A flag in the state file of a node: see ``GossipMemory``.
package struct FlagMemory: FieldGroup, Hashable {
    package var flag = Text()
    package var highestFence: UInt64 = 0
    package var holder: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.text("flag", &flag, .plain, "name of the flag")
        try visitor.value64("highestFence", &highestFence, .plain, "highest fencing number that the node knows")
        try visitor.integer("holder", &holder, .node, "node for which this node voted, 0 for none")
    }
}

/// The address of a cluster member in the state file of a node: see ``GossipMemory``.
package struct MemberPlace: FieldGroup, Hashable {
    package var node: Int32 = 0
    package var url = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the member")
        try visitor.text("url", &url, .plain, "address on which the member listens")
    }
}

/// The data that a node keeps across restarts. It is stored in a file, in the format of a packet, and never sent
/// (Spec/extensions/gossip.md, type 10).
package struct GossipMemory: Message {
    package static let name: StaticString = "MEMORY"

    package var generation: Int32 = 0
    package var flags: [FlagMemory] = []
    package var members: [MemberPlace] = []

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 10) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("generation", &generation, .unixTime, "generation of the node")
        try visitor.records(
            "flags", &flags, countedBy: "flagCount", atMost: PacketCapacity.elements(ofAtLeast: 16), in: layout,
            "flags that the node knows")
        try visitor.records(
            "members", &members, countedBy: "memberCount", atMost: PacketCapacity.elements(ofAtLeast: 6), in: layout,
            "members to contact after a restart")
    }
}
