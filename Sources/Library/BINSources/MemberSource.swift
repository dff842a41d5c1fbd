package import BINMember
package import BINMessages
package import BINReplica
import BINTransport
import BINWire
package import ClusterProtocol

/// Feeds a follower from a cluster member: packets, syncs, and every sign that packets were lost.
package final class MemberSource: LinkObserver {
    package typealias Kind = ClusterRecord.Kind

    private struct State {
        var roster = Roster()
        /// The nodes that have sent contacts since they came up. Gaps of a producer matter like those of a server.
        var senders = SortedIDs()
        /// The number of failed syncs in a row, which selects the next donor.
        var failures: [Kind: Int] = [:]
        var guards: [Int32: CrashGuard] = [:]
        var offers: [Kind: CopyOffer] = [:]
        /// The releases that the donor of the latest complete sync may run.
        var donorReleases: [Kind: ReleaseSet] = [:]
        /// The donor of the latest complete sync.
        var origins: [Kind: Int32] = [:]

        func donors(of kind: Kind) -> [Int32] {
            guard kind.subject != nil else { return [] }
            let donors = roster.donors(of: kind.capability)
            guard let offer = offers[kind], offer.isStanding, offer.isFilled else { return donors }
            // Among guests, only the previous donor counts. Otherwise two copies would sync from each other for ever.
            return donors.filter { id in id == origins[kind] || roster.peers.contains { $0.id == id && !$0.isGuest } }
        }
    }

    package let follower: LiveFollower
    private let state = SharedValue(State())

    /// - Parameter offers: the kinds that other nodes may sync from this copy.
    package init(_ follower: LiveFollower, offers: [Kind: CopyOffer] = [:]) {
        self.follower = follower
        state.act { $0.offers = offers }
    }

    /// Prepares a node for feeding the follower. It takes no work from the servers.
    /// - Returns: the handlers that the node needs.
    package func attach(
        to configuration: inout ClusterNode.Configuration, for kinds: [Kind] = Kind.allCases
    ) -> [any CapabilityHandler] {
        configuration.report(to: self)
        configuration.sendsDirectly = true
        configuration.member.takesPings = false
        for kind in kinds where kind.subject != nil {
            let name = WireName(kind.capability)
            var capability = CapabilityConfiguration(name)
            if let configured = configuration.member.capabilities.first(where: { $0.name == name }) {
                capability.donors = configured.donors
                capability.syncsFromOwnSiteOnly = configured.syncsFromOwnSiteOnly
            }
            (capability.delaysLivePackets, capability.repeatsSyncs) = (false, false)
            capability.servesSync = state.act { $0.offers[kind] != nil }
            capability.isAnnounced = capability.servesSync
            capability.startsUnsynced = capability.servesSync
            configuration.member.capabilities.removeAll { $0.name == name }
            configuration.member.capabilities.append(capability)
        }
        let nodes = configuration.member.nodes
        follower.act { for node in nodes { $0.releases.stated[node.node] = node.release } }
        return kinds.map { Handler(kind: $0, source: self) }
    }

    /// Creates a node that only feeds the follower, and attracts no routes.
    package func makeNode(_ configuration: ClusterNode.Configuration) throws -> ClusterNode {
        var configuration = configuration
        configuration.member.attractsRoutes = false
        configuration.member.capabilities = []
        let handlers = attach(to: &configuration)
        return try ClusterNode(configuration, handlers: handlers)
    }

    package var roster: Roster { state.act { $0.roster } }

    /// Returns a guard that knows the profiles which a node has broadcast since its link came up.
    package func crashGuard(of node: Int32) -> CrashGuard { state.act { $0.guards[node] } ?? CrashGuard() }

    // MARK: Calls of the node

    package func tick(_ member: inout ClusterMember, at now: Instant) {
        let state = state.act { state in
            state.roster.update(from: member)
            return state
        }
        for kind in Kind.allCases {
            follower.act { follower in
                // A node that syncs from this copy is not synced meanwhile, which changes no record.
                let isDonor = state.offers[kind]?.isStanding == true && follower.gap(in: [kind]) == nil
                let gap = state.roster.obstacle(to: kind, needsDonor: !isDonor) {
                    kind == .contact && state.senders.contains($0)
                }
                if let gap { follower.note(gap, in: [kind]) }
            }
        }
        follower.tick()
        for kind in follower.act({ $0.due }) {
            let donors = state.donors(of: kind)
            // A copy that others sync from is not emptied because no server has such records.
            if donors.isEmpty, state.offers[kind]?.isStanding == true { continue }
            follower.act {
                $0.beginReading(kind)
                $0.unshared.remove(kind)
                guard donors.isEmpty else { return }
                if kind.subject != nil { $0.unshared.insert(kind) }
                $0.endReading(kind)
            }
            guard !donors.isEmpty else { continue }
            let allowed = member.configuration.capabilities.first { $0.name == WireName(kind.capability) }?.donors
            let choice = donors.filter { allowed?.contains($0) != false }
            let donor = choice.isEmpty ? nil : choice[state.failures[kind, default: 0] % choice.count]
            member.requestSync(WireName(kind.capability), from: donor, at: now)
        }
        for kind in state.offers.keys { updateOffer(of: kind, &member, state.roster, at: now) }
    }

    private func updateOffer(of kind: Kind, _ member: inout ClusterMember, _ roster: Roster, at now: Instant) {
        let (isCurrent, isReading) = follower.act { ($0.gap(in: [kind]) == nil, $0.isReading(kind)) }
        let holders = roster.servers(of: kind.capability).filter {
            $0.isAlive && $0.capabilities[kind.capability] == true
        }
        let step = state.act {
            $0.offers[kind]?.update(
                isCurrent: isCurrent, hasServer: holders.contains { !$0.isGuest }, hasDonor: !holders.isEmpty, at: now)
        }
        // A member that calls itself synced would end the running sync.
        member.setSynced(WireName(kind.capability), step != .withhold && !isReading, at: now)
        if step == .seed {
            member.actions.append(.event(.sync(WireName(kind.capability), .finished(from: nil, chunks: 0))))
        }
    }

    package func batchEnded() { follower.wakeReaders() }

    package func note(_ event: ClusterEvent) {
        switch event {
        case .nodeDown(let node), .nodeRemoved(let node): state.act { _ = $0.senders.remove(node) }
        case .sync(let name, let step):
            if let kind = Kind.allCases.first(where: { $0.capability == "\(name)" }) { note(step, of: kind) }
        default: break
        }
    }

    package func noteBreak(of node: Int32) {
        let kinds: [Kind] = state.act { state in
            state.guards[node] = nil
            if state.roster.peers.contains(where: { $0.id == node && $0.isServer }) { return Kind.allCases }
            return state.senders.contains(node) ? [.contact] : []
        }
        follower.act {
            $0.releases.forget(node)
            if !kinds.isEmpty {
                $0.note(ClusterGap("the link with node \(node) was interrupted", node: node), in: kinds)
            }
        }
    }

    private func note(_ step: SyncStep, of kind: Kind) {
        let failure: ClusterGap?
        switch step {
        case .finished(let donor?, _):
            let releases = follower.act { $0.releases.possible(on: donor) }
            state.act { ($0.donorReleases[kind], $0.origins[kind]) = (releases, donor) }
            failure = nil
        case .failed(let donor, _): failure = ClusterGap("node \(donor) did not send all its \(kind)s", node: donor)
        case .waiting: failure = ClusterGap("no server sends its \(kind)s")
        default: return
        }
        state.act { $0.failures[kind] = failure == nil ? 0 : $0.failures[kind, default: 0] + 1 }
        let isCurrent = follower.act {
            $0.endReading(kind, failure: failure)
            return $0.gap(in: [kind]) == nil
        }
        if isCurrent { state.act { $0.offers[kind]?.fill() } }
    }

    /// Returns all records of a kind for a node that has asked for them; nil if the copy is withheld.
    private func chunks(of kind: Kind, for node: Int32) -> SyncChunkSource? {
        let (offer, donor) = state.act { ($0.offers[kind], $0.donorReleases[kind]) }
        guard let subject = kind.subject, offer?.isOffered == true else { return nil }
        let (replica, releases, isCurrent) = follower.act { ($0.replica, $0.releases, $0.gap(in: [kind]) == nil) }
        guard isCurrent || offer?.isAlone == true else { return nil }
        // A server that has just started has shown little of its release. It most likely has that of the records.
        let release = releases.safest(for: node, from: max(Release(3, 3, 0), donor?.releases.first ?? Release(3, 4, 0)))
        guard let chunks = try? ReplicaChunks(of: subject, in: replica, for: release, at: replica.time) else {
            return nil
        }
        return SyncChunkSource(chunks)
    }

    private struct Handler: CapabilityHandler {
        let kind: Kind
        let source: MemberSource

        var capability: String { kind.capability }

        func receive(_ delivery: Delivery, on connection: PacketConnection?) {
            let (packet, header, node) = (delivery.packet, delivery.header, delivery.source)
            source.state.act { state in
                if kind == .contact { state.senders.insert(node) }
                if kind == .profile { state.guards[node, default: CrashGuard()].learn(from: packet.span.bytes, header) }
            }
            source.follower.actQuietly { $0.receive(packet.span.bytes, header, of: kind, from: node) }
        }

        func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
            source.follower.act {
                $0.read(part.packet.span.bytes, part.header, of: kind, from: part.donor, chunks: part.count)
            }
        }

        func chunks(for node: Int32) -> SyncChunkSource? { source.chunks(of: kind, for: node) }
    }
}
