package import BINMessages
package import BINWire

/// The state of a flag on this node, both as a possible owner and as a voter. If the flag has leases, `FlagState+Lease`
/// implements them (GS-33 to GS-35).
package struct FlagState: Sendable {
    package let configuration: FlagConfiguration
    let node: Int32
    let timing: LeaseTiming

    /// The highest fencing number of this flag that this node has used, granted or received.
    package internal(set) var highestFence: UInt64 = 0

    /// The fencing number under which this node owns the flag; nil if this node does not own it.
    package internal(set) var heldFence: UInt64?
    /// When this node's lease ends, by this node's clock in nanoseconds; nil without a lease.
    var heldUntil: Int64?
    /// Since when this node has met the conditions for taking the flag (GS-29), in nanoseconds; nil if it does not meet
    /// them.
    var bestSince: Int64?

    /// Whether this node takes the flag if no other node owns it.
    var isCandidate = true
    /// This node's pending requests for a lease on the flag, or for its renewal, oldest first. All have the same fencing
    /// number.
    var requests: [Request] = []
    /// When this node first asked with that number, in nanoseconds.
    var candidacyStart: Int64 = 0
    /// The latest requests of candidacies, also of those that have ended.
    var sent: [(sequence: Int32, at: Int64)] = []
    /// The longest time that an answer to one of them has taken since the flag last had an owner (GS-60).
    var answerTime: Int64 = 0
    /// The voters whose answers have come too late since the last setback.
    var lateVoters: Set<Int32> = []
    /// The latest lease that expired, or the latest candidacy that failed.
    package internal(set) var setback: LeaseSetback?
    /// The time at which this node requests or renews the lease, in nanoseconds.
    var askAt: Int64
    /// The fencing number that this node returned last, and the time until which a voter that missed this can keep its
    /// promise.
    var returned: (fence: UInt64, until: Int64)?
    /// The number of requests without a majority since this node last owned the flag or knew its owner.
    var failures = 0
    /// The number of the latest request. It starts at a random number, because answers to an earlier process run can
    /// still arrive.
    var sequence: Int32

    /// The reason why this node owns the flag without a majority; nil if it needs one (GS-65).
    var lone: LoneOwnership?
    /// The highest number with which another node has renewed while this one was ordered to own the flag.
    var rivalFence: UInt64 = 0
    /// The earliest time at which this node exceeds that number again, in nanoseconds.
    var outbidAt = Int64.min
    /// The end of the lease of another node that has not returned it in time, in nanoseconds.
    var unreturnedUntil: Int64?
    /// How long this node leaves the flag to that node afterwards, in nanoseconds (GS-67).
    var patience: Int64 = 0
    /// The node that has owned the flag last, and the time until which it may still do so, in nanoseconds.
    var lastOwner: (node: Int32, fence: UInt64, until: Int64)?
    /// When a majority has granted a request that was not used, because a lone owner might still object (GS-66).
    var grantedAt: Int64?

    /// The lease on the flag that this node granted last.
    var vote: Vote?
    /// The fencing number and the request number of the latest renewal that this voter received. Earlier requests are
    /// late, and would only block the flag after its owner has failed.
    var renewal: (fence: UInt64, sequence: Int32) = (0, 0)
    /// Whether this node may vote. If it lost its data in a restart, it must first learn of its earlier grants (GS-35).
    package internal(set) var isReady: Bool
    /// The time before which this node must not vote after it lost its data in a restart, in nanoseconds.
    var silentUntil: Int64
    /// The number of the first question about earlier grants.
    var firstQuestion: Int32?
    /// The voters that answered these questions.
    var learned: Set<Int32> = []
    /// Whether one of these voters was ready, and so knows all quorums in force.
    var hasLearnedQuorums = false
    /// The quorums in force; nil if all nodes have the same voters.
    package internal(set) var electorate: Electorate?

    /// The effects of the last calls. The caller performs them in this order, and removes them.
    package var effects: [LeaseEffect] = []

    struct Request: Hashable, Sendable {
        var sequence: Int32
        var fence: UInt64
        var sentAt: Int64
        var grants: Set<Int32> = []
        var refusals: [Int32: GossipMessage.LeaseOutcome] = [:]
        /// The quorums that the granting voters named.
        var quorums: [Quorum] = []
    }

    struct Vote: Hashable, Sendable {
        var holder: Int32
        var fence: UInt64
        var until: Int64
    }

    package init(
        _ configuration: FlagConfiguration, node: Int32, timing: LeaseTiming,
        memory: (flag: WireName, highestFence: UInt64, holder: Int32)?, quorums: [Quorum] = [], startedAt: Int64,
        random: inout SeededRandom
    ) {
        self.configuration = configuration
        self.node = node
        self.timing = timing
        let over = timing.end(ofLeasesAt: startedAt)
        silentUntil = over
        askAt = startedAt
        sequence = Int32(random.below(1 << 30))
        isReady = memory != nil
        if configuration.followsVoters, isLent {
            electorate = Electorate(
                configuration.electors, stored: memory.map { _ in quorums }, poll: Electorate.firstPoll + sequence / 2,
                at: startedAt)
            sequence = .min + sequence / 2
            // Others end an earlier list once this node names the new one, so it must outlast a return to the earlier list.
            if memory != nil, electorate?.all != quorums { effects.append(.store) }
        }
        if let memory {
            highestFence = memory.highestFence
            if memory.holder > 0 { vote = Vote(holder: memory.holder, fence: memory.highestFence, until: over) }
        }
    }

    /// The data to keep for the next start; nil while the earlier grants are unknown. Otherwise the next run would trust
    /// incomplete data.
    package var memory: (flag: WireName, highestFence: UInt64, holder: Int32)? {
        guard isReady || !isVoter else { return nil }
        return (configuration.name, highestFence, vote?.holder ?? 0)
    }

    var request: Request? { requests.last }
    var isAlone: Bool { lone != nil }

    /// When this node's ownership ends without a renewal; nil if it does not.
    var expiry: Int64? { isAlone ? nil : heldUntil }

    /// Whether this node answers requests. While voters change, others may need a node that its own list has lost (GS-55).
    var isVoter: Bool { isLent && (configuration.followsVoters || configuration.electors.contains(node)) }

    /// The nodes to which requests go.
    package var addressees: [Int32] { electorate?.addressees ?? Array(configuration.electors.prefix(32)) }

    /// Whether owning the flag requires a lease from a majority of voters.
    var isLent: Bool { configuration.policy == .quorum && !configuration.isExternal }

    /// Returns the position of a node among the preferred nodes, counted from 0; nil if it cannot own the flag.
    func rank(_ node: Int32) -> Int? { configuration.preferred.firstIndex(of: node) }

    /// Returns the fencing number if this node owns the flag at this time, otherwise nil.
    package func owned(at now: Instant) -> UInt64? {
        if let expiry, expiry <= now.nanoseconds { return nil }
        return heldFence
    }

    /// Returns a fencing number higher than all known ones (GS-28); nil if none is left or the node's ID is above
    /// 65,535. It contains the ID and the generation of the node, so that no other node or process run uses the same
    /// number.
    func nextFence(at now: Instant, generation: Int32) -> UInt64? {
        // The counter has 256 steps per second, so that quick changes of the owner do not carry it ahead of the clock.
        let counter = Swift.max((highestFence >> 24) + 1, Swift.min(UInt64(clamping: now.unixSeconds), 1 << 32) << 8)
        guard counter < 1 << 40, node > 0, node < 1 << 16 else { return nil }
        return counter << 24 | UInt64(UInt32(bitPattern: node)) << 8 | UInt64(UInt32(bitPattern: generation) & 0xFF)
    }

    /// Whether the counter of a fencing number is at most two years ahead of the clock (GS-7).
    static func isPlausible(_ fence: UInt64, at now: Instant) -> Bool {
        Int64(fence >> 32) <= now.unixSeconds.adding(63_072_000)
    }

    mutating func hear(_ fence: UInt64, at now: Instant) {
        guard FlagState.isPlausible(fence, at: now) else { return }
        highestFence = Swift.max(highestFence, fence)
    }

    /// Forgets a fencing number from a time when this node's clock was far ahead. The node must then learn of earlier
    /// grants again before it votes (GS-35).
    mutating func forgetImplausibleFence(at now: Instant) {
        guard !FlagState.isPlausible(highestFence, at: now) else { return }
        (highestFence, vote, isReady, learned) = (0, nil, false, [])
        (hasLearnedQuorums, firstQuestion) = (false, nil)
        silentUntil = timing.end(ofLeasesAt: now.nanoseconds)
    }
}
