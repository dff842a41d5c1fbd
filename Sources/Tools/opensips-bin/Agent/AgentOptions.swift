import ArgumentParser
import BINFormats
import BINHealing
import BINManagement
import BINNode
import BINProvisioning
import BINServices
import BINStore
import BINWeb
import BINWire
import ClusterProtocol
import LibC

extension RestoreScope: ExpressibleByArgument {}

/// The options of a running agent. `agent fence` takes them, too, so that a service can pass the same ones.
struct AgentOptions: ParsableArguments {
    @OptionGroup var api: AgentArguments

    @Option(
        help: "A file with the key that all agents share: 'openssl rand -hex 32' makes one. It is read again on SIGHUP."
    )
    var keyFile: String?

    @Option(
        help:
            "The folder in which the agent remembers the other agents and its votes. Default: $STATE_DIRECTORY, which systemd sets."
    )
    var state: String?

    @Option(
        help:
            "With tags: the id of this witness, or of this node in the plan. Default: the one with an address of this machine."
    )
    var id: Int32?

    @Flag(help: "Repair the server after a partition or a restart. This needs the key and the row.")
    var heal = false

    @Option(
        help: """
            With healing: the records that return after a restart although no running server has them. The default, contacts, \
            leaves out those that need a connection or come from SQL. With all, a call that has ended meanwhile is billed until \
            its timeout.
            """)
    var restore: RestoreScope?

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var certificates: PageCertificates

    @OptionGroup var log: LogArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    /// Returns the path of a file that systemd passes on; nil if it is absent or blank. The unit replaces a missing file by a blank one.
    private func credential(_ name: String) -> String? {
        guard let path = environmentVariable("CREDENTIALS_DIRECTORY").map({ "\($0)/\(name)" }),
            let start = try? WholeFile(path).contents(upTo: 2), start.count > 1
        else { return nil }
        return path
    }

    /// Returns the settings that concern the server and its tags.
    func service() throws -> AgentService {
        var service = AgentService(try api.settings())
        service.interfaces =
            try servers.isRequested
            ? servers.interfaces(nil) : service.settings.management.map { (nil, ManagementClient($0)) }
        service.stateFolder = state ?? environmentVariable("STATE_DIRECTORY")
        service.plan = try validating { try service.settings.failover.planFile.map(FailoverPlan.init(path:)) }
        (service.node, service.logger) = (id, log.logger)
        if let id {
            guard !service.settings.failover.isEmpty else {
                throw ValidationError("--id needs 'tags' in the configuration file")
            }
            _ = try validating { try service.plan?.node(id) }
            guard service.plan != nil || service.settings.failover.names(id) else {
                throw ValidationError("node \(id) is neither a witness nor in the preference of a tag")
            }
        }
        let security = try TLSArguments.parse([]).completed(by: service.settings, in: api.path)
        service.prepareMember = { [log] configuration in
            let urls = [configuration.member.url] + configuration.member.nodes.map(\.url)
            if urls.contains(where: { $0.transport == .bins }), security.certificate == nil || security.trust == nil {
                throw ValidationError("bins: needs 'certificate', 'key' and 'trust' in the configuration file")
            }
            try security.check(urls, listening: false)
            configuration.logger = log.quietLogger
            try security.apply(to: &configuration)
        }
        return service
    }

    /// Returns all settings of a running agent.
    func runningService() throws -> AgentService {
        var service = try service()
        if heal { service.settings.heal.mode = .on }
        if let restore {
            guard service.settings.heal.mode != .off else { throw ValidationError("--restore needs --heal") }
            service.settings.heal.restore = restore
        }
        let settings = service.settings.agent
        service.settings.agent.tokenFile = settings.tokenFile ?? credential("token")
        if let http = settings.http, !http.isLoopback, service.settings.agent.tokenFile == nil,
            !certificates.restrictsClients
        {
            throw ValidationError("other machines can reach \(http): protect it with --token-file or --http-trust")
        }
        guard ([settings.url].compactMap { $0 } + settings.neighbours).allSatisfy({ $0.transport == .bin }) else {
            throw ValidationError("the addresses of agents begin with bin:, because their key encrypts all packets")
        }
        if let keys = (keyFile ?? settings.keyFile ?? credential("gossip.keys")).map(KeyFile.init) {
            try keys.check()
            service.reload = keys.reload
            service.prepareGossip = { [log] configuration in
                configuration.logger = log.quietLogger
                try keys.apply(to: &configuration)
            }
        } else if settings.url != nil || !settings.neighbours.isEmpty || !service.settings.failover.isEmpty {
            throw ValidationError(
                "agents talk to each other, and move tags, only with a key: name its file with --key-file")
        } else if service.settings.state != nil {
            throw ValidationError("agents share state only with a key: name its file with --key-file")
        } else if !service.settings.programs.leases.isEmpty {
            throw ValidationError("agents grant leases only with a key: name its file with --key-file")
        } else if service.settings.heal.mode != .off {
            throw ValidationError("agents heal only with a key: name its file with --key-file")
        }
        // Users may write 'mirror: on' as they write 'heal: on'. The word must not become the name of a new file.
        if let word = service.settings.mirror, ["on", "off", "true", "false", "yes", "no"].contains(word.lowercased()) {
            throw ValidationError("'mirror' takes a file or a Redis URL, not '\(word)'; leave it out for no mirror")
        }
        service.store = try service.settings.mirror.flatMap(StoreLocation.init(target:))
        return service
    }
}
