import AgentProtocol
import BINAnalysis
import BINCluster
import BINGossip
import BINHealing
import BINManagement
import BINMember
import BINMessages
import BINNode
import BINProvisioning
import BINQuestions
import BINReplica
import BINServices
import BINSources
import BINWire
import ManagementProtocol
import NIOHTTP1
import OpenSIPSBIN
import Scheduling

/// What an agent lends to the programs that connect to it: its copy, its members, the other agents and its leases.
final class AgentHost: ProgramHost {
    private let own: LocalServer
    private let others: PeerAgents
    private let source: ServerSource
    private let settings: Provisioning
    private let gossip: @Sendable () -> GossipNode?
    /// The members that are not servers. Finding them out is slow, so the answer lasts a second.
    private let known = SharedValue<(ids: Set<Int32>, time: TimePoint)?>(nil)

    init(
        _ own: LocalServer, _ others: PeerAgents, _ source: ServerSource, _ settings: Provisioning,
        gossip: @escaping @Sendable () -> GossipNode?
    ) {
        self.own = own
        self.others = others
        self.source = source
        self.settings = settings
        self.gossip = gossip
    }

    /// Returns the API for programs.
    /// - Parameter publishes: returns whether they may publish at present.
    func clientAPI(publishes: @escaping @Sendable () -> Bool) -> ClientAPI {
        ClientAPI(
            in: self, own.replica.follower, of: source, publishes: publishes(), history: settings.programs.history)
    }

    // MARK: The own server

    var node: Int32? { own.node }

    var members: [MemberSource] {
        let members = own.logs.members
        return members.joinedClusters.compactMap(members.source(in:))
    }

    func member(sharing kind: ClusterRecord.Kind?) throws(ClusterError) -> MemberSource {
        let members = own.logs.members
        let server = own.server
        guard let cluster = kind.map({ server?.cluster(sharing: $0) }) ?? own.console.doctor.id else {
            throw ClusterError(.refused, "node \(own.node) shares no \(kind?.rawValue ?? "")s")
        }
        guard members.member(in: cluster) != nil, let source = members.source(in: cluster) else {
            let obstacle = members.obstacle(in: cluster)?.description ?? "it has no member"
            throw members.rows[cluster] == nil
                ? ClusterError(.refused, "this needs the loopback node, but \(obstacle)")
                : ClusterError(.unavailable, obstacle)
        }
        return source
    }

    func snapshot(of kind: ClusterSignal.Kind) async throws -> [[UInt8]] {
        // Each refused request would lengthen the pause before the next sync, also for the healer.
        for listing in (own.server?.clusters ?? [:]).values {
            guard let unsynced = kind.capabilities.first(where: { listing.capabilities[$0] == false }) else { continue }
            throw ClusterError(.unavailable, "the server has not synced \(unsynced)")
        }
        let packets = SharedValue<[[UInt8]]>([])
        _ = try await own.syncRequests.wait(for: kind == .cache ? .cache : .gateway, because: .program) { bytes, _ in
            let packet = bytes.array
            packets.act { $0.append(packet) }
        }
        return packets.act { $0 }
    }

    func keeper(for member: MemberSource, isOrigin: Bool) -> ContactKeeper? {
        guard let row = member.member else { return nil }
        let listed = own.server?.clusters[row.cluster]?.peers ?? [:]
        let guests = isOrigin ? guests.filter { $0 != row.node && listed[$0]?.link == .up } : []
        let routing = Routing(cluster: row.cluster, source: own.node, destination: row.node)
        return ContactKeeper(own.server?.release ?? .newest, routing) { [own, source] packets in
            source.note(
                written: packets, by: own.node, at: own.logs.members.serverAddress(in: row.cluster) ?? .unspecified)
            // One agent logs the change. The others have written it, as if its server had sent it to theirs.
            for packet in isOrigin ? packets : [] { own.logs.members.log(asOwn: packet, in: row.cluster) }
            // Other members learn that they miss changes (GU-6).
            for guest in guests {
                guard let packet = packets.last?.dropLast(8) else { break }
                let route = [UInt8](littleEndian: row.node) + [UInt8](littleEndian: guest)
                await member.node.pass(packet + route, to: own.node)
            }
        } doubt: { [own] in
            own.logs.noteRepairs(of: .contact)
        }
    }

    // MARK: The other servers

    private var guests: Set<Int32> {
        if let known = known.act({ $0 }), .now - known.time < .seconds(1) { return known.ids }
        let ids = own.knownGuests.union(own.doctors.flatMap(\.cluster.guests)).union(settings.heal.readers)
            .subtracting(others.table.act { $0.hosts.keys })
        known.act { $0 = (ids, .now) }
        return ids
    }

    func peers(sharing kind: ClusterRecord.Kind?) -> [(id: Int32, isDown: Bool)] {
        let hosts = others.table.act { $0.hosts }
        let report = own.report
        let listed = own.listedPeers
        // Leave out a node that is down and has never had an agent: its row may be an old one.
        let reachable = Set((listed ?? [:]).filter(\.value.isReachable).keys).subtracting(guests)
        return reachable.union(hosts.keys).subtracting([own.node]).sorted().compactMap { id in
            if let listed, listed[id] == nil { return nil }
            if let kind, let host = hosts[id], host.heard != nil, !report.shares(kind, with: host.report) { return nil }
            // An agent that answers knows best whether its server runs.
            return (id, hosts[id]?.isKnown != true && listed?[id]?.isReachable == false)
        }
    }

    var disturbedPeers: Set<Int32> { own.logs.disturbedPeers }

    func pass(_ request: AgentRequest, to node: Int32, wait: Int32) async throws(ClusterError) -> [UInt8] {
        let content = AgentMessage.Content.askSite(
            method: request.method.rawValue, target: request.target, type: request.type, body: request.body ?? [],
            wait: wait)
        var reason = "\(AgentFault.malformed)"
        // An agent that has returned is asked before its report comes, but one that is gone must not hold up the others.
        let isKnown = others.table.act { $0.hosts[node]?.isKnown == true }
        switch await others.ask(content, of: node, within: isKnown ? .seconds(6) : .milliseconds(500)).answer {
        case .site(200, let body): return body
        case .site(_, let body):
            guard let error = ClusterError(json: body) else { break }
            if error.kind == .notConfirmed { throw error }
            if error.kind == .refused { throw ClusterError(.refused, error.description, nodes: [node]) }
            reason = error.description
        case .refusal(let refusal): reason = refusal
        default: break
        }
        throw ClusterError(.notConfirmed, "node \(node) is not reached, because \(reason)", nodes: [node])
    }

    func servers() -> [ClusterStatus.Server] {
        var reports = others.table.act { $0.hosts }.filter(\.value.isKnown).mapValues(\.report)
        reports[own.node] = own.report
        let answers = reports.compactMapValues { report in
            report.listing.map { (listings: [$0] + report.otherListings.values, release: report.release) }
        }
        return ClusterStatus.Server.all(answers, silent: reports.keys.filter { answers[$0] == nil }, without: guests)
    }

    var hasMajority: Bool {
        let peers = peers(sharing: nil)
        return (peers.count { !$0.isDown } + 1) * 2 > peers.count + 1
    }

    // MARK: Leases

    func leases() async -> [LeaseHolder] {
        guard !settings.programs.leases.isEmpty, let gossip = gossip() else { return [] }
        let alive = Set(await gossip.members.filter { $0.status == .alive }.map(\.node))
        var holders: [LeaseHolder] = []
        for (flag, owner) in await gossip.owners {
            guard let name = flag.leaseName else { continue }
            let hasMajority = await gossip.quorums(of: flag.name).allSatisfy { $0.isMet(by: alive) }
            holders.append(LeaseHolder(name, owner, hasMajority: hasMajority))
        }
        return holders
    }

    func lease(_ name: String, isWanted: Bool) async -> LeaseState {
        guard let flag = settings.programs.leases.first(where: { $0.name == FlagConfiguration.name(ofLease: name) })
        else {
            let reason =
                "the agents have no lease '\(name.printable)'; name it below 'programs' in their configuration files"
            return .impossible(ClusterError(.refused, reason))
        }
        guard flag.preferred.contains(own.node), let gossip = gossip() else {
            let reason = "it is not among the nodes of the lease '\(name.printable)', or talks to no other agent yet"
            return .impossible(ClusterError(.unavailable, reason))
        }
        await gossip.setCandidate(isWanted, for: flag.name)
        if !isWanted { await gossip.giveUp(flag.name) }
        return await gossip.read { member, now in
            guard let fence = member.owns(flag.name, at: now), let time = member.remainingLease(on: flag.name, at: now)
            else { return .elsewhere }
            // An agent that stops gives its leases up at once.
            return .owned(fence: fence, remaining: time, delay: LeaseClaims.longestGrant * 1.1)
        }
    }
}
