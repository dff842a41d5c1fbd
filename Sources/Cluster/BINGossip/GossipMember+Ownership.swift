public import BINMessages
import BINWire

// Ownership of flags (Spec/extensions/gossip.md, ownership).

extension GossipMember {
    func index(of flag: WireName) -> Int? { flags.firstIndex { $0.configuration.name == flag } }

    /// Returns the fencing number under which this node owns a flag; nil if it does not own the flag.
    public func owns(_ flag: WireName, at now: Instant) -> UInt64? {
        index(of: flag).flatMap { flags[$0].owned(at: now) }
    }

    /// Returns the owner of a flag and its fencing number; nil if this node knows of no owner.
    public func owner(of flag: WireName) -> (node: Int32, fence: UInt64)? {
        index(of: flag).flatMap { bestClaim(flags[$0]) }
    }

    func isPresent(_ node: Int32) -> Bool {
        if node == configuration.node { return !hasLeft }
        return table.slot(of: node).map { table.records[$0].isPresent } ?? false
    }

    /// Returns the owner of a flag: the present node that claims it with the highest fencing number.
    private func bestClaim(_ state: FlagState) -> (node: Int32, fence: UInt64)? {
        var best: (node: Int32, fence: UInt64)?
        for node in state.configuration.preferred where isPresent(node) {
            guard let fence = claim(state, of: node), fence > best?.fence ?? 0 else { continue }
            best = (node, fence)
        }
        return best
    }

    private func claim(_ state: FlagState, of node: Int32) -> UInt64? {
        if node == configuration.node { return state.heldFence }
        guard let slot = table.slot(of: node),
            let value = table.records[slot].value(GossipKey.own(state.configuration.name)), value.count == 8
        else { return nil }
        let fence = unsafe value.span.bytes.uint64(uncheckedAt: 0)
        return FlagState.isPlausible(fence, at: now) ? fence : nil
    }

    /// Takes, hands back or gives up flags, depending on which nodes claim them.
    mutating func evaluateFlags() {
        guard !hasLeft else { return }
        for index in flags.indices {
            hearClaims(index)
            guard !flags[index].configuration.isExternal else { continue }
            if flags[index].isLent { handBackLease(index) } else { evaluate(index) }
        }
    }

    private mutating func hearClaims(_ index: Int) {
        for node in flags[index].configuration.preferred where node != configuration.node {
            if let fence = claim(flags[index], of: node) { flags[index].hear(fence, at: now) }
        }
    }

    /// Whether this node may take flags: it has joined, or got no answer for ``GossipTiming/aloneAfter``.
    package func isReady(at now: Instant) -> Bool {
        hasJoined
            || now.nanoseconds.subtractingClamped(startedAt) >= configuration.timing.aloneAfter.wholeNanoseconds
    }

    private mutating func evaluate(_ index: Int) {
        let state = flags[index]
        guard state.rank(configuration.node) != nil else { return }
        if state.heldFence != nil {
            if let best = bestClaim(state), best.node != configuration.node {
                drop(index, .outranked(by: best.node))
            } else if betterNode(state) != nil {
                drop(index, .handedBack)
            }
            return
        }
        let first = state.configuration.preferred.first {
            isPresent($0)
                && !(state.configuration.heedsCandidates
                    && value(GossipKey.unavailable(state.configuration.name), of: $0) != nil)
        }
        let isFirst = first == configuration.node
        guard isReady(at: now), isFirst, bestClaim(state) == nil else {
            flags[index].bestSince = nil
            return
        }
        let since = state.bestSince ?? now.nanoseconds
        flags[index].bestSince = since
        guard now.nanoseconds.subtractingClamped(since) >= configuration.timing.settle.wholeNanoseconds,
            let fence = state.nextFence(at: now, generation: generation)
        else { return }
        acquire(index, fence, until: nil)
    }

    private mutating func handBackLease(_ index: Int) {
        guard flags[index].heldFence != nil, let better = betterNode(flags[index]) else { return }
        let now = now
        withLease(index) { $0.giveUp(.handedBack, for: better, at: now, random: &$1) }
    }

    /// Sets whether this node owns a flag whose owner is chosen outside of the gossip, for example by etcd.
    /// - Parameters:
    ///   - fence: the fencing number of the ownership; nil if this node does not own the flag.
    ///   - until: when the ownership ends, by this node's clock in nanoseconds. To extend it, call this function again.
    package mutating func setExternal(_ flag: WireName, fence: UInt64?, until: Int64, at now: Instant) {
        self.now = now
        guard !hasLeft, let index = flags.firstIndex(where: { $0.configuration.name == flag }),
            flags[index].configuration.isExternal
        else { return }
        if let held = flags[index].heldFence, held != fence { drop(index, .leaseExpired) }
        if let fence, until > now.nanoseconds {
            if flags[index].heldFence == nil {
                acquire(index, fence, until: until)
            } else {
                flags[index].heldUntil = until
            }
        }
        finish()
    }

    /// Returns a node that should get the flag back, because it is preferred and has been alive long enough.
    private func betterNode(_ state: FlagState) -> Int32? {
        guard case .after(let patience) = state.configuration.handBack else { return nil }
        return betterNode(state, aliveFor: patience)
    }

    private func betterNode(_ state: FlagState, aliveFor patience: Duration) -> Int32? {
        guard let rank = state.rank(configuration.node) else { return nil }
        return state.configuration.preferred.prefix(rank).first { node in
            guard let slot = table.slot(of: node), table.records[slot].standing.status == .alive,
                table.records[slot].value(GossipKey.unavailable(state.configuration.name)) == nil
            else { return false }
            return now.nanoseconds.subtractingClamped(table.records[slot].since) >= patience.wholeNanoseconds
        }
    }

    /// Returns the best candidate for a flag among the nodes that are preferred to this one; nil without a candidate.
    package func betterCandidate(for flag: WireName) -> Int32? {
        index(of: flag).flatMap { betterNode(flags[$0], aliveFor: .zero) }
    }

    private mutating func acquire(_ index: Int, _ fence: UInt64, until: Int64?) {
        flags[index].heldFence = fence
        flags[index].heldUntil = until
        flags[index].bestSince = nil
        announce(index, fence)
    }

    /// Tells other nodes and the caller that this node now owns a flag.
    mutating func announce(_ index: Int, _ fence: UInt64) {
        flags[index].hear(fence, at: now)
        // The fencing number must be on disk, so that it is not used again after a restart. That of a lease is on those of the
        // voters.
        if !flags[index].isLent { requireStore(for: index) }
        let name = flags[index].configuration.name
        // If this node's shared state is full, the node still owns the flag, but others do not see it.
        try? change(GossipKey.own(name), to: [UInt8](littleEndian: fence), at: now)
        actions.append(.event(.acquired(name, fence: fence)))
    }

    private mutating func drop(_ index: Int, _ reason: FlagLossReason) {
        flags[index].heldFence = nil
        flags[index].heldUntil = nil
        flags[index].bestSince = nil
        announceLoss(index, reason)
    }

    /// Tells other nodes and the caller that this node no longer owns a flag.
    mutating func announceLoss(_ index: Int, _ reason: FlagLossReason) {
        let name = flags[index].configuration.name
        try? change(GossipKey.own(name), to: nil, at: now)
        actions.append(.event(.lost(name, reason)))
    }

    mutating func giveUpFlags(_ reason: FlagLossReason) {
        for index in flags.indices where flags[index].heldFence != nil {
            if flags[index].isLent {
                let now = now
                withLease(index) { $0.giveUp(reason, for: nil, at: now, random: &$1) }
            } else {
                drop(index, reason)
            }
        }
    }
}
