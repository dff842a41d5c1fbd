package import BINMessages
package import BINWire

// Leases ensure that at most one node owns a flag with the policy `quorum` (GS-33 to GS-35).
//
// A voter promises a flag to one node at a time. Any two majorities have a voter in common, so a new owner gets its
// majority only after the earlier promise has ended. The earlier owner stops even before that, because it counts the
// lease from the time of its request.

/// The durations that leases use, in nanoseconds.
package struct LeaseTiming: Sendable {
    /// How long a voter keeps a promise.
    let promise: Int64
    /// How long an owner relies on a promise. This is shorter, because the owner's clock may be slow.
    let ownership: Int64
    /// The unit of pauses and timeouts: a tenth of a lease.
    let step: Int64

    package init(_ timing: GossipTiming) {
        promise = Swift.max(10, timing.lease.wholeNanoseconds)
        ownership = Int64(Double(promise) * (1 - 2 * timing.clockDrift))
        step = promise / 10
    }

    var renewal: Int64 { 2 * step }

    /// Returns the time at which all promises made before `time` have ended, with a reserve for slow clocks.
    func end(ofLeasesAt time: Int64) -> Int64 { time.adding(promise).adding(promise / 4) }
}

/// An action that the caller of a ``FlagState`` must perform.
package enum LeaseEffect: Hashable, Sendable {
    /// Write the state to disk before the next effects.
    case store
    /// Write the state to disk. No promise depends on that, so the next effects need not wait.
    case storeLater
    /// Send a LEASE_REQ to all other voters.
    case ask(GossipMessage.LeasePurpose, sequence: Int32, fence: UInt64)
    /// Send a LEASE_REQ to one node, which can then take the flag before others.
    case offer(to: Int32, fence: UInt64)
    case acquired(fence: UInt64)
    case lost(FlagLossReason)
}

extension FlagState {
    /// When ``tick(at:generation:random:)`` must be called next, in nanoseconds.
    package var nextTick: Int64 { Swift.min(nextRequest, isReady ? electorate?.nextPoll ?? .max : .max) }

    private var nextRequest: Int64 {
        let canAsk = isVoter && !isReady || heldFence != nil || (isCandidate && rank(node) != nil)
        return Swift.min(isLent && canAsk ? askAt : .max, expiry ?? .max)
    }

    /// Requests, renews or ends the lease, as far as this is due.
    package mutating func tick(at now: Instant, generation: Int32, random: inout SeededRandom) {
        expire(at: now, &random)
        poll(at: now)
        guard nextRequest <= now.nanoseconds else { return }
        if isAlone, now.nanoseconds >= silentUntil { isReady = true }
        if isVoter, !isReady {
            learn(at: now)
        } else if let heldFence {
            renew(heldFence, at: now, generation: generation)
        } else if let request, now.nanoseconds < candidacyStart.adding(candidacyTime) {
            ask(.acquire, request.fence, at: now)
        } else if request != nil {
            noteSetback(missingVotes)
            withdraw(at: now, &random)
        } else if let vote, vote.holder != node, vote.until > now.nanoseconds {
            failures = 0
            askAt = vote.until.adding(turn(&random))
        } else if let lastOwner, lastOwner.until > now.nanoseconds {
            askAt = lastOwner.until.adding(turn(&random))
        } else if let end = unreturnedUntil?.adding(patience), end > now.nanoseconds, !isAlone {
            askAt = end.adding(turn(&random))
        } else if let fence = nextFence(at: now, generation: generation) {
            candidacyStart = now.nanoseconds
            if isAlone { takeAlone(fence, at: now) } else { ask(.acquire, fence, at: now) }
        } else {
            askAt = .max
        }
    }

    /// Asks the voters for their lists, as long as an earlier list is in force (GS-58).
    private mutating func poll(at now: Instant) {
        guard isReady, var voters = electorate, voters.nextPoll <= now.nanoseconds else { return }
        if voters.beginPoll(of: node, timing, at: now.nanoseconds) { effects.append(.store) }
        electorate = voters
        effects.append(.ask(.ask, sequence: voters.poll, fence: 0))
    }

    /// Ends the ownership if its time is over. Must come before everything else that happens at a time, because a late
    /// answer could otherwise revive a lease after another node has owned the flag.
    mutating func expire(at now: Instant, _ random: inout SeededRandom) {
        guard let expiry, let fence = heldFence, expiry <= now.nanoseconds else { return }
        let hasAsked = request.map { $0.sentAt.adding(2 * timing.renewal) > now.nanoseconds } ?? false
        noteSetback(!isLent ? .outside : hasAsked && requests.count > 2 ? missingVotes : .paused)
        end(.leaseExpired, at: now)
        if isLent { returnPromises(fence, at: now) }
        askAt = now.nanoseconds.adding(pause(&random))
    }

    /// Sets whether this node takes the flag if no other node owns it. An owner keeps the flag until it calls
    /// ``giveUp(_:for:at:random:)``.
    package mutating func setCandidate(_ isCandidate: Bool, at now: Instant, random: inout SeededRandom) {
        guard isCandidate != self.isCandidate else { return }
        self.isCandidate = isCandidate
        guard heldFence == nil else { return }
        if request != nil { withdraw(at: now, &random) }
        if isReady || !isVoter { askAt = now.nanoseconds.adding(turn(&random)) }
    }

    /// Gives up the flag, or withdraws a pending request for it.
    /// - Parameter successor: the node that should take the flag; nil for the first candidate that asks.
    package mutating func giveUp(
        _ reason: FlagLossReason, for successor: Int32?, at now: Instant, random: inout SeededRandom
    ) {
        guard let fence = heldFence ?? request?.fence else { return }
        if heldFence != nil { end(reason, at: now) }
        guard isLent else { return }
        returnPromises(fence, at: now)
        if let successor { effects.append(.offer(to: successor, fence: fence)) }
        // Gives the others time to take the flag first.
        askAt = now.nanoseconds.adding(timing.promise)
    }

    /// Returns how long this node waits after the flag became free. Preferred nodes wait for a shorter time.
    func turn(_ random: inout SeededRandom) -> Int64 {
        // The last owner has failed, or leaves the flag to the others.
        let skipped = configuration.admitsLoneOwner && lastOwner.map { precedes($0.node, node) } == true ? 1 : 0
        return timing.step / 2 + Int64((rank(node) ?? 0) - skipped) * timing.step
            + Int64(random.below(Int(timing.step / 2) + 1))
    }

    /// Returns how long this node waits after a request without a majority. Candidates that competed fail at about the
    /// same time, so the order of preference decides who is first the next time. If that does not help several times, the
    /// random part grows.
    private func pause(_ random: inout SeededRandom) -> Int64 {
        let spread = timing.step / 2 * Int64(Swift.max(1, Swift.min(failures - 2, 6)))
        return timing.step / 4 + Int64(rank(node) ?? 0) * timing.step + Int64(random.below(Int(spread) + 1))
    }

    private mutating func end(_ reason: FlagLossReason, at now: Instant) {
        lastOwner = (node, heldFence ?? 0, now.nanoseconds)
        unreturnedUntil = nil
        (heldFence, heldUntil, bestSince, requests) = (nil, nil, nil, [])
        effects.append(.lost(reason))
    }

    mutating func withdraw(at now: Instant, _ random: inout SeededRandom) {
        guard let fence = request?.fence else { return }
        failures += 1
        returnPromises(fence, at: now)
        askAt = now.nanoseconds.adding(pause(&random))
    }

    private mutating func returnPromises(_ fence: UInt64, at now: Instant) {
        requests = []
        returned = (fence, timing.end(ofLeasesAt: now.nanoseconds))
        effects.append(.ask(.release, sequence: takeSequence(), fence: fence))
        free(fence, of: node, at: now)
    }

    mutating func ask(_ purpose: GossipMessage.LeasePurpose, _ fence: UInt64, at now: Instant) {
        let sequence = takeSequence()
        requests.removeAll { $0.sentAt.adding(timing.ownership) <= now.nanoseconds }
        requests.append(Request(sequence: sequence, fence: fence, sentAt: now.nanoseconds))
        if purpose == .acquire { sent = sent.suffix(Self.mostSent - 1) + [(sequence, now.nanoseconds)] }
        // Without a majority of answers until then, the node asks again, or ends its candidacy.
        askAt = now.nanoseconds.adding(timing.step)
        effects.append(.ask(purpose, sequence: sequence, fence: fence))
        if isVoter { count(vote(for: node, purpose, fence, at: now), of: node, for: requests.count - 1, at: now) }
        // The next request must have a higher number, even if this node does not vote.
        hear(fence, at: now)
    }

    private mutating func takeSequence() -> Int32 {
        sequence = sequence == .max ? 1 : sequence == Electorate.firstPoll - 1 ? .min : sequence + 1
        return sequence
    }

    // MARK: Voting

    /// Handles a request of another node.
    /// - Returns: the answer; nil if this node does not vote on the flag, or if the request needs no answer.
    package mutating func takeRequest(
        _ purpose: GossipMessage.LeasePurpose, _ fence: UInt64, sequence: Int32, from other: Int32, at now: Instant,
        random: inout SeededRandom
    ) -> GossipMessage.LeaseOutcome? {
        guard isLent else { return nil }
        expire(at: now, &random)
        if purpose == .renew || (purpose == .acquire && fence == renewal.fence) {
            guard (fence, sequence) > renewal else { return nil }
            renewal = (fence, sequence)
        }
        watchForLoneOwner(purpose, fence, of: other, at: now, &random)
        switch purpose {
        case .ask: return isVoter ? (isReady ? .granted : .notReady) : nil
        case .acquire, .renew:
            if request != nil {
                // Of two nodes that ask at the same time, the less preferred one gives way.
                if heldFence == nil, precedes(other, node) {
                    noteSetback(.preferred(other))
                    withdraw(at: now, &random)
                }
            } else if heldFence == nil, let returned, returned.until > now.nanoseconds {
                // A promise that a voter still keeps for this node would stand in the other node's way.
                effects.append(.ask(.release, sequence: takeSequence(), fence: returned.fence))
            }
            if purpose == .renew, request == nil { (answerTime, sent) = (0, []) }
            if purpose == .acquire { leaveTime(to: other, at: now) }
            return isVoter ? vote(for: other, purpose, fence, at: now) : nil
        case .release:
            guard free(fence, of: other, at: now), isCandidate, heldFence == nil, request == nil else { return nil }
            askAt = now.nanoseconds.adding(turn(&random))
            leaveTime(to: other, at: now)
        case .offer:
            guard rank(other) != nil, isCandidate, isReady || !isVoter, heldFence == nil, request == nil else {
                return nil
            }
            free(fence, of: other, at: now)
            // Lets the messages that free the flag reach the other voters first.
            askAt = now.nanoseconds.adding(timing.step / 20)
        }
        return nil
    }

    /// Where answers are slow, lets a preferred candidate finish. Otherwise each would outbid the other for ever.
    private mutating func leaveTime(to other: Int32, at now: Instant) {
        guard isSlow, heldFence == nil, request == nil, isReady, precedes(other, node) else { return }
        askAt = Swift.max(askAt, now.nanoseconds.adding(Swift.min(candidacyTime, timing.promise)))
    }

    private mutating func vote(
        for other: Int32, _ purpose: GossipMessage.LeasePurpose, _ fence: UInt64, at now: Instant
    ) -> GossipMessage.LeaseOutcome {
        guard isReady else { return .notReady }
        guard rank(other) != nil, FlagState.isPlausible(fence, at: now) else { return .refused }
        // Otherwise a preferred node that never gets a majority could keep this one from its turn.
        if isAlone, isCandidate, purpose == .acquire { return .refused }
        if let vote {
            guard vote.holder == other || vote.until <= now.nanoseconds else { return .refused }
            // A late renewal of an earlier lease. If it took the place of the present promise, a late release of that lease
            // would end this promise.
            guard vote.holder != other || vote.fence <= fence else { return .refused }
        }
        let isRepeated = vote?.holder == other && vote?.fence == fence
        // An owner can renew its lease even if this voter has heard of a higher number, from a request that failed.
        guard purpose == .renew || isRepeated || fence > highestFence else { return .refused }
        vote = Vote(holder: other, fence: fence, until: now.nanoseconds.adding(timing.promise))
        hear(fence, at: now)
        if !isRepeated { effects.append(.store) }
        return .granted
    }

    /// Ends a promise of this voter.
    /// - Returns: false if the voter had made no such promise.
    @discardableResult
    private mutating func free(_ fence: UInt64, of holder: Int32, at now: Instant) -> Bool {
        guard let vote, vote.holder == holder, vote.fence <= fence else { return false }
        self.vote = nil
        hear(fence, at: now)
        effects.append(.storeLater)
        return true
    }

    /// Prepares this node to vote after a restart without stored data (GS-35). The node waits until all leases that it
    /// may have granted have ended. Only then does it ask the other voters for their highest fencing numbers, because
    /// these can still rise before.
    private mutating func learn(at now: Instant) {
        guard now.nanoseconds >= silentUntil else {
            askAt = silentUntil
            return
        }
        effects.append(.ask(.ask, sequence: takeSequence(), fence: 0))
        firstQuestion = firstQuestion ?? sequence
        askAt = now.nanoseconds.adding(timing.step)
        if configuration.electors == [node] { isReady = true }
    }
}
