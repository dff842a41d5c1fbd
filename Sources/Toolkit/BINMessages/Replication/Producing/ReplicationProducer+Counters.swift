import BINWire

extension ReplicationProducer {
    // MARK: Profile counters

    /// Returns packets with the number of dialogs that this node has in each profile.
    ///
    /// Servers send them every 200 ms (up to 3.2 every 10 ms). Receivers forget a count that is not repeated for 10 s.
    /// If `counts` is empty, only 2.2 gets a packet, as a keepalive (DL-31).
    /// - Throws: ``ProductionFailure``; ``ProductionFailure/notInRelease(_:_:)`` for 2.1.
    public mutating func profileCounts(_ counts: [ProfileCount]) throws(ProductionFailure) -> [[UInt8]] {
        try collect { producer, body throws(ProductionFailure) in try producer.profileCounts(counts, body) }
    }

    /// Like the function for an array, for counts that were received.
    @_disfavoredOverload
    public mutating func profileCounts(_ counts: ReceivedCounts<ProfileCount>) throws(ProductionFailure) -> [[UInt8]] {
        try profileCounts(Array(counts))
    }

    /// Like `profileCounts(_:)`, but passes each packet to `body`. If an error occurs, `body` may already have
    /// received some packets.
    public mutating func profileCounts(
        _ counts: [ProfileCount], _ body: (RawSpan) -> Void
    ) throws(ProductionFailure) {
        guard let layout = layouts.profile else { throw .notInRelease("profile counters", release) }
        var empty = ProfileCounters()
        empty.serverID = routing.source
        var run = CounterRun(
            empty, in: layout, routing: routing, chunkSize: profileChunkSize, sendsEmpty: layout.hasServerID)
        try run.add(counts, removesSuffix: true, with: &writer, body)
        try run.end(with: &writer, body)
    }

    /// Returns the packet that servers send immediately when a value of a profile disappears: a count of 0 (DL-29).
    public mutating func profileDeleteNotice(
        profile: String, value: String
    ) throws(ProductionFailure) -> [UInt8] {
        let packets = try profileCounts([ProfileCount(profile: profile, value: value, count: 0)])
        return packets[0]
    }

    // MARK: Pipes

    /// Returns packets with this node's pipe counts. Servers send them every 200 ms (up to 3.2 every 10 ms).
    ///
    /// Like servers, this function leaves out some pipes. For 3.3 and later, these are pipes without ``PipeFlags/bin``;
    /// for earlier releases, pipes with ``PipeFlags/cachedb`` (RL-7). For 3.6 and later, a count of 0 is sent only
    /// three times in a row (RL-8). If no pipe is left, only 2.2 gets a packet, as a keepalive (RL-10).
    /// - Throws: ``ProductionFailure``; ``ProductionFailure/notInRelease(_:_:)`` for 2.1.
    public mutating func pipeCounts(_ pipes: [PipeCount]) throws(ProductionFailure) -> [[UInt8]] {
        try collect { producer, body throws(ProductionFailure) in try producer.pipeCounts(pipes, body) }
    }

    /// Like the function for an array, for pipes that were received.
    @_disfavoredOverload
    public mutating func pipeCounts(_ pipes: ReceivedCounts<PipeCount>) throws(ProductionFailure) -> [[UInt8]] {
        try pipeCounts(Array(pipes))
    }

    /// Like `pipeCounts(_:)`, but passes each packet to `body`. If an error occurs, `body` may already have received
    /// some packets.
    public mutating func pipeCounts(_ pipes: [PipeCount], _ body: (RawSpan) -> Void) throws(ProductionFailure) {
        guard let layout = layouts.pipe else { throw .notInRelease("rate-limit pipes", release) }
        var empty = PipeCounters()
        empty.serverID = routing.source
        var run = CounterRun(
            empty, in: layout, routing: routing, chunkSize: pipeChunkSize, sendsEmpty: layout.hasServerID)
        let (hasFlags, leavesOutZeros) = (layout.hasFlags, release >= Release(3, 6, 0))
        pipeZeros.begin()
        try run.add(pipes, removesSuffix: hasFlags, with: &writer, body) { pipe in
            guard hasFlags ? pipe.flags.contains(.bin) : !pipe.flags.contains(.cachedb) else { return false }
            return pipe.count != 0 || !leavesOutZeros || pipeZeros.admitsZero(of: pipe.name.withoutReplicationSuffix)
        }
        try run.end(with: &writer, body)
        pipeZeros.end()
    }

    /// Returns the packets that `write` passes on.
    @inline(always)
    private mutating func collect(_ write: (inout Self, (RawSpan) -> Void) throws(ProductionFailure) -> Void)
        throws(ProductionFailure) -> [[UInt8]]
    {
        var packets = exchange(&lastBroadcast, with: [])
        var count = 0
        try write(&self) { packet in
            if count < packets.count { packets[count].assign(packet) } else { packets.append(packet.array) }
            count += 1
        }
        if count < packets.count { packets.removeLast(packets.count - count) }
        lastBroadcast = packets
        return packets
    }

    // MARK: Bridges

    /// Returns packets with the pipe counts of this cluster, for a node of another cluster (type 10; 4.0 and later).
    ///
    /// Servers send them every 500 ms. They contain only pipes with ``PipeFlags/bin`` and ``PipeAlgorithm/tailDrop``. A
    /// count of 0 is sent only three times in a row (RL-3).
    /// - Parameter pipes: for each pipe, the sum over all nodes of this cluster.
    public mutating func bridgeAggregate(
        _ pipes: [PipeCount], to destinationCluster: Int32
    ) throws(ProductionFailure) -> [[UInt8]] {
        let layout = try aggregateLayout
        let bridge = Routing(bridgeFrom: routing.cluster, to: destinationCluster, source: routing.source)
        guard destinationCluster > 0 else { throw .badRouting(bridge) }
        var empty = PipeAggregateEdge()
        empty.content.sourceCluster = routing.cluster
        var run = CounterRun(empty, in: layout, routing: bridge, chunkSize: pipeChunkSize, sendsEmpty: false)
        var packets: [[UInt8]] = []
        bridgeZeros.begin()
        let sent = pipes.filter {
            $0.flags.contains(.bin) && $0.algorithm == .tailDrop
                && ($0.count != 0 || bridgeZeros.admitsZero(of: $0.name))
        }
        try run.add(sent, removesSuffix: false, with: &writer, { packets.append($0.array) })
        try run.end(with: &writer) { packets.append($0.array) }
        bridgeZeros.end()
        return packets
    }

    /// Returns packets that forward the pipe counts of another cluster to a node of this cluster (type 11, RL-4).
    public mutating func passOn(_ aggregate: BridgeAggregate) throws(ProductionFailure) -> [[UInt8]] {
        let layout = try aggregateLayout
        var empty = PipeAggregateCore()
        empty.content.sourceCluster = aggregate.sourceCluster
        var run = CounterRun(empty, in: layout, routing: routing, chunkSize: pipeChunkSize, sendsEmpty: false)
        var packets: [[UInt8]] = []
        try run.add(aggregate.pipes, removesSuffix: false, with: &writer, { packets.append($0.array) })
        try run.end(with: &writer) { packets.append($0.array) }
        return packets
    }

    /// Call this when the pipe counts of another cluster arrive. ``bridgeAggregate(_:to:)`` then includes these pipes
    /// again, even if their count in this cluster is 0.
    public mutating func aggregateReceived(_ aggregate: BridgeAggregate) {
        for pipe in aggregate.pipes { bridgeZeros.rearm(pipe.name) }
    }

    private var aggregateLayout: PipeLayout {
        get throws(ProductionFailure) {
            guard let layout = layouts.pipe, layout >= .d else { throw .notInRelease("bridge aggregates", release) }
            return layout
        }
    }
}
