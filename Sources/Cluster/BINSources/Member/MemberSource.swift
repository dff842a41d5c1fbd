import BINCapture
package import BINCluster
package import BINMember
package import BINMessages
package import BINReplica
package import BINWire
import Logging
import Scheduling
import ServerFacts

/// A node that joins the cluster to look at it. It gets every field of every change, and takes no work from the servers.
package final class MemberSource: ClusterSource {
    package typealias Kind = ClusterRecord.Kind

    package struct Options: Sendable {
        /// The kinds of records to receive.
        package var kinds = Kind.allCases
        /// Further capabilities whose packets and syncs it takes.
        package var others: [String] = []
        /// Whether the member asks a question and leaves. It then waits for a donor.
        package var isBrief = false
        /// Whether the member keeps its configured timers. Otherwise one that stays pings often, to notice gaps soon.
        package var keepsTimers = false
        /// The timeout for reaching a node. A brief member waits as long again for its records.
        package var timeout = Duration.seconds(20)
        /// The release of the nodes that have none of their own; nil to detect it.
        package var release: Release?
        /// The follower whose offered records other nodes may sync from.
        package var served: LiveFollower?
        /// Servers that are also asked for their reports.
        package var poll: ServerPoll?
        /// The work that the member does besides looking.
        package var duties: [MemberConfiguration.Duty] = []

        package init() {}
    }

    /// The capabilities with the states of gateways, and with the shared cache.
    package static let signalCapabilities = Gateway.capabilities + [SharedData.cache]

    package let node: ClusterNode
    let configuration: ClusterNode.Configuration
    let options: Options
    let feed: MemberFeed
    let syncQueues: [String: SyncQueue]
    /// The runtime in which ``run()`` was called.
    private let runtime = SharedValue<(any Runtime)?>(nil)

    /// - Parameter makeNode: creates the node, which must have the given handlers.
    package init(
        _ configuration: ClusterNode.Configuration, _ options: Options = Options(),
        makeNode: (ClusterNode.Configuration, [any CapabilityHandler]) throws -> ClusterNode = {
            try ClusterNode($0, handlers: $1)
        }
    ) throws {
        let feed = MemberFeed(serving: options.served, rests: configuration.member.sharesID)
        var configuration = configuration
        configuration.member.becomeHarmless(keeping: options.duties)
        configuration.sendsDirectly = true
        if options.isBrief {
            configuration.observer = feed
            // A donor that has not noticed the end of an earlier member with this id may ignore the first request.
            configuration.member.timing.syncTimeout = .seconds(5)
        } else {
            configuration.report(to: feed, keepsTimers: options.keepsTimers)
            // Generic messages carry the notices of repairs (HE-33), and the messages of scripts.
            configuration.member.permissions.genericMessages = true
        }
        let release = configuration.member.release
        for kind in options.kinds where kind.subject != nil || options.isBrief {
            configuration.member.receive(
                kind.capability(in: release), serving: options.served?.offers(kind) == true, announced: options.isBrief)
        }
        for name in options.others { configuration.member.receive(name, serving: false, announced: false) }
        if options.isBrief {
            // Fails before joining if the release cannot sync the records.
            var requester = configuration.member
            for index in requester.capabilities.indices {
                requester.capabilities[index].syncsAtStart = options.kinds.contains { $0.subject != nil }
            }
            _ = try ClusterMember(requester)
        }
        let (observePacket, address) = (configuration.observePacket, configuration.member.endpoint)
        configuration.observePacket = { bytes, header, source in
            observePacket?(bytes, header, source)
            guard let observers = feed.state.act({ $0.observers.interests.contains(.traffic) ? $0.observers : nil })
            else { return }
            let origin = PacketOrigin(
                time: .now, transport: .tcp, source: IPEndpoint(source, port: 0), destination: address)
            observers.receive(bytes, header, from: origin)
        }
        let handlers =
            options.kinds.map { MemberFeed.Handler(capability: $0.capability(in: release), kind: $0, feed: feed) }
            + options.others.map { MemberFeed.Handler(capability: $0, kind: nil, feed: feed) }
        let synced = [Kind.contact, .dialog].map(\.capability) + options.others
        syncQueues = Dictionary(synced.map { ($0, SyncQueue()) }) { first, _ in first }
        node = try makeNode(configuration, handlers)
        (self.configuration, self.options, self.feed) = (configuration, options, feed)
    }

    package var timeout: Duration { options.timeout }
    package var clusters: [Int32] { [configuration.member.cluster] }
    package var member: MemberConfiguration? { configuration.member }
    package var memberSource: MemberSource? { self }
    package var servers: [Int32] { roster.peers.filter(\.isServer).map(\.id) }
    package var roster: Roster { feed.state.act { $0.roster } }

    /// Tells the other guests that this member has written records to a server, which does not forward them (HE-33).
    ///
    /// Returns when each guest, or the next node on the way to it, has read the notices. Logs the other guests.
    package func notifyGuests(of kinds: [Kind], writtenTo servers: [Int32]) async {
        let notices = kinds.flatMap { kind in servers.map { RepairNotice(about: kind.capability, on: $0).message } }
        for guest in roster.peers where guest.isGuest && guest.isAlive {
            do {
                for notice in notices {
                    try await node.sendMessage(notice, tag: RepairNotice.tag, isRequest: false, to: guest.id)
                }
                try await node.settle(guest.id)
            } catch {
                configuration.logger.error(
                    "node \(guest.id) may not know of the written records, so restart it if it keeps a copy: \(error)")
            }
        }
    }

    /// Returns a guard that knows the profiles which a node has broadcast since its link came up.
    package func crashGuard(of node: Int32) -> CrashGuard { feed.state.act { $0.guards[node] } ?? CrashGuard() }

    /// For each server that takes packets, a random number that lasts until its link breaks. It may then have restarted.
    package var epochs: [Int32] {
        feed.state.act { state in
            state.roster.servers(of: CapabilityName.contacts).filter(\.isNeighbour).map { peer in
                let epoch = state.epochs[peer.id] ?? .random(in: 0 ... .max)
                state.epochs[peer.id] = epoch
                return epoch
            }
        }
    }

    package func add(_ observer: any SourceObserver) {
        feed.state.act { $0.observers.add(observer) }
        for node in configuration.member.nodes {
            if let release = node.release { observer.note(.release(release, of: node.node)) }
        }
        options.poll?.introduce(to: observer)
    }

    @Sendable package func run() async throws {
        runtime.act { $0 = Current.runtime }
        let observers = feed.observers
        async let _ = options.poll?.run(for: observers)
        async let _ = observers.interests.contains(.health) ? probeLostNodes(for: observers) : ()
        try await node.join()
    }

    /// Calls `body` on the thread of the node. An actor runs on the thread of its first caller, which may be busy for long.
    package func withNode<Result: Sendable, Failure>(_ body: (ClusterNode) async throws(Failure) -> Result)
        async throws(Failure) -> Result
    {
        guard let runtime = runtime.act({ $0 }) else { return try await body(node) }
        return try await runtime.run { () async throws(Failure) in try await body(node) }
    }

    package func namedNodes(for kind: Kind) -> [SourceNode] {
        namedIDs.map { id in
            var node = SourceNode(id)
            node.release = configuration.member.nodes.first { $0.node == id }?.release ?? configuration.member.release
            return node
        }
    }

    var namedIDs: [Int32] { configuration.member.nodes.filter(\.isEnabled).map(\.node) }

    package func donors(of kind: Kind) -> [SourceNode] {
        guard kind.subject != nil else { return [] }
        let roster = roster
        let all = roster.donors(of: kind.capability)
        let allowed = configuration.member.capabilities.first { $0.name == WireName(kind.capability) }?.donors
        let chosen = all.filter { allowed?.contains($0) != false }
        // If none is allowed, the sync fails. An empty list would mean that the cluster has no such records.
        return (chosen.isEmpty ? all : chosen).compactMap { id in roster.peers.first { $0.id == id } }.map { peer in
            var node = SourceNode(peer.id)
            (node.cluster, node.site, node.isGuest) = (configuration.member.cluster, peer.site, peer.isGuest)
            return node
        }
    }
}

extension MemberConfiguration {
    /// The endpoint at which the member listens.
    package var endpoint: IPEndpoint {
        IPEndpoint(IPAddress(url.host) ?? IPAddress(127, 0, 0, 1), port: UInt16(clamping: url.port))
    }

    /// Lets the member get the packets and syncs of a capability. The source decides when to sync, and merges both.
    fileprivate mutating func receive(_ name: String, serving: Bool, announced: Bool) {
        var capability = CapabilityConfiguration(WireName(name))
        if let configured = capabilities.first(where: { $0.name == capability.name }) {
            capability.donors = configured.donors
            capability.syncsFromOwnSiteOnly = configured.syncsFromOwnSiteOnly
        }
        (capability.delaysLivePackets, capability.repeatsSyncs) = (false, false)
        (capability.servesSync, capability.startsUnsynced, capability.takesLateRequests) = (serving, serving, serving)
        // A donor that has not noticed the end of an earlier member answers only after an announcement.
        capability.isAnnounced = serving || announced
        capabilities.removeAll { $0.name == capability.name }
        capabilities.append(capability)
    }
}
