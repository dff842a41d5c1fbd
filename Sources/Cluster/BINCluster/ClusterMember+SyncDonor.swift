public import BINMessages
import BINWire

// Syncs that this node sends to others (Spec/clusterer.md, donor), for capabilities with `servesSync`.

extension ClusterMember {
    mutating func takeSyncRequest(_ request: SyncRequest, _ index: Int, _ packet: RawSpan) throws(Refusal) {
        let id = table[index].id
        guard let name = try? request.capability.bytes(in: packet),
            let own = capabilities.first(where: { $0.name.isEqual(to: name) }), own.takesRequests, hasSync(own.name)
        else { throw Refusal(.noDonor, node: id) }
        let offer = SyncOffer(capability: own.name, node: id)
        // If a sync made no progress for this time, the node that requested it has given up.
        let patience = configuration.timing.syncTimeout.wholeNanoseconds
        served.removeAll { now.nanoseconds.adding(-$0.lastAt) >= patience }
        guard !served.contains(where: { $0.offer == offer }) else { throw Refusal(.syncRunning, node: id) }
        guard served.count(where: { $0.offer.capability == own.name }) < configuration.limits.servedSyncs else {
            throw Refusal(.rateLimited, node: id)
        }
        begin(offer)
    }

    /// Sends all data of a capability to a node that did not request them from this node.
    ///
    /// This helps a server that can read the data of no other node. Servers accept such a sync while they are not synced.
    /// - Throws: ``SendFailure/unreachable``, or ``SendFailure/disabled`` if a sync to the node is already running.
    package mutating func offerSync(_ name: WireName, to id: Int32, at now: Instant) throws(SendFailure) {
        self.now = now
        guard nextHop(to: id) != nil else { throw .unreachable }
        let offer = SyncOffer(capability: name, node: id)
        guard !served.contains(where: { $0.offer == offer }) else { throw .disabled }
        begin(offer)
    }

    private mutating func begin(_ offer: SyncOffer) {
        served.append(SyncService(offer: offer, lastAt: now.nanoseconds))
        actions.append(.provideSync(offer))
    }

    /// Adds a chunk to a sync that another node requested, and sends the packet when it is full. The caller must limit
    /// the number of unconfirmed packets with ``ping(_:at:)``.
    /// - Parameters:
    ///   - chunk: the fields of one record in the layout of the receiver's release, without chunk size and marker.
    ///   - dataVersion: the version of the chunk's layout. All chunks in one packet have the same version.
    /// - Throws: ``SendFailure``, such as ``SendFailure/notAsked`` if the node no longer waits for the data.
    public mutating func provide(
        _ chunk: RawSpan, dataVersion: Int16, to offer: SyncOffer, at now: Instant
    ) throws(SendFailure) {
        self.now = now
        guard let service = served.firstIndex(where: { $0.offer == offer }), let node = table.index(of: offer.node),
            let layout = table[node].dialect.layout
        else { throw .notAsked }
        let head = layout.syncVersion >= 2 ? 8 : 4
        // The space for everything but the chunks in a sync packet: header, names, versions and routing trailer.
        let frame = 64 + offer.capability.bytes.count
        let most = table[node].dialect.maximumLength - frame
        guard chunk.byteCount + head <= most else { throw .tooLong }
        let soft = Swift.min(most, configuration.limits.syncPacketSize)
        let isFull = served[service].buffer.count + head + chunk.byteCount > soft
        if !served[service].buffer.isEmpty, isFull || served[service].dataVersion != dataVersion {
            try sendSync(service, node)
        }
        served[service].dataVersion = dataVersion
        served[service].lastAt = now.nanoseconds
        SyncChunks.append(chunk, isSized: layout.syncVersion >= 2, to: &served[service].buffer)
        served[service].total &+= 1
    }

    /// Ends a sync that another node requested. A sync without any chunks is valid (CL-53).
    /// - Throws: ``SendFailure/notAsked``, ``SendFailure/unreachable``.
    public mutating func endSync(_ offer: SyncOffer, at now: Instant) throws(SendFailure) {
        self.now = now
        guard let service = served.firstIndex(where: { $0.offer == offer }), let node = table.index(of: offer.node)
        else { throw .notAsked }
        if !served[service].buffer.isEmpty { try sendSync(service, node) }
        var end = SyncEnd()
        var texts = TextArena()
        end.capability = texts.add(offer.capability.bytes)
        end.chunkCount = served[service].total
        let total = Int(served[service].total)
        served.remove(at: service)
        guard sendExtra(end, texts: texts.bytes, to: node) else { throw .unreachable }
        actions.append(.event(.sync(offer.capability, .served(to: offer.node, chunks: total))))
    }

    /// Stops a sync that another node requested. After a timeout, the other node asks another donor.
    package mutating func abandonSync(_ offer: SyncOffer) { served.removeAll { $0.offer == offer } }

    private mutating func sendSync(_ service: Int, _ node: Int) throws(SendFailure) {
        var sync = SyncPacket()
        var texts = TextArena()
        sync.capability = texts.add(served[service].offer.capability.bytes)
        sync.dataVersion = Int32(served[service].dataVersion ?? 0)
        sync.chunks = texts.add(served[service].buffer)
        served[service].buffer.removeAll(keepingCapacity: true)
        guard sendExtra(sync, texts: texts.bytes, to: node) else {
            served.remove(at: service)
            throw .unreachable
        }
    }
}
