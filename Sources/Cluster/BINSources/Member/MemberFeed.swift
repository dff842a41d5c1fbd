import BINCluster
import BINMember
import BINMessages
import BINReplica
import BINTransport
import BINWire
import Scheduling

/// The part of a ``MemberSource`` that its node calls in order with the packets: it finds the changes and the gaps.
final class MemberFeed: LinkObserver {
    typealias Kind = ClusterRecord.Kind

    /// A sync that the source has requested.
    struct Read {
        let backlogs: [SyncBacklog]
        let steps: AsyncStream<SyncStep>.Continuation
    }

    struct State {
        var observers = SourceObservers()
        var roster = Roster()
        /// The nodes that have sent changes since they came up. Gaps of a producer matter like those of a server.
        var senders: [Kind: SortedIDs] = [:]
        var federationDoubt: ClusterGap?
        /// After a pause, the packets of all nodes are read in any order. The limit is a tick plus the delay of a late link.
        var suspension = Suspension(longerThan: .milliseconds(100 + 250), recentFor: .seconds(1))
        var guards: [Int32: CrashGuard] = [:]
        /// For each node, a random number that changes with each break of its link.
        var epochs: [Int32: Int32] = [:]
        /// The running syncs, by their capabilities.
        var reads: [String: Read] = [:]
        /// The pause for each donor whose latest large sync has failed.
        var rests: [Int32?: SyncRests] = [:]
        var requests = OpenSyncRequests()
        var size = SyncSize()
        /// For each donor, the number of running syncs that need large buffers.
        var largeReads: [Int32: Int] = [:]
        /// For each kind, the server that was last asked for a sync.
        var donors: [Kind: Int32] = [:]
        /// The number of ticks since the latest event or gap.
        var quietTicks = 0
    }

    let state = SharedValue(State())
    /// The follower whose copy other nodes may sync from.
    let served: LiveFollower?

    /// Whether the member has only one server, whose copy it does not keep. It then needs ticks only while something changes.
    private let rests: Bool

    /// The roster needs about a second of ticks to judge a node.
    private static let settlingTicks = 15

    init(serving served: LiveFollower?, rests: Bool) {
        self.served = served
        self.rests = rests
    }

    var needsTicks: Bool { !rests || state.act { $0.quietTicks < Self.settlingTicks } }

    var observers: SourceObservers { state.act { $0.observers } }

    func tick(_ member: inout ClusterMember, at now: Instant) {
        var (observers, roster, senders) = state.act { ($0.observers, $0.roster, $0.senders) }
        let known = roster.peers.filter(\.isServer).map(\.id)
        roster.update(from: member)
        for peer in roster.peers where peer.isServer && !known.isEmpty && !known.contains(peer.id) {
            // The link came up before the node was known as a server, so `noteBreak` reported no gap.
            observers.note(.gap(ClusterGap("node \(peer.id) is a new server", node: peer.id), Kind.allCases))
        }
        for id in senders[.contact]?.ids ?? [] {
            roster.noteContacts(from: id)
            // The packet of an unlinked producer (GU-6) can arrive after the servers have reported that producer as down.
            guard roster.peers.contains(where: { $0.id == id && !$0.isServer && !$0.isAlive }) else { continue }
            noteBreak(.other, of: id)
            forget(sender: id)
        }
        let needsAllNodes = !member.configuration.discoversNodes && !member.configuration.sharesID
        let closedList = needsAllNodes ? roster.closedListObstacle : nil
        var hasGap = false
        for kind in Kind.allCases {
            if let gap = closedList ?? roster.obstacle(to: kind, sends: { senders[kind]?.contains($0) == true }) {
                hasGap = true
                observers.note(.gap(gap, [kind]))
            } else if kind.subject != nil, !roster.expectedServers(of: kind.capability).isEmpty,
                roster.donors(of: kind.capability).isEmpty
            {
                observers.note(.unsynced(ClusterGap("no server has synced its \(kind)s"), kind))
            }
        }
        let wasPaused = state.act {
            $0.suspension.tick(at: .nanoseconds(now.nanoseconds))
            return $0.suspension.isRecent(at: .nanoseconds(now.nanoseconds))
        }
        for peer in roster.peers where (peer.isLate || wasPaused) && senders[.contact]?.contains(peer.id) == true {
            observers.note(.late(peer.id))
        }
        let doubt = roster.federationDoubt
        if let former = state.act({ exchange(&$0.federationDoubt, with: doubt) }), doubt == nil {
            // The copy may be that of another site.
            observers.note(.gap(former, [.contact]))
        }
        if let donor = state.act({ $0.donors[.contact] }), roster.isOfAnotherSite(donor) {
            state.act { $0.donors[.contact] = nil }
            observers.note(.gap(ClusterGap("node \(donor) belongs to another site", node: donor), [.contact]))
        }
        observers.note(.unproved(doubt, .contact))
        // The gaps come first. Otherwise an observer could take the lack of a donor for a lack of records.
        let reading = state.act { state in
            state.roster = roster
            state.quietTicks = hasGap || doubt != nil ? 0 : min(state.quietTicks + 1, Self.settlingTicks)
            return Set(state.reads.keys.compactMap(Kind.init(capability:)))
        }
        if observers.interests.contains(.traffic) { observers.note(.member(member.snapshot)) }
        observers.note(.tick)
        served?.updateOffers(of: &member, roster, reading: reading, at: now)
    }

    private func forget(sender node: Int32) {
        state.act { for kind in Kind.allCases { $0.senders[kind]?.remove(node) } }
    }

    func batchEnded() { observers.note(.pause) }

    func note(_ event: ClusterEvent) {
        state.act { state in
            state.requests.note(event, at: .now)
            if case .pong = event {} else { state.quietTicks = 0 }
        }
        switch event {
        case .nodeDown(let node), .nodeRemoved(let node): forget(sender: node)
        case .message(let message):
            guard let notice = RepairNotice(tag: message.tag, message: message.message) else {
                return observers.note(.message(message))
            }
            noteChange(of: notice.capability, on: notice.server) {
                "node \(notice.server) got repaired or restored \($0)s that this copy may lack"
            }
        case .sync(let name, let step): state.act { $0.reads["\(name)"] }?.steps.yield(step)
        case .capabilityChanged(let node, let name, isSynced: true):
            noteChange(of: "\(name)", on: node) { "node \(node) got a sync of \($0)s that this copy may lack" }
        default: break
        }
    }

    /// Reports a gap if the copy has come from this server. Servers forward neither their syncs nor repairs.
    private func noteChange(of capability: String, on node: Int32, reason: (Kind) -> String) {
        guard let kind = Kind(capability: capability), state.act({ $0.donors[kind] }) == node else { return }
        observers.note(.gap(ClusterGap(reason(kind), node: node), [kind]))
    }

    func noteBreak(_ cause: LinkBreak, of node: Int32) {
        let (observers, kinds): (SourceObservers, [Kind]) = state.act { state in
            state.guards[node] = nil
            state.epochs[node] = nil
            state.quietTicks = 0
            state.requests.forget(node)
            if state.roster.peers.contains(where: { $0.id == node && $0.isServer }) {
                return (state.observers, Kind.allCases)
            }
            // A producer repeats its counts.
            return (
                state.observers, cause == .other && state.senders[.contact]?.contains(node) == true ? [.contact] : []
            )
        }
        observers.note(.replaced(node))
        if !kinds.isEmpty { observers.note(.gap(ClusterGap(interruptedLinkWith: node), kinds)) }
    }

    struct Handler: CapabilityHandler {
        let capability: String
        let kind: Kind?
        let feed: MemberFeed

        func receive(_ delivery: Delivery, on connection: PacketConnection?) {
            let (packet, header, node) = (delivery.packet, delivery.header, delivery.source)
            guard let kind else { return feed.observers.note(.other(packet, capability: capability, from: node)) }
            let observers = feed.state.act { state in
                state.senders[kind, default: SortedIDs()].insert(node)
                if kind == .profile { state.guards[node, default: CrashGuard()].learn(from: packet.span.bytes, header) }
                return state.observers
            }
            let address = connection.map { IPAddress($0.remoteAddress) } ?? .unspecified
            observers.change(packet.span.bytes, header, of: kind, by: node, at: address)
        }

        func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
            for backlog in feed.state.act({ $0.reads[capability] })?.backlogs ?? [] {
                backlog.add(part.packet, part.header)
            }
            if let count = part.count { return count }
            // Chunks of sync v1 have no size, but each begins with the marker.
            return part.chunks.dropLast(3).count { offset in
                var cursor = FieldCursor(part.packet.span.bytes, range: offset..<offset + 4, framing: .v2_3)
                return (try? cursor.readInt32()) == SyncChunks.marker
            }
        }

        func chunks(for node: Int32) -> SyncChunkSource? { kind.flatMap { feed.served?.chunks(of: $0, for: node) } }
    }
}
