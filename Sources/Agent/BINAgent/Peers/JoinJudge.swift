import AgentProtocol
import BINCluster
import BINManagement
import BINMember
import BINMessages
import BINQuestions
import BINServices
import BINSources
import ManagementProtocol
import NIOHTTP1

/// Collects the facts of all servers in reach from their agents (GU-16, AG-31).
struct JoinJudge: Sendable {
    let own: LocalServer
    let others: PeerAgents
    /// Whether the operator lets the loopback node come up without evidence.
    var acceptsUnknown = false

    /// Returns nil while the own server does not list the cluster.
    func survey(of cluster: Int32) async -> JoinSurvey? {
        guard own.report.listing != nil, let listing = own.server?.clusters[cluster] else { return nil }
        let row = own.logs.members.rows[cluster] ?? listing.loopbackRow
        var nodes = listing.nodesInReach.subtracting(own.knownGuests).filter { $0 != row?.node }
        let hosts = others.table.act { $0.hosts }
        let unheard = nodes.filter { hosts[$0]?.isKnown != true }
        if !unheard.isEmpty { nodes.subtract(await unheard.intersection(nodesWithoutDialogs(in: cluster))) }
        var survey = JoinSurvey()
        survey.note(listing)
        for host in hosts.values where host.isKnown {
            if let listing = self.listing(of: cluster, in: host.report) { survey.note(listing) }
        }
        let asked = [own.node] + nodes.sorted()
        guard let servers = try? await asked.concurrentMap({ await facts(of: $0, in: cluster) }) else { return nil }
        survey.servers = servers
        return survey
    }

    /// Returns the verdict, and the nodes that were in reach before the survey.
    /// - Parameter returns: whether the node was up before the server's recent restart.
    func verdictForLoopbackNode(in cluster: Int32, returns: Bool) async -> (JoinVerdict, Set<Int32>)? {
        guard let listing = own.server?.clusters[cluster], var servers = await survey(of: cluster)?.servers else {
            return nil
        }
        if returns, listing.capabilities[CapabilityName.dialogs] == true, case .unknown = JoinVerdict(servers) {
            // The server has just synced, so it has the calls of its peers.
            let copied = await own.witness.facts(of: own, in: cluster, readsCalls: true).calls
            for index in servers.indices {
                if case .unknown = servers[index].calls, copied == .tagged { servers[index].calls = .tagged }
            }
        }
        let verdict = JoinVerdict(servers)
        return (acceptsUnknown && !verdict.isHarmful ? .harmless : verdict, listing.nodesInReach)
    }

    /// Asks the server through the loopback node, which stays down (GU-17).
    private func nodesWithoutDialogs(in cluster: Int32) async -> Set<Int32> {
        guard let node = own.logs.members.member(in: cluster)?.node else { return [] }
        // The answer serves the next survey.
        await node.askWhoSharesDialogs(own.node)
        return await node.member.nodesWithoutDialogs(accordingTo: own.node)
    }

    private func listing(of cluster: Int32, in report: HostReport) -> ClusterListing? {
        cluster == own.console.doctor.id ? report.listing : report.otherListings[cluster]
    }

    private func facts(of node: Int32, in cluster: Int32) async -> JoinFacts {
        guard node != own.node else { return await own.witness.facts(of: own, in: cluster) }
        let (absence, report) = others.table.act { ($0.absence(of: node), $0.hosts[node]?.report) }
        if let absence { return JoinFacts(of: node, calls: .unknown("\(absence)")) }
        var reason = "its agent has an earlier version"
        switch await others.ask(.GET, "\(JoinSurvey.path)?cluster=\(cluster)", of: node, within: .seconds(60)) {
        case .success(let object): if let facts = JoinFacts(json: object), facts.node == node { return facts }
        case .failure(.refused): break
        case .failure(let failure): reason = "\(failure)"
        }
        // The report of an earlier agent lacks only the calls and `cluster_auto_sync`.
        guard let report, let listing = listing(of: cluster, in: report) else {
            return JoinFacts(of: node, calls: .unknown(reason))
        }
        var facts = JoinFacts(of: node, listing, release: report.release, nil)
        facts.calls = .unknown(reason)
        return facts
    }
}
