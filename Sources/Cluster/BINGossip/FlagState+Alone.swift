package import BINMessages
package import BINWire

// A node can own a flag without a majority (GS-65). Such a node renews its lease like any owner, so the
// voters take it over as they return. The other nodes leave it time for that (GS-66).

/// The reason why a node owns a flag without a majority.
package enum LoneOwnership: Sendable {
    /// No other node may ask for the flag. If one has it all the same, this node gives way.
    case unrivalled
    /// An operator has ordered it. Other owners give way.
    case ordered
}

extension FlagState {
    package mutating func setAlone(_ lone: LoneOwnership?, at now: Instant, random: inout SeededRandom) {
        guard isLent, configuration.admitsLoneOwner, lone != self.lone else { return }
        expire(at: now, &random)
        self.lone = lone
        guard isAlone, heldFence == nil else { return }
        withdraw(at: now, &random)
        askAt = now.nanoseconds
    }

    /// Sets how long this node waits for an owner whose lease has run out, before it asks for the flag.
    package mutating func setPatience(_ patience: Duration, at now: Instant, random: inout SeededRandom) {
        let former = exchange(&self.patience, with: patience.wholeNanoseconds)
        let isWaiting = unreturnedUntil != nil && heldFence == nil && request == nil && isReady
        if self.patience < former, isWaiting { askAt = Swift.min(askAt, now.nanoseconds.adding(turn(&random))) }
    }

    func isDecided(at now: Instant) -> Bool { !isLent || (heldUntil ?? lastOwner?.until ?? .min) > now.nanoseconds }

    mutating func takeAlone(_ fence: UInt64, at now: Instant) {
        (heldFence, heldUntil, requests) = (fence, now.nanoseconds, [])
        ask(.renew, fence, at: now)
        effects.append(.acquired(fence: fence))
    }

    /// Renews the lease. An ordered owner first exceeds the number of a rival, who then gives way.
    mutating func renew(_ fence: UInt64, at now: Instant, generation: Int32) {
        let isOutbid = lone == .ordered && rivalFence > fence && outbidAt <= now.nanoseconds
        guard isOutbid, let higher = nextFence(at: now, generation: generation) else {
            return ask(.renew, fence, at: now)
        }
        // Two ordered owners would otherwise exceed each other as fast as their messages travel.
        outbidAt = now.nanoseconds.adding(timing.promise)
        takeAlone(higher, at: now)
    }

    /// Call this with each request of another node.
    mutating func watchForLoneOwner(
        _ purpose: GossipMessage.LeasePurpose, _ fence: UInt64, of other: Int32, at now: Instant,
        _ random: inout SeededRandom
    ) {
        guard configuration.admitsLoneOwner, rank(other) != nil, Self.isPlausible(fence, at: now) else { return }
        switch purpose {
        case .ask: break
        // A renewal at once is the objection for which the candidate waits.
        case .acquire: if isAlone, heldFence != nil { askAt = now.nanoseconds }
        case .renew:
            if let heldFence {
                guard lone != .ordered else { return noteRival(fence, at: now) }
                guard fence > heldFence || !isDecided(at: now) else { return }
                giveUp(.outranked(by: other), for: nil, at: now, random: &random)
            } else {
                withdraw(at: now, &random)
            }
            lastOwner = (other, fence, now.nanoseconds.adding(timing.promise))
            unreturnedUntil = lastOwner?.until
        case .release, .offer:
            guard let last = lastOwner, last.node == other, last.fence <= fence, last.until > now.nanoseconds else {
                return
            }
            lastOwner?.until = now.nanoseconds
            unreturnedUntil = nil
            askAt = Swift.min(askAt, now.nanoseconds.adding(turn(&random)))
        }
    }

    private mutating func noteRival(_ fence: UInt64, at now: Instant) {
        hear(fence, at: now)
        rivalFence = Swift.max(rivalFence, fence)
        if outbidAt <= now.nanoseconds { askAt = now.nanoseconds }
    }

    /// Returns whether a candidate must repeat a request that a majority has granted. A node that has not heard of an
    /// owner for a while may have been away, and a lone owner may have the flag.
    mutating func awaitsObjection(to request: Request, at now: Instant) -> Bool {
        guard configuration.admitsLoneOwner, heldFence == nil,
            (lastOwner?.until ?? .min).adding(timing.promise) < now.nanoseconds
        else { return false }
        if let grantedAt, now.nanoseconds < grantedAt.adding(4 * timing.promise) {
            return request.sentAt < grantedAt.adding(timing.step / 2)
        }
        grantedAt = now.nanoseconds
        askAt = now.nanoseconds.adding(timing.step / 2)
        candidacyStart = askAt
        return true
    }
}
