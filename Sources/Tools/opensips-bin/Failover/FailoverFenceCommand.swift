import ArgumentParser
import BINGossip
import BINManagement
import BINNode
import BINProvisioning
import BINServices
import BINTransport
import BINWire
import LibC

struct FailoverFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "Make a server give up all tags after its failover process has died.",
        discussion: """
            opensips-bin failover fence --plan failover.yaml --id 1

            Use it as the stop command of the service, for example as ExecStopPost= of a systemd unit. It runs the command \
            'ended' of each tag at once, whatever else fails. It takes all options of 'failover run'.

            Exit status: 0 no tag is active on the server, or the server is not running; 1 the server did not confirm it; 2 wrong \
            usage.
            """)

    @OptionGroup var node: FailoverArguments

    @OptionGroup(visibility: .hidden) var options: FailoverOptions

    @Option(help: "The maximum time, in seconds.")
    var timeout = 5

    func validate() throws {
        guard timeout > 0 else { throw ValidationError("--timeout must be above 0") }
        try validating { _ = try node.plan().node(node.id) }
    }

    func run() async throws {
        var plan = try node.plan()
        let own = try plan.node(node.id)
        if options.adopt, let path = options.service(node).memoryFile(plan, own),
            let memory = try? WholeFile(path).contents(upTo: 1 << 20)
        {
            // No other server can take a tag that never had a lease.
            plan.tags.removeAll { !GossipMember.wasRequested($0.name, inMemory: memory) }
        }
        // A witness has nothing to give up.
        guard let server = own.server, !options.witness, !plan.tags.isEmpty else { return }
        let commands = PlanCommands(plan: plan, node: node.id, printer: EventPrinter(isJSON: false))
        let failure = await withTaskGroup(of: Void.self) { [plan] group in
            for tag in plan.tags { group.addTask { await commands.end(tag, fence: 0) } }
            return await fence(plan, server, commands)
        }
        if let failure { throw CommandFailure(failure) }
    }

    /// Returns why the server may still have a tag; nil if it has none.
    private func fence(_ plan: FailoverPlan, _ server: FailoverPlan.Server, _ commands: PlanCommands) async -> String? {
        var failure = "the server did not confirm that it gave up its tags"
        let limit = Duration.seconds(timeout)
        do {
            if try await tell(plan, server, within: plan.lastResort == nil ? limit : .seconds(1)) { return nil }
        } catch {
            failure =
                "cannot tell the server to give up its tags: \((error as? ValidationError)?.message ?? "\(SocketFailure(error))")"
        }
        guard plan.lastResort != nil else { return failure }
        let states = try? await server.client.tags(of: plan.cluster, within: .seconds(1))
        if let tag = plan.tags.first(where: { states?[$0.name] == true }) { await commands.stopServer(for: tag.name) }
        return (try? await tell(plan, server, within: limit)) == true ? nil : failure
    }

    private func tell(_ plan: FailoverPlan, _ server: FailoverPlan.Server, within limit: Duration) async throws -> Bool
    {
        var configuration = try options.service(node).member(plan, server)
        // A process that hangs still has the port of the member. Servers check only the address.
        configuration.listen = BINEndpoint(server.memberURL.transport, host: server.memberURL.host, port: 0)
        let member = try ClusterNode(configuration)
        return try await running(member.run) {
            // The member accepts calls as soon as it has opened its port.
            try await Task.sleep(for: .milliseconds(50))
            return try await FailoverNode.fence(
                plan.tags.map(\.name), on: node.id, of: plan.cluster, through: member, server.client, within: limit)
        }
    }
}
