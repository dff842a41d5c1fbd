public import BINWire

/// The counter of one rate-limit pipe (Spec/ratelimit.md, type 0).
public struct PipeEntry: FieldGroup, Hashable {
    public var name = Text()
    /// The channels over which the pipe is replicated. Sent by 3.3 and later.
    public var flags: Int32 = 0
    public var algorithm: Int32 = 0
    public var limit: Int32 = 0
    /// The number of requests that the sender counted. In a `PipeAggregate`, the sum over all nodes of a cluster.
    public var counter: Int32 = 0

    public init() {}

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: PipeLayout) throws(WireError) {
        try visitor.text("pipeName", &name, .plain, "name of the pipe")
        if layout.hasFlags {
            try visitor.integer("flags", &flags, .pipeFlags, "1 replicated over BIN, 2 over a cachedb")
        }
        try visitor.integer(
            "algorithm", &algorithm, .algorithm, "0 none, 1 TAILDROP, 2 RED, 3 FEEDBACK, 4 NETWORK, 5 SBT")
        try visitor.integer("limit", &limit, .plain, "limit that the script set last")
        try visitor.integer("counter", &counter, .plain, "number of calls on the sender")
    }

    /// The first field with an invalid value. Pipes that are read in the wrong layout usually have one.
    @inline(always)
    var invalidField: StaticString? {
        if name.isEmpty { return "pipeName" }
        if PipeAlgorithm(rawValue: algorithm) == nil { return "algorithm" }
        return (0...3).contains(flags) ? nil : "flags"
    }
}

/// The counters of all rate-limit pipes of the sender (Spec/ratelimit.md, type 0).
public struct PipeCounters: Message {
    public static let name: StaticString = "pipe-counters"

    /// The node id of the sender. Sent by 2.2 only.
    public var serverID: Int32 = 0
    /// One counter per pipe. 2.2 sends an empty list as a keepalive.
    public var pipes: [PipeEntry] = []

    public init() {}

    public static func identity(in layout: PipeLayout) -> MessageIdentity? { layout.identity(type: 0) }

    @inline(__always)
    public mutating func fields(_ visitor: inout some Visitor, in layout: PipeLayout) throws(WireError) {
        if layout.hasServerID { try visitor.serverID(&serverID) }
        try visitor.records(FieldLabel("pipes", "counters of the sender"), &pipes, count: nil, in: layout)
    }

    public func isPlausible(in layout: PipeLayout, source: RawSpan) -> Bool {
        pipes.allSatisfy { $0.invalidField == nil }
    }
}

/// The pipe counters of a whole cluster, sent to another cluster (Spec/ratelimit.md, type 10; 4.0 and later).
package struct PipeAggregateEdge: SingleGroupMessage {
    package static let name: StaticString = "aggregate-edge"

    package var content = PipeAggregate()

    package init() {}

    package static func identity(in layout: PipeLayout) -> MessageIdentity? {
        layout >= .d ? layout.identity(type: 10) : nil
    }
}

/// The content of a received ``PipeAggregateEdge``, broadcast in the receiving cluster (Spec/ratelimit.md, type 11).
package struct PipeAggregateCore: SingleGroupMessage {
    package static let name: StaticString = "aggregate-core"

    package var content = PipeAggregate()

    package init() {}

    package static func identity(in layout: PipeLayout) -> MessageIdentity? {
        layout >= .d ? layout.identity(type: 11) : nil
    }
}

/// The pipe counters of a whole cluster, and the id of that cluster.
package struct PipeAggregate: FieldGroup, Hashable {
    package var sourceCluster: Int32 = 0
    package var pipes: [PipeEntry] = []

    package init() {}

    package mutating func fields(_ visitor: inout some Visitor, in layout: PipeLayout) throws(WireError) {
        try visitor.integer("sourceCluster", &sourceCluster, .cluster, "cluster in which the calls are counted")
        try visitor.records(
            FieldLabel("pipes", "pipes, each with its count in the whole source cluster"), &pipes, count: nil,
            in: layout)
    }
}
