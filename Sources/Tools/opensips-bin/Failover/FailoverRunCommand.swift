import ArgumentParser
import BINFormats
import BINGossip
import BINMessages
import BINNode
import BINProvisioning
import BINReports
import BINServices
import BINTransport
import BINWeb
import BINWire
import LibC
import Metrics
import ServiceLifecycle
import UnixSignals

struct FailoverRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Keep the tags of one server, or vote as a witness (default).",
        discussion: """
            opensips-bin failover --plan failover.yaml --id 1

            The file lists the servers and the tags, and is the same on all nodes. 'failover init' writes a first one:

              cluster: 1
              tags:
                - name: vip
                  preference: [1, 2]            # the best server first
                  back-after: 300               # seconds; without it, a tag stays where it is
                  started: ip addr add 10.0.0.100/24 dev eth0
                  ended: ip addr del 10.0.0.100/24 dev eth0
              nodes:
                - {id: 1, bin: "bin:10.0.0.1:5555", mi: "http://127.0.0.1:8888/mi", ip: 10.0.0.1, member: 11, member-port: 5556}
                - {id: 2, bin: "bin:10.0.0.2:5555", mi: "http://127.0.0.1:8888/mi", ip: 10.0.0.2, member: 12, member-port: 5556}
                - {id: 3, ip: 10.0.0.3}         # a witness: it has no server

            Configure each tag as backup on all servers, and add the members 11 and 12 to their table clusterer. With 'lease: 2', \
            the default, another server has the tags 2 to 3 seconds after a failure.

            The commands 'started' and 'ended' run in a shell, with TAG, NODE, CLUSTER and FENCE in the environment. FENCE is a \
            number that rises with each new owner. 'started' gets SIGTERM when the server loses the tag, and 'ended' may take \
            three seconds. The next server begins after that, unless this server or its machine has failed.

            A server loses its tags to a better one if it does not answer OPTIONS requests, if the command 'check' fails, or \
            if 'started' fails three times. 'sip' of a node names the address for OPTIONS; the default is the host of 'bin', \
            port 5060. The command 'last-resort' runs when the server keeps a tag against orders.

            On SIGINT and SIGTERM the server gives up its tags before other servers take them. Nodes that talk over other than \
            loopback addresses need --key-file, or --insecure.

            Exit status: 0 ended by a signal, 1 cannot listen on an address, 2 wrong usage or a mistake in the file.
            """)

    @OptionGroup var node: FailoverArguments

    @OptionGroup var options: FailoverOptions

    func validate() throws {
        guard !node.plans.isEmpty else { throw ValidationError("--plan is needed: the file with the servers and tags") }
        guard node.plans.count == 1 || options.witness else { throw ValidationError("several --plan need --witness") }
        _ = try options.etcdServers()
        if options.adopt, !options.etcd.isEmpty { throw ValidationError("--adopt cannot be combined with --etcd") }
        try validating {
            for path in node.plans {
                let plan = try FailoverPlan(path: path)
                let own = try plan.node(node.id)
                guard options.witness || own.server != nil else {
                    throw ProvisioningError("\(path): node \(node.id) has no server: start it with --witness")
                }
                _ = try gossip(plan, own)
                if !options.witness, let server = own.server { _ = try node.member(plan, server) }
            }
        }
    }

    func run() async throws {
        let metrics = PrometheusRegistry()
        // Metrics that are created before this call are lost.
        if options.http != nil { MetricsSystem.bootstrap(metrics) }
        let printer = EventPrinter(isJSON: options.json)
        if let folder = options.memoryFolder {
            // A node that cannot store its votes gives none.
            WholeFile(folder + "/").createFolders()
            guard access(folder, W_OK) == 0 else { throw CommandFailure("cannot write to the memory folder \(folder)") }
        }
        var services: [any Service] = []
        var clusters: [FailoverSite.Cluster] = []
        for path in node.plans {
            let plan = try FailoverPlan(path: path)
            let own = try plan.node(node.id)
            let member = try GossipNode(gossip(plan, own))
            let voters = plan.nodes.map(\.id).sorted().map(String.init).joined(separator: " ")
            try await member.set(FailoverSite.planKey, to: Array("voters \(voters) and lease \(plan.lease)".utf8))
            if options.etcd.isEmpty { for weakness in plan.weaknesses { Terminal.complain("warning: \(weakness)") } }
            services.append(member)
            services.append(KeyFile(keys: options.keys, node: member))
            guard !options.witness, let server = own.server else {
                clusters.append(.init(plan.cluster, member))
                continue
            }
            let (failover, more) = try failover(plan, at: path, server, member, printer)
            clusters.append(.init(plan.cluster, member, failover))
            services += more
        }
        if options.adopt, options.memoryFolder == nil {
            Terminal.complain("warning: without --memory, leave out --adopt at the next start")
        }
        var site = FailoverSite(clusters, metrics: metrics)
        site.access = try ConsoleAccess(token: options.tokenFile.map(token(in:)))
        services.insert(ServiceManager(isAlive: site.check), at: 0)
        if let http = options.http {
            if !http.isLoopback, options.tokenFile == nil {
                Terminal.complain("warning: anyone who reaches \(http) can move tags: protect it with --token-file")
            }
            services.insert(try await http.listen("tags and metrics", node.log, site.respond), at: 0)
        }
        try await run(services)
    }

    /// Returns a failover node, and the services that it needs in the order in which they must start.
    private func failover(
        _ plan: FailoverPlan, at path: String, _ server: FailoverPlan.Server, _ gossip: GossipNode,
        _ printer: EventPrinter
    ) throws -> (FailoverNode, [any Service]) {
        var services: [any Service] = []
        let cluster = try ClusterNode(try node.member(plan, server))
        services.append(cluster)
        var configuration = FailoverNode.Configuration(
            cluster: plan.cluster, server: node.id, tags: plan.tags.map(\.name), lease: plan.lease)
        configuration.otherServers = plan.nodes.filter { $0.server != nil && $0.id != node.id }.map(\.id)
        for tag in plan.tags { configuration.handBack[tag.name] = tag.handBack }
        let commands = PlanCommands(plan: plan, node: node.id, printer: printer)
        configuration.workLimit = PlanCommands.longestWork
        configuration.logger = node.log.logger
        configuration.sip = server.sip
        if plan.check != nil { configuration.check = { await commands.check() } }
        if plan.lastResort != nil { configuration.lastResortLimit = PlanCommands.longestEnd }
        configuration.adopts = options.adopt
        configuration.orderFile = options.orderFile(plan, at: path, try plan.node(node.id))
        let failover = FailoverNode(configuration, gossip: gossip, cluster: cluster, server: server.client)
        services.append(TagCommands(commands, events: failover.events(), holder: failover))
        services.append(PlanComparison(plan: plan, node: node.id, client: server.client))
        services.append(FailoverReports(events: failover.events(), printer: printer))
        if !options.etcd.isEmpty {
            let servers = try options.etcdServers()
            var configuration = EtcdOwnership.Configuration(
                endpoints: servers.calls, cluster: plan.cluster, node: node.id,
                flags: self.member(plan, try plan.node(node.id)).flags)
            configuration.login = servers.login
            // By default, etcd needs up to two seconds to elect a leader, and renews no lease meanwhile.
            configuration.timeToLive = max(4, Int(plan.lease.components.seconds))
            configuration.logger = node.log.logger
            services.append(EtcdOwnership(gossip, configuration))
        }
        // The last service stops first. It hands the tags over while everything else still works.
        services.append(failover)
        return (failover, services)
    }

    private func member(_ plan: FailoverPlan, _ own: FailoverPlan.Node) -> GossipConfiguration {
        var member = plan.gossip(of: own)
        for index in member.flags.indices { member.flags[index].isExternal = !options.etcd.isEmpty }
        return member
    }

    private func gossip(_ plan: FailoverPlan, _ own: FailoverPlan.Node) throws -> GossipNode.Configuration {
        var configuration = GossipNode.Configuration(member: member(plan, own))
        configuration.memory = options.memoryFile(plan, own)
        configuration.logger = node.log.quietLogger
        try options.keys.apply(to: &configuration, insecure: node.certificates.insecure)
        return configuration
    }

    private func run(_ services: [any Service]) async throws {
        let services = services.map {
            ServiceGroupConfiguration.ServiceConfiguration(
                service: $0, successTerminationBehavior: .gracefullyShutdownGroup)
        }
        do {
            try await ServiceGroup(
                configuration: ServiceGroupConfiguration(
                    services: services, gracefulShutdownSignals: [.sigint, .sigterm], logger: node.log.quietLogger)
            ).run()
        } catch {
            throw CommandFailure("cannot listen on the addresses of node \(node.id): \(SocketFailure(error))")
        }
    }
}

/// Reads the keys again on SIGHUP.
private struct KeyFile: Service {
    let keys: GossipKeyArguments
    let node: GossipNode

    func run() async {
        await keys.reload(node)
        try? await gracefulShutdown()
    }
}

private struct FailoverReports: Service {
    let events: AsyncStream<FailoverEvent>
    let printer: EventPrinter

    func run() async {
        for await event in events { printer.show(EventReport(event)) }
        // The service group expects each service to run until its turn to stop.
        try? await gracefulShutdown()
    }
}
