import BINCluster
import BINFailover
import BINGossip
package import BINManagement
import BINMessages
package import BINNode
package import BINProvisioning
package import BINWeb
import BINWire
import LibC
package import Logging
import Scheduling
package import ServiceLifecycle

/// The settings of a failover node or a witness, from which its part is assembled.
package struct FailoverService: Sendable {
    /// The id of this node in the plans.
    package let node: Int32
    /// Whether the node only votes.
    package var isWitness = false
    /// Whether each tag stays on the server that has it, until its first lease.
    package var adopts = false
    /// The folder in which the node remembers its votes; nil for none.
    package var memoryFolder: String?
    /// The beginning of the paths of the files that stand for begun work; nil for a place beside the other files.
    package var workFiles: String?
    /// The etcd servers that decide instead of the nodes.
    package var etcd: (calls: [HTTPCall], login: (user: String, password: String)?) = ([], nil)
    /// Gives the gossip its keys and its logger.
    package var prepareGossip: @Sendable (inout GossipNode.Configuration) throws -> Void = { _ in }
    /// Gives the cluster member its certificates and its logger.
    package var prepareMember: @Sendable (inout ClusterNode.Configuration) throws -> Void = { _ in }
    package var logger = Logger(label: "bin.failover")
    /// The orders of operators, which only agents have.
    package var orders: (any FailoverOrders)?

    package init(node: Int32) { self.node = node }

    /// Throws an error unless the node can run with a plan.
    package func check(_ plan: FailoverPlan, at path: String) throws {
        let own = try plan.node(node)
        guard isWitness || own.server != nil else {
            throw ProvisioningError("\(path): node \(node) has no server: start it with --witness")
        }
        _ = try gossip(plan, own)
        if !isWitness, let server = own.server { _ = try member(plan, server) }
    }

    /// Returns the part for the plans in some files.
    /// - Parameter reload: returns the action for SIGHUP that concerns a gossip member.
    package func part(
        plans files: [ProvisioningFile], _ output: any EventOutput,
        _ metrics: PrometheusRegistry,
        reload: (GossipNode) -> ServicePart.Action? = { _ in nil }
    ) async throws -> ServicePart {
        try prepareMemory(output)
        var part = ServicePart(services: [])
        var clusters: [FailoverSite.Cluster] = []
        for file in files {
            let (plan, path) = (try FailoverPlan(file), file.path)
            let own = try plan.node(node)
            let member = try GossipNode(gossip(plan, own))
            try await begin(plan, at: path, in: member, output)
            part.services.append(listening(member))
            if let action = reload(member) { part.reloads.append(action) }
            let server = isWitness ? nil : own.server
            if let server, let state = plan.state {
                part.services.append(ScriptState(state, member, server.client, address: server.sip?.address, output))
            }
            let failover = try server.map { try assemble(plan, at: path, $0, member, output, into: &part.services) }
            clusters.append(.init(plan.cluster, member, failover))
        }
        let site = FailoverSite(clusters, metrics: metrics)
        (part.site, part.check) = (site.respond, site.check)
        return part
    }

    /// Tells the other nodes of a plan, and the operator of its weaknesses. Call this before the gossip runs.
    package func begin(_ plan: FailoverPlan, at path: String, in gossip: GossipNode, _ output: any EventOutput)
        async throws
    {
        let own = try plan.node(node)
        let hasVotes = await BlockingWork.run { [file = memoryFile(plan, own)] _ in file.map { WholeFile($0).exists } }
        await commands(of: plan, at: path, own, output).noteStart(hasRunBefore: hasVotes == true)
        try await gossip.set(FailoverSite.planKey, to: Array(plan.summary.utf8.prefix(2000)))
        try await gossip.set(CommonSettings.key, to: CommonSettings(plan.commonSettings(of: node)).value)
        if etcd.calls.isEmpty { for weakness in plan.weaknesses { output.complain("warning: \(weakness)") } }
    }

    private func prepareMemory(_ output: any EventOutput) throws {
        guard let folder = memoryFolder else {
            if adopts { output.complain("warning: without --memory, leave out --adopt at the next start") }
            return
        }
        // A node that cannot store its votes gives none.
        WholeFile(folder + "/").createFolders()
        guard access(folder, W_OK) == 0 else {
            throw ServiceFailure(description: "cannot write to the memory folder \(folder)")
        }
    }

    private func listening(_ service: any Service) -> Listening {
        Listening(service: service, failure: "cannot listen on the addresses of node \(node)")
    }

    /// Returns a failover node, and appends the services that it needs in the order in which they must start.
    /// - Parameter running: the member that the server obeys, if another part runs it.
    package func assemble(
        _ plan: FailoverPlan, at path: String, _ server: FailoverPlan.Server, _ gossip: GossipNode,
        through running: ClusterNode? = nil, _ output: any EventOutput, into services: inout [any Service]
    ) throws -> FailoverNode {
        let (cluster, own) = (try running ?? ClusterNode(member(plan, server)), try plan.node(node))
        var configuration = FailoverNode.Configuration(
            cluster: plan.cluster, server: node, tags: plan.tags.map(\.name), lease: plan.lease)
        configuration.otherServers = plan.nodes.filter { $0.server != nil && $0.id != node }.map(\.id)
        for tag in plan.tags { configuration.handBack[tag.name] = tag.handBack }
        let commands = self.commands(of: plan, at: path, own, output)
        configuration.workLimit = PlanCommands.longestWork
        configuration.logger = logger
        configuration.sip = server.sip
        configuration.addresses = commands.addresses.mapValues(\.address)
        if plan.check != nil { configuration.check = { await commands.check() } }
        if plan.lastResort != nil { configuration.lastResortLimit = PlanCommands.longestEnd }
        configuration.adopts = adopts
        if let orders {
            // Only 'failover alone' can end a waiver whose holder is gone.
            configuration.waiverFile = memoryFile(plan, own).map { $0 + ".waivers" }
            configuration.isPaused = { orders.isPaused }
            configuration.isAlone = { [node] in orders.isAlone(node) }
            configuration.endAlone = { [node] in orders.endAlone(node) }
        }
        configuration.orderFile = stateFile(plan, at: path, own).map { $0 + ".orders" }
        configuration.trunkFile = stateFile(plan, at: path, own).map { $0 + ".trunks" }
        let client = server.client
        let failover = FailoverNode(configuration, gossip: gossip, cluster: cluster, server: client)
        let (comparison, events) = (PlanComparison(plan: plan, node: node, client: client), failover.events())
        if running == nil { services.append(listening(cluster)) }
        var work = TagCommands(commands, events: failover.events(), holder: failover)
        work.addresses = TagAddresses(commands, of: failover)
        services += [
            work,
            Job.once { try await comparison.report(to: output) },
            Job.once { for await event in events { output.show(EventReport(event)) } },
        ]
        if !etcd.calls.isEmpty {
            var configuration = EtcdOwnership.Configuration(
                endpoints: etcd.calls, cluster: plan.cluster, node: node,
                flags: gossipMember(plan, own).flags.filter(\.isExternal))
            configuration.login = etcd.login
            // By default, etcd needs up to two seconds to elect a leader, and renews no lease meanwhile.
            configuration.timeToLive = max(4, Int(plan.lease.components.seconds))
            configuration.logger = logger
            services.append(EtcdOwnership(gossip, configuration))
        }
        // The last service stops first. It hands the tags over while everything else still works.
        services.append(failover)
        return failover
    }

    /// Returns the configuration of the member that the servers obey.
    package func member(_ plan: FailoverPlan, _ server: FailoverPlan.Server) throws -> ClusterNode.Configuration {
        var member = MemberConfiguration(
            cluster: plan.cluster, node: server.member, url: server.memberURL, release: plan.release ?? .newest)
        member.becomeHarmless()
        member.comesUp = false
        member.nodes = plan.nodes.compactMap { node in node.server.map { NodeConfiguration(node: node.id, url: $0.url) }
        }
        var configuration = ClusterNode.Configuration(member: member)
        try prepareMember(&configuration)
        return configuration
    }

    private func gossipMember(_ plan: FailoverPlan, _ own: FailoverPlan.Node) -> GossipConfiguration {
        var member = plan.gossip(of: own)
        for index in member.flags.indices where member.flags[index].policy == .quorum {
            member.flags[index].isExternal = !etcd.calls.isEmpty
        }
        return member
    }

    package func gossip(_ plan: FailoverPlan, _ own: FailoverPlan.Node) throws -> GossipNode.Configuration {
        var configuration = GossipNode.Configuration(member: gossipMember(plan, own))
        configuration.memory = memoryFile(plan, own)
        try prepareGossip(&configuration)
        return configuration
    }

    func commands(of plan: FailoverPlan, at path: String, _ own: FailoverPlan.Node, _ output: any EventOutput)
        -> PlanCommands
    {
        let files = workFiles ?? stateFile(plan, at: path, own).map { $0 + ".started" }
        return PlanCommands(plan: plan, node: node, printer: output, workFiles: files)
    }

    // MARK: Files

    func memoryFile(_ plan: FailoverPlan, _ own: FailoverPlan.Node) -> String? {
        memoryFolder.map { "\($0)/\(name(plan, own))" }
    }

    /// Returns the beginning of the paths of further files. Without a memory, it is among the user's states, and belongs to one plan file.
    private func stateFile(_ plan: FailoverPlan, at path: String, _ own: FailoverPlan.Node) -> String? {
        if let memory = memoryFile(plan, own) { return memory }
        let states = environmentVariable("XDG_STATE_HOME") ?? environmentVariable("HOME").map { "\($0)/.local/state" }
        var hash = FNVHash()
        let folder = path.hasPrefix("/") ? "" : (environmentVariable("PWD") ?? "") + "/"
        for byte in (folder + path).utf8 { hash.combine(UInt64(byte)) }
        return states.map { "\($0)/opensips-bin/\(name(plan, own))-\(String(hash.value, radix: 16))" }
    }

    private func name(_ plan: FailoverPlan, _ own: FailoverPlan.Node) -> String {
        "failover-\(plan.cluster)-\(own.id)-\(own.gossip.port)"
    }
}

extension FailoverPlan.Server {
    package var client: ManagementClient { ManagementClient(management) }
}
