public import BINMessages
import BINWire

// Syncs that this node requests (Spec/clusterer.md, requester).

extension ClusterMember {
    /// Requests all data of a capability from another node. Until the sync ends, live packets are held back, unless
    /// ``CapabilityConfiguration/delaysLivePackets`` is false.
    /// - Parameter donor: the node to ask; nil for any node that the configuration allows.
    /// - Returns: false if this node does not have the capability, or if the release cannot sync it.
    @discardableResult
    public mutating func requestSync(_ name: WireName, from donor: Int32? = nil, at now: Instant) -> Bool {
        requestSync(name, from: donor, isInsistent: false, at: now)
    }

    /// - Parameter isInsistent: whether to ask `donor` even if it is not synced. It then sends what it has (CL-89).
    package mutating func requestSync(_ name: WireName, from donor: Int32?, isInsistent: Bool, at now: Instant) -> Bool
    {
        self.now = now
        guard let index = capabilities.firstIndex(where: { $0.name == name }), !capabilities[index].isDisabled,
            dialect.layout != nil, dialect.layout != .a, hasSync(name)
        else { return false }
        stopSync(index)
        capabilities[index].chosenDonor = donor
        capabilities[index].isInsistent = isInsistent && donor != nil
        requestSync(at: index)
        return true
    }

    package mutating func setSyncTimeout(_ timeout: Duration) { configuration.timing.syncTimeout = timeout }

    /// Whether the cluster's release can sync a capability. Requests for other capabilities can crash servers (CL-82).
    func hasSync(_ name: WireName) -> Bool {
        guard dialect.layout != nil, dialect.layout != .a else { return true }
        return Catalogue.declared.hasSync(capability: "\(name)", in: configuration.release) ?? true
    }

    mutating func requestSync(at index: Int) {
        guard dialect.layout != nil, dialect.layout != .a else { return }
        let before = capabilities[index].announcedState
        capabilities[index].isSynced = false
        if before { announce(index) }
        capabilities[index].tried = SortedIDs()
        capabilities[index].phase = .waiting(since: now.nanoseconds, notBefore: .min)
        if !askDonor(index) {
            actions.append(.event(.sync(capabilities[index].name, .waiting)))
        }
    }

    /// Returns the first reachable node that has all data (CL-49), preferably one that has not failed before.
    private func donor(for capability: OwnCapability) -> Int32? {
        let ownSite = Array(configuration.sipAddress.utf8)
        let donors = table.nodes.filter {
            $0.isReachable && $0.isEnabled && (capability.isInsistent || $0.canDonate(capability.name))
                && (capability.chosenDonor ?? $0.id) == $0.id
                && capability.configuration.donors?.contains($0.id) != false
                && (!capability.configuration.syncsFromOwnSiteOnly || $0.sipAddress == ownSite)
        }
        return (donors.first { !capability.tried.contains($0.id) } ?? donors.first)?.id
    }

    private mutating func askDonor(_ index: Int) -> Bool {
        guard let donor = donor(for: capabilities[index]), let place = table.index(of: donor) else {
            return false
        }
        var request = SyncRequest()
        var texts = TextArena()
        request.capability = texts.add(capabilities[index].name.bytes)
        guard sendExtra(request, texts: texts.bytes, to: place) else { return false }
        capabilities[index].phase = .requested(donor, at: now.nanoseconds)
        actions.append(.event(.sync(capabilities[index].name, .requested(from: donor))))
        return true
    }

    /// Requests data for each capability that waits for a donor. Call this when a node may have become a donor.
    mutating func requestPendingSyncs() {
        for index in capabilities.indices {
            guard case .waiting(_, let notBefore) = capabilities[index].phase, notBefore <= now.nanoseconds else {
                continue
            }
            _ = askDonor(index)
        }
    }

    func syncDueAt(_ capability: OwnCapability) -> Int64 {
        let timeout = configuration.timing.syncTimeout.wholeNanoseconds
        switch capability.phase {
        case .idle: return .max
        case .waiting(let since, let notBefore):
            let fallback =
                configuration.isSeed ? since.adding(configuration.timing.seedFallback.wholeNanoseconds) : .max
            return notBefore == .min ? fallback : Swift.min(notBefore, fallback)
        case .requested(_, let at): return at.adding(timeout)
        // After the donor has sent everything, the handler of this node may take any time to apply it.
        case .receiving(let reception): return reception.isEnded ? .max : reception.lastAt.adding(timeout)
        }
    }

    mutating func tickSync(_ index: Int) {
        guard syncDueAt(capabilities[index]) <= now.nanoseconds else { return }
        switch capabilities[index].phase {
        case .idle: break
        case .requested, .receiving: failSync(index, .timeout)
        case .waiting(let since, let notBefore):
            if notBefore <= now.nanoseconds {
                capabilities[index].phase = .waiting(since: since, notBefore: .min)
                if askDonor(index) { return }
            }
            let waited = now.nanoseconds.adding(-since)
            guard configuration.isSeed, waited >= configuration.timing.seedFallback.wholeNanoseconds else { return }
            finishSync(index, from: nil, chunks: 0)
        }
    }

    mutating func syncDonorLost(_ id: Int32) {
        for index in capabilities.indices where capabilities[index].phase.donor == id {
            // Once the donor has sent everything, the sync can finish without it.
            if case .receiving(let reception) = capabilities[index].phase, reception.isEnded { continue }
            failSync(index, .donorLost)
        }
    }

    /// Lets a follower's syncs from a node end after a second without packets, because the request or the rest may be lost.
    package mutating func doubtSyncs(from id: Int32, at now: Instant) {
        guard configuration.followsRecords else { return }
        let start = now.nanoseconds.adding(1_000_000_000).adding(-configuration.timing.syncTimeout.wholeNanoseconds)
        for index in capabilities.indices {
            switch capabilities[index].phase {
            case .requested(id, let at): capabilities[index].phase = .requested(id, at: Swift.min(at, start))
            case .receiving(var reception) where reception.donor == id:
                reception.lastAt = Swift.min(reception.lastAt, start)
                capabilities[index].phase = .receiving(reception)
            default: break
            }
        }
    }

    mutating func takeSync(
        _ sync: SyncPacket, _ index: Int, _ layout: ClustererLayout, _ packet: OpenedPacket
    ) throws(Refusal) {
        let donor = table[index].id
        let (own, reception) = try reception(sync.capability, packet.bytes, donor)
        guard !reception.isEnded else { throw Refusal(.unexpectedSync, node: donor) }
        var current = reception
        current.lastAt = now.nanoseconds
        if case .requested = capabilities[own].phase {
            actions.append(.event(.sync(capabilities[own].name, .began(from: donor))))
        }
        let range = sync.chunks.range
        var count: Int?
        if layout.syncVersion >= 2 {
            let chunks = SyncChunks(packet.bytes, range: range, isSized: true)
            if let error = chunks.failure {
                current.isDamaged = true
                capabilities[own].phase = .receiving(current)
                throw Refusal(.malformed, node: donor, wire: error)
            }
            count = chunks.contents.count
        }
        current.parts += 1
        current.chunks = current.chunks.flatMap { sum in count.map { sum + $0 } }
        capabilities[own].phase = .receiving(current)
        // The field has 32 bits, but modules use only the lower 16.
        let version = layout.syncVersion >= 2 ? Int16(truncatingIfNeeded: sync.dataVersion) : nil
        actions.append(
            .applySync(
                SyncPart(
                    packet: packet.bytes.array, header: packet.header, capability: capabilities[own].name, donor: donor,
                    dataVersion: version, chunks: range, count: count)
            ))
    }

    mutating func takeSyncEnd(
        _ end: SyncEnd, _ index: Int, _ layout: ClustererLayout, _ packet: RawSpan
    ) throws(Refusal) {
        let donor = table[index].id
        let (own, reception) = try reception(end.capability, packet, donor)
        guard !reception.isEnded, end.chunkCount >= 0 else { throw Refusal(.unexpectedSync, node: donor) }
        // The request may have reached a later run of the node, which answers although it has no data (CL-89).
        let hasData = capabilities[own].isInsistent || table[index].canDonate(capabilities[own].name)
        guard hasData else { return failSync(own, .donorLost) }
        var current = reception
        current.isEnded = true
        if layout.syncVersion >= 3 { current.announced = Int(end.chunkCount) }
        capabilities[own].phase = .receiving(current)
        settleSync(own)
    }

    /// Returns the capability index and the state of the sync that a received packet belongs to (RX-27).
    private func reception(_ capability: Text, _ packet: RawSpan, _ donor: Int32) throws(Refusal) -> (Int, Reception) {
        guard let name = try? capability.bytes(in: packet),
            let own = capabilities.firstIndex(where: { $0.name.isEqual(to: name) })
        else { throw Refusal(.unexpectedSync, node: donor) }
        switch capabilities[own].phase {
        case .requested(donor, _): return (own, Reception(donor, at: now))
        case .receiving(let reception) where reception.donor == donor: return (own, reception)
        default: throw Refusal(.unexpectedSync, node: donor)
        }
    }

    /// Call this when the handler has processed a sync packet: once for each ``ClusterAction/applySync(_:)``, in order.
    /// - Parameter chunks: the number of chunks that were applied. If the total is too low, the sync fails.
    public mutating func syncApplied(_ name: WireName, chunks: Int, at now: Instant) {
        self.now = now
        guard let index = capabilities.firstIndex(where: { $0.name == name }),
            case .receiving(var reception) = capabilities[index].phase, reception.appliedParts < reception.parts
        else { return }
        reception.appliedParts += 1
        reception.lastAt = Swift.max(reception.lastAt, now.nanoseconds)
        reception.appliedChunks += Swift.max(0, Swift.min(chunks, Int(Int32.max)))
        if reception.toldAt == .min || now.nanoseconds >= reception.toldAt.adding(1_000_000_000) {
            reception.toldAt = now.nanoseconds
            let step = SyncStep.progressed(from: reception.donor, chunks: reception.appliedChunks)
            actions.append(.event(.sync(name, step)))
        }
        capabilities[index].phase = .receiving(reception)
        settleSync(index)
        settle()
    }

    /// Call this when the handler cannot apply the data of a sync. The member then asks another donor.
    public mutating func syncRefused(_ name: WireName, at now: Instant) {
        self.now = now
        guard let index = capabilities.firstIndex(where: { $0.name == name }), capabilities[index].phase.donor != nil
        else { return }
        failSync(index, .refused)
    }

    private mutating func settleSync(_ index: Int) {
        guard case .receiving(let reception) = capabilities[index].phase, reception.isEnded,
            reception.parts == reception.appliedParts
        else { return }
        if reception.isComplete {
            finishSync(index, from: reception.donor, chunks: reception.appliedChunks)
        } else {
            failSync(index, .incomplete)
        }
    }

    private mutating func finishSync(_ index: Int, from donor: Int32?, chunks: Int) {
        capabilities[index].phase = .idle
        capabilities[index].tried = SortedIDs()
        capabilities[index].isSynced = true
        releaseHeld(index)
        actions.append(.event(.sync(capabilities[index].name, .finished(from: donor, chunks: chunks))))
        if capabilities[index].announcedState { announce(index) }
    }

    /// Ends a failed sync, then tries again: at once with another node, or later with the same one.
    private mutating func failSync(_ index: Int, _ failure: SyncFailure) {
        guard let donor = capabilities[index].phase.donor else { return }
        releaseHeld(index)
        actions.append(.event(.sync(capabilities[index].name, .failed(from: donor, failure))))
        guard capabilities[index].configuration.repeatsSyncs else { return stopSync(index) }
        capabilities[index].tried.insert(donor)
        let next = self.donor(for: capabilities[index])
        let isRepeated = next.map { capabilities[index].tried.contains($0) } ?? false
        let pause = configuration.timing.syncTimeout.wholeNanoseconds
        capabilities[index].phase = .waiting(
            since: now.nanoseconds,
            notBefore: isRepeated && failure != .timeout ? now.nanoseconds.adding(pause) : .min)
        if isRepeated { capabilities[index].tried = SortedIDs() }
        requestPendingSyncs()
        if case .waiting = capabilities[index].phase {
            actions.append(.event(.sync(capabilities[index].name, .waiting)))
        }
    }

    mutating func stopSync(_ index: Int) {
        guard capabilities[index].phase != .idle else { return }
        capabilities[index].phase = .idle
        releaseHeld(index)
    }

    /// Holds back a packet until the sync of its capability ends (RX-14, RX-27).
    mutating func hold(_ delivery: Delivery, at index: Int) {
        // Besides its content, each packet takes about 128 bytes of memory.
        let cost = delivery.packet.count + 128
        guard capabilities[index].heldBytes + cost <= configuration.limits.heldBytes else {
            note(Refusal(.heldTooMuch, node: delivery.source))
            failSync(index, .heldTooMuch)
            actions.append(.deliver(delivery))
            return
        }
        capabilities[index].heldBytes += cost
        capabilities[index].held.append(delivery)
        capabilities[index].held[capabilities[index].held.count - 1].wasHeld = true
    }

    private mutating func releaseHeld(_ index: Int) {
        actions += capabilities[index].held.map { .deliver($0) }
        capabilities[index].held = []
        capabilities[index].heldBytes = 0
    }
}
