package import BINMessages
package import BINWire

// An operator can let a node own a flag without a majority (GS-65). Such a node renews its lease like any owner, so the
// voters take it over as they return. The other nodes leave it time for that (GS-66).

extension FlagState {
    package mutating func setAlone(_ isAlone: Bool, at now: Instant, random: inout SeededRandom) {
        guard isLent, configuration.admitsLoneOwner, isAlone != self.isAlone else { return }
        expire(at: now, &random)
        self.isAlone = isAlone
        guard isAlone, heldFence == nil else { return }
        withdraw(at: now, &random)
        askAt = now.nanoseconds
    }

    func isDecided(at now: Instant) -> Bool { !isLent || (heldUntil ?? lastOwner?.until ?? .min) > now.nanoseconds }

    mutating func takeAlone(_ fence: UInt64, at now: Instant) {
        (heldFence, heldUntil) = (fence, now.nanoseconds)
        ask(.renew, fence, at: now)
        effects.append(.acquired(fence: fence))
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
            if heldFence == nil {
                withdraw(at: now, &random)
            } else if isDecided(at: now) {
                return
            } else {
                giveUp(.outranked(by: other), for: nil, at: now, random: &random)
            }
            lastOwner = (other, fence, now.nanoseconds.adding(timing.promise))
        case .release, .offer:
            guard let last = lastOwner, last.node == other, last.fence <= fence, last.until > now.nanoseconds else {
                return
            }
            lastOwner?.until = now.nanoseconds
            askAt = Swift.min(askAt, now.nanoseconds.adding(turn(&random)))
        }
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
