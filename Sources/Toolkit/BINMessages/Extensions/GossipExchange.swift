package import BINWire

// Two nodes compare checksums over ranges of members, then the versions of single members, and then send updates.

/// A range of members, with one checksum for each of its sixteen parts (Spec/extensions/gossip.md, type 1).
package struct GossipRangeSums: FieldGroup, Hashable {
    package var prefix: Int32 = 0
    package var bits: Int32 = 0
    /// One checksum of 8 bytes for each part, in order, least significant byte first.
    package var sums = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("prefix", &prefix, .bits, "leading bits that all positions in the range share")
        try visitor.integer("bits", &bits, .plain, "number of leading bits, a multiple of 4 from 0 to 24")
        try visitor.fixedText("sums", &sums, size: 128, .opaque, "16 sums of 8 bytes, one for each part of the range")
    }
}

/// Checksums of the sender's state, which the receiver compares with its own (Spec/extensions/gossip.md, type 1).
package struct GossipSummary: Message {
    package static let name: StaticString = "SUMMARY"

    package var ranges: [GossipRangeSums] = []

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 1) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.records(
            "ranges", &ranges, countedBy: "rangeCount", atMost: PacketCapacity.elements(ofAtLeast: 138), in: layout,
            "ranges of members")
    }
}

/// A range of members, given by the leading bits of their positions on the hash ring.
package struct GossipRange: FieldGroup, Hashable {
    package var prefix: Int32 = 0
    package var bits: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("prefix", &prefix, .bits, "leading bits that all positions in the range share")
        try visitor.integer("bits", &bits, .plain, "number of leading bits, a multiple of 4 from 0 to 28")
    }
}

/// The newest version of one member's state that the sender knows.
package struct GossipKnowledge: FieldGroup, Hashable {
    package var node: Int32 = 0
    package var generation: Int32 = 0
    package var version: Int32 = 0
    package var incarnation: Int32 = 0
    package var status: Int32 = 0

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("nodeId", &node, .node, "id of the member")
        try visitor.integer(
            "generation", &generation, .unixTime,
            "Unix time at which the member started, in seconds, or a larger number")
        try visitor.integer("version", &version, .plain, "newest known version of the state of the member")
        try visitor.integer("incarnation", &incarnation, .plain, "number of suspicions that the member refuted")
        try visitor.integer(
            "status", &status, .memberStatus, "status of the member: 0 alive, 1 suspected, 2 down, 3 left")
    }
}

/// The versions of all members in some ranges, as the sender knows them (Spec/extensions/gossip.md, type 2).
package struct GossipDigest: Message {
    package static let name: StaticString = "DIGEST"

    package var ranges: [GossipRange] = []
    package var members: [GossipKnowledge] = []

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 2) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.records(
            "ranges", &ranges, countedBy: "rangeCount", atMost: PacketCapacity.elements(ofAtLeast: 8), in: layout,
            "ranges of members")
        try visitor.records(
            "members", &members, countedBy: "memberCount", atMost: PacketCapacity.elements(ofAtLeast: 20), in: layout,
            "all members in the ranges that the sender knows")
    }
}

/// A key-value pair in the state of a member.
package struct GossipEntry: FieldGroup, Hashable {
    package var version: Int32 = 0
    package var isDeleted: Int32 = 0
    package var key = Text()
    package var value = Text()

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("version", &version, .plain, "version of the state that changed the key")
        try visitor.integer("isDeleted", &isDeleted, .boolean, "1 if the key was deleted")
        try visitor.text("key", &key, .plain, "name of the key")
        if visitor.begin(.equals(0), on: "isDeleted", value: isDeleted) {
            try visitor.text("value", &value, .plain, "value of the key")
            visitor.endCondition()
        }
    }
}

/// The updates to the state of one member.
package struct GossipNews: FieldGroup, Hashable {
    /// The member, and the version of its state after the receiver applies ``entries``.
    package var knowledge = GossipKnowledge()
    package var base: Int32 = 0
    package var floor: Int32 = 0
    package var entries: [GossipEntry] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try knowledge.fields(&visitor, in: layout)
        try visitor.integer("base", &base, .plain, "version on which the update is based, 0 if it has the whole state")
        try visitor.integer("floor", &floor, .plain, "version up to which deleted keys are no longer listed")
        try visitor.records(
            "entries", &entries, countedBy: "entryCount", atMost: PacketCapacity.elements(ofAtLeast: 10), in: layout,
            "changed keys, ordered by version")
    }
}

/// A message with updates about members, and with requests for updates (Spec/extensions/gossip.md, type 3).
package struct GossipDelta: Message {
    package static let name: StaticString = "DELTA"

    package var hasMore: Int32 = 0
    package var news: [GossipNews] = []
    /// The members about which the sender asks for updates.
    package var wants: [GossipKnowledge] = []

    package init() {}

    package static func identity(in layout: GossipLayout) -> MessageIdentity? { layout.identity(type: 3) }

    package mutating func fields(_ visitor: inout some Visitor, in layout: GossipLayout) throws(WireError) {
        try visitor.integer("hasMore", &hasMore, .boolean, "1 if more updates follow than fit into this packet")
        try visitor.records(
            "news", &news, countedBy: "newsCount", atMost: PacketCapacity.elements(ofAtLeast: 32), in: layout,
            "members about which there are updates")
        try visitor.records(
            "wants", &wants, countedBy: "wantCount", atMost: PacketCapacity.elements(ofAtLeast: 20), in: layout,
            "members about which the sender requests updates, with the versions that it has")
    }
}
