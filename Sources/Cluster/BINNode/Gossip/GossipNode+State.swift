public import BINGossip
public import BINMessages
package import BINWire
import Logging

extension GossipNode {
    // MARK: Members

    /// All known members including this node, sorted by ID.
    public var members: [GossipMember.Info] { member.members(at: clock.now).sorted { $0.node < $1.node } }

    /// Returns the state of a member, as far as this node knows it; nil if the member is unknown.
    package func info(of node: Int32) -> GossipMember.Info? { member.info(of: node, at: clock.now) }

    /// Whether this node has received the shared state of the cluster since it started.
    public var hasJoined: Bool { member.hasJoined }

    /// Whether this node has the state of the cluster, or is its first member.
    package var isReady: Bool { member.isReady(at: clock.now) }

    /// The generation of this node: a number that rises with each restart.
    package var generation: Int32 { member.generation }

    /// Contacts a node repeatedly until it is a member. Use this for nodes that were discovered without gossip.
    package func suggest(_ node: Int32, at url: BINEndpoint) { member.suggest(node, at: url) }

    /// Announces whether nodes without gossip are reachable, as `up URL` or `down URL`. Replaces earlier announcements.
    func observe(_ nodes: [Int32: String]) {
        let own = configuration.member.node
        let said = (member.info(of: own, at: clock.now)?.state ?? []).filter {
            $0.key.starts(with: GossipObservation.prefix)
        }
        let wanted = Dictionary(
            uniqueKeysWithValues: nodes.map { (GossipObservation.key($0.key), Array($0.value.utf8)) })
        for (key, _) in said where wanted[key] == nil { try? set(key, to: nil) }
        for (key, value) in wanted where !said.contains(where: { $0.key == key && $0.value == value }) {
            do throws(GossipStateError) { try set(key, to: value) } catch {
                configuration.logger.warning("cannot announce an observed node", metadata: ["reason": "\(error)"])
                return
            }
        }
    }

    #if Sodium
        /// Replaces the shared keys. Has no effect on a node that was started without keys.
        public func use(_ keys: GossipKeys) { seal?.keys = keys }
    #endif

    // MARK: State

    /// Returns the value of a key in the shared state of a member; nil if the key is not set.
    public func value(_ key: [UInt8], of node: Int32) -> [UInt8]? { member.value(key, of: node) }

    /// Sets a key in this node's shared state, which all members receive. A nil value deletes the key.
    /// - Throws: ``BINGossip/GossipStateError`` if the key is reserved or too long, or if the state would exceed the
    ///   limits in ``BINGossip/GossipLimits``.
    public func set(_ key: [UInt8], to value: [UInt8]?) throws(GossipStateError) {
        let node = configuration.member.node
        let before = member.value(key, of: node)
        try act { member, now throws(GossipStateError) in try member.set(key, to: value, at: now) }
        if value != before { tellChanges(of: node, [key]) }
    }

    /// Sets a key of a user, in the state or in the table of this node. A nil value deletes the key.
    /// - Parameter replaces: whether the change also ends the values of other nodes.
    package func share(_ key: [UInt8], _ value: [UInt8]?, lifetime: Duration? = nil, replaces: Bool)
        throws(GossipStateError)
    {
        let node = configuration.member.node
        let before = member.value(key, of: node)
        try act { member, now throws(GossipStateError) in
            try member.share(key, value, lifetime: lifetime, replaces: replaces, at: now)
        }
        if member.value(key, of: node) != nil || before != nil && value == nil, !replaces {
            tellChanges(of: node, [key])
        }
    }

    /// Returns a new stream of later changes in the tables of all members. They are not part of ``stateChanges()``.
    package nonisolated func changesOfTables() -> AsyncStream<GossipStateChange> { tableChanges.stream() }

    /// Answers a short question about the member.
    package func read<Answer: Sendable>(_ question: @Sendable (GossipMember, Instant) -> Answer) -> Answer {
        question(member, clock.now)
    }

    /// A copy of the member for long questions, which must not delay its leases.
    package var snapshot: (member: GossipMember, now: Instant) { (member, clock.now) }

    package nonisolated var settings: GossipConfiguration { configuration.member }

    /// Announces the load of this node to all members. Call this only after large changes, not every second.
    public func set(_ load: NodeLoad) throws(GossipStateError) {
        try act { member, now throws(GossipStateError) in try member.set(load, at: now) }
        tellChanges(of: configuration.member.node, [GossipKey.load])
    }

    /// Picks two random nodes from `nodes` and returns the less loaded one. Ignores nodes that are down or have an
    /// unknown load; returns nil if no others are left.
    public func destination(among nodes: [Int32]) -> Int32? {
        var random = SystemRandomNumberGenerator()
        return member.destination(among: nodes, using: &random)
    }

    // MARK: Flag ownership

    /// Returns the fencing number if this node owns the flag now, otherwise nil (GS-32).
    public func owns(_ flag: WireName) -> UInt64? {
        member.owns(flag, at: clock.now).flatMap { unusable[flag] == $0 ? nil : $0 }
    }

    /// Returns the owner of a flag, as far as this node knows; nil if it has no owner.
    public func owner(of flag: WireName) -> (node: Int32, fence: UInt64)? { member.owner(of: flag) }

    /// All configured flags and their owners, as far as this node knows.
    public var owners: [(flag: FlagConfiguration, owner: (node: Int32, fence: UInt64)?)] {
        configuration.member.flags.map { ($0, member.owner(of: $0.name)) }
    }

    /// Sets whether this node takes a flag if no other node owns it. This has no effect on flags with the policy
    /// `available`.
    public func setCandidate(_ isCandidate: Bool, for flag: WireName) {
        act { member, now in member.setCandidate(isCandidate, for: flag, at: now) }
    }

    /// Whether this node takes the flag if no other node owns it.
    public func isCandidate(for flag: WireName) -> Bool { member.isCandidate(for: flag) }

    /// Returns the best candidate for a flag among the nodes that are preferred to this one; nil without a candidate.
    package func betterCandidate(for flag: WireName) -> Int32? { member.betterCandidate(for: flag) }

    /// Gives up a flag with the policy `quorum`, or one whose owner is chosen outside the gossip.
    /// - Parameter successor: the node that should take the flag; nil for the most preferred candidate.
    public func giveUp(_ flag: WireName, for successor: Int32? = nil) {
        act { member, now in member.giveUp(flag, for: successor, at: now) }
    }

    /// Returns the quorums that a lease on a flag needs now, the configured one first.
    package func quorums(of flag: WireName) -> [Quorum] { member.quorums(of: flag) }

    /// Returns how long this node still owns a flag without a renewal; nil if it has no lease.
    package func remainingLease(on flag: WireName) -> Duration? { member.remainingLease(on: flag, at: clock.now) }

    /// Whether this node votes on all flags for which it is a voter.
    package var votes: Bool { member.votesOnAll }

    /// Call this when this node gains, renews or loses a flag whose owner is chosen outside the gossip, such as by etcd
    /// (``BINGossip/FlagConfiguration/isExternal``).
    /// - Parameters:
    ///   - fence: the fencing number of the ownership; nil if this node does not own the flag.
    ///   - duration: how long the ownership lasts, counted from `start`.
    package func setExternal(
        _ flag: WireName, fence: UInt64?, for duration: Duration = .zero, from start: ContinuousClock.Instant = .now
    ) {
        act { member, now in
            let left = duration - (ContinuousClock.now - start)
            member.setExternal(flag, fence: fence, until: now.advanced(by: left).nanoseconds, at: now)
        }
    }

    /// Whether this node must ping the contacts of an address of record.
    public func pings(aor: [UInt8], of partition: ContactPartition) -> Bool {
        member.pings(aor: aor, of: partition, at: clock.now)
    }

    /// Returns a stream of this node's ownership of a flag: `acquired` if it owns the flag now, then each change.
    ///
    /// Events can arrive late, so call ``owns(_:)`` before each action that needs the flag.
    public nonisolated func ownership(of flag: WireName) -> AsyncStream<GossipOwnership> {
        let events = events()
        return AsyncStream { continuation in
            let task = Task {
                if let fence = await self.owns(flag) { continuation.yield(.acquired(fence: fence)) }
                for await event in events {
                    switch event.event {
                    case .acquired(flag, let fence): continuation.yield(.acquired(fence: fence))
                    case .lost(flag, let reason): continuation.yield(.lost(reason))
                    default: continue
                    }
                }
                continuation.finish()
            }
            continuation.onTermination = { _ in task.cancel() }
        }
    }
}

public struct GossipNodeEvent: Hashable, Sendable {
    /// When the event happened, by the clocks of this node.
    public var time: Instant
    public var event: GossipEvent
}

/// A changed key in the shared state of a member.
public struct GossipStateChange: Hashable, Sendable {
    public var node: Int32
    public var key: [UInt8]
    /// The new value of the key; nil if the key was deleted.
    public var value: [UInt8]?

    package init(node: Int32, key: [UInt8], value: [UInt8]?) { (self.node, self.key, self.value) = (node, key, value) }
}

/// A change in the ownership of a flag by this node.
public enum GossipOwnership: Hashable, Sendable {
    /// This node owns the flag. The fencing number identifies this ownership.
    case acquired(fence: UInt64)
    case lost(FlagLossReason)
}

/// Metadata of a sent or received packet, for monitoring.
public struct GossipTraffic: Hashable, Sendable {
    /// When the packet was sent or received, by the clocks of this node.
    public var time: Instant
    public var isSent: Bool
    public var kind: MessageKind
    /// The address or URL of the other node.
    public var peer: String
    /// The length of the packet, in bytes.
    public var bytes: Int
    /// Whether the packet used TCP or TLS instead of UDP.
    public var isStream: Bool
}
