public import BINMessages
import BINWire

// Connects the leases of flags (`FlagState+Lease`) to the gossip: sends their messages and announces owners.

extension GossipMember {
    /// Calls `body` with the state of a flag, then performs the effects.
    @discardableResult
    mutating func withLease<Result>(_ index: Int, _ body: (inout FlagState, inout SeededRandom) -> Result) -> Result {
        let result = body(&flags[index], &random)
        let effects = flags[index].effects
        flags[index].effects = []
        for effect in effects {
            switch effect {
            case .store: requireStore(for: index)
            case .storeLater: mustStore = true
            case .ask(let purpose, let sequence, let fence):
                for voter in flags[index].addressees {
                    sendLeaseRequest(purpose, index, sequence, fence, to: voter)
                }
            case .offer(let node, let fence): sendLeaseRequest(.offer, index, 0, fence, to: node)
            case .acquired(let fence): announce(index, fence)
            case .lost(let reason): announceLoss(index, reason)
            }
        }
        return result
    }

    mutating func requireStore(for index: Int) {
        mustStore = true
        unstored.insert(flags[index].configuration.name)
    }

    private mutating func sendLeaseRequest(
        _ purpose: GossipMessage.LeasePurpose, _ index: Int, _ sequence: Int32, _ fence: UInt64, to node: Int32
    ) {
        guard node != configuration.node, let slot = table.slot(of: node) else { return }
        let message = GossipMessage.leaseRequest(
            sequence: sequence, purpose: purpose, flag: flags[index].configuration.name, fence: fence)
        send(message, toMember: slot, isStream: false)
    }

    mutating func tickLeases() {
        let (now, generation) = (now, generation)
        for index in flags.indices where flags[index].nextTick <= now.nanoseconds {
            withLease(index) { $0.tick(at: now, generation: generation, random: &$1) }
        }
    }

    mutating func takeLeaseRequest(
        _ sequence: Int32, _ purpose: GossipMessage.LeasePurpose, _ flag: WireName, _ fence: UInt64, _ origin: Origin
    ) {
        guard let index = index(of: flag) else { return }
        let now = now
        let outcome = withLease(index) {
            $0.takeRequest(purpose, fence, sequence: sequence, from: origin.node, at: now, random: &$1)
        }
        guard let outcome else { return }
        let quorums = sequence < 0 ? flags[index].electorate?.all : nil
        let message = GossipMessage.leaseAnswer(
            sequence: sequence, outcome: outcome, flag: quorums.map(flag.followed) ?? flag,
            highestFence: flags[index].highestFence)
        answer(message, to: origin)
    }

    mutating func takeLeaseAnswer(
        _ sequence: Int32, _ outcome: GossipMessage.LeaseOutcome, _ flag: WireName, _ highestFence: UInt64,
        _ origin: Origin
    ) {
        guard
            let index = index(of: flag)
                ?? flags.firstIndex(where: { flag.quorums(after: $0.configuration.name) != nil })
        else { return }
        let (now, quorums) = (now, flag.quorums(after: flags[index].configuration.name))
        withLease(index) {
            $0.takeAnswer(
                outcome, highestFence, quorums: quorums, sequence: sequence, from: origin.node, at: now, random: &$1)
        }
    }

    // MARK: Control by the caller

    /// Sets whether this node takes a flag with the policy `quorum` if no other node owns it. Call ``giveUp(_:for:at:)``
    /// to also give up a flag that the node owns.
    public mutating func setCandidate(_ isCandidate: Bool, for flag: WireName, at now: Instant) {
        self.now = now
        guard !hasLeft, let index = index(of: flag) else { return }
        // Other nodes must know, because an owner hands the flag back only to a candidate.
        try? change(GossipKey.unavailable(flag), to: isCandidate ? nil : [], at: now)
        withLease(index) { $0.setCandidate(isCandidate, at: now, random: &$1) }
        finish()
    }

    /// Whether this node takes the flag if no other node owns it.
    public func isCandidate(for flag: WireName) -> Bool { index(of: flag).map { flags[$0].isCandidate } ?? false }

    /// Sets whether this node takes and keeps a flag without a majority (GS-65).
    package mutating func setAlone(_ lone: LoneOwnership?, for flag: WireName, at now: Instant) {
        self.now = now
        guard !hasLeft, let index = index(of: flag) else { return }
        withLease(index) { $0.setAlone(lone, at: now, random: &$1) }
        finish()
    }

    /// Sets how long this node waits for an owner whose lease has run out, before it asks for the flag (GS-67).
    package mutating func setPatience(_ patience: Duration, for flag: WireName, at now: Instant) {
        self.now = now
        guard !hasLeft, let index = index(of: flag) else { return }
        withLease(index) { $0.setPatience(patience, at: now, random: &$1) }
        finish()
    }

    /// Returns whether a majority has granted this node's lease on a flag, or another node owns the flag.
    package func isDecided(_ flag: WireName, at now: Instant) -> Bool {
        index(of: flag).map { flags[$0].isDecided(at: now) } ?? true
    }

    /// Returns the quorums that a lease on a flag needs now, the configured one first.
    package func quorums(of flag: WireName) -> [Quorum] {
        guard let index = index(of: flag), flags[index].isLent else { return [] }
        return flags[index].electorate?.all ?? [Quorum(majorityOf: flags[index].configuration.electors)]
    }

    /// Returns whether any node has asked for a flag, as far as this node knows.
    package func wasRequested(_ flag: WireName) -> Bool { index(of: flag).map { flags[$0].highestFence > 0 } ?? false }

    /// Returns how long this node still owns a flag without a renewal; nil if it does not own it. An ownership without a
    /// lease always has a whole one left.
    package func remainingLease(on flag: WireName, at now: Instant) -> Duration? {
        guard let index = index(of: flag), flags[index].owned(at: now) != nil else { return nil }
        return flags[index].expiry.map { .nanoseconds($0 - now.nanoseconds) } ?? configuration.timing.lease
    }

    package func setback(of flag: WireName) -> LeaseSetback? { index(of: flag).flatMap { flags[$0].setback } }

    /// Gives up a flag with the policy `quorum`, or one whose owner is chosen outside the gossip.
    /// - Parameter successor: the node that should take the flag; nil for the most preferred candidate.
    public mutating func giveUp(_ flag: WireName, for successor: Int32? = nil, at now: Instant) {
        self.now = now
        guard !hasLeft, let index = index(of: flag) else { return }
        withLease(index) { $0.giveUp(.handedOver, for: successor, at: now, random: &$1) }
        finish()
    }
}

// Answers and the memory have quorums after the name of a flag and a zero byte (GS-56).
extension WireName {
    func followed(by quorums: [Quorum]) -> WireName { WireName(bytes: bytes + [0] + Quorum.text(of: quorums)) }

    func quorums(after flag: WireName) -> [Quorum]? {
        bytes.starts(with: flag.bytes + [0]) ? Quorum.list(bytes.dropFirst(flag.bytes.count + 1)) : nil
    }
}
