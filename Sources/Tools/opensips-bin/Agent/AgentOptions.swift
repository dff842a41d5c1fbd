import ArgumentParser
import BINAgent
import BINCluster
import BINHealing
import BINManagement
import BINNode
import BINProvisioning
import BINSources
import BINStore
import BINWeb
import BINWire
import LibC
import Scheduling

extension RestoreScope: ExpressibleByArgument {}

/// The options of a running agent. `agent fence` takes them, too, so that a service can pass the same ones.
struct AgentOptions: ParsableArguments {
    @OptionGroup var api: AgentArguments

    @Option(
        help: "A file with the key that all agents share: 'openssl rand -hex 32' makes one. A reload reads it again."
    )
    var keyFile: String?

    @Option(help: "A file with a token that may only read, for monitoring.")
    var readTokenFile: String?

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

    @Flag(help: "Repair the server after a partition or a restart. This needs the key and the loopback node.")
    var heal = false

    @Option(
        help: """
            With healing: the records that return after a restart although no running server has them. The value contacts \
            leaves out those that need a connection or come from SQL. It is the default beside a plain registrar without a limit of \
            contacts; otherwise the default is none. With all, a call that has ended meanwhile is billed until its timeout.
            """)
    var restore: RestoreScope?

    @Flag(
        help: """
            State that your script runs 'agent unlink' before it stops the server. Beside a server of 4.0 that could hang, the \
            loopback node needs this, or the hook of the package.
            """)
    var stopUnlinks = false

    @OptionGroup(title: "Running servers") var servers: ServerArguments

    @OptionGroup var certificates: PageCertificates

    @OptionGroup var log: LogArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    /// Returns the settings that concern the server and its tags.
    /// - Parameter record: has the files, or gets them.
    func service(_ record: inout RunRecord) throws -> AgentService {
        var service = AgentService(try api.settings(&record))
        service.interfaces =
            try servers.isRequested
            ? servers.interfaces(nil) : service.settings.management.map { (nil, ManagementClient($0)) }
        service.stateFolder = state ?? environmentVariable("STATE_DIRECTORY")
        let planFile = service.settings.failover.planFile.map { record.file(at: $0) }
        service.plan = try validating { try planFile.map(FailoverPlan.init) }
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

    /// The keys and the token that systemd or the environment has passed to this process.
    var passedCredentials: [String: [UInt8]] {
        get throws {
            let files = try environmentVariable("CREDENTIALS_DIRECTORY").map(Installation.credentials) ?? [:]
            return files.merging(Installation.credentialVariables) { $1 }
        }
    }

    /// Returns all settings of a running agent.
    /// - Parameter credentials: the keys and the token that count unless the settings name their files.
    func runningService(_ record: inout RunRecord, credentials: [String: [UInt8]]) throws -> AgentService {
        if let settings = credentials[Installation.settings], access(Installation.configuration, R_OK) != 0 {
            record.adopt(settings, as: Installation.configuration)
        }
        var service = try service(&record)
        if stopUnlinks { service.settings.agent.stopUnlinks = true }
        if MemberConfiguration.environmentAllowsDialogSync { service.settings.allowsDialogSync = true }
        service.hasStopHook = Installation.hasStopHook
        if heal { service.settings.heal.mode = .on }
        if let restore {
            guard service.settings.heal.mode != .off else { throw ValidationError("--restore needs --heal") }
            service.settings.heal.restore = restore
        }
        let settings = service.settings.agent
        func packaged(_ name: String) -> String { "\(Installation.folder)/\(name)" }
        func readToken(_ file: String?, or name: String) throws -> String? {
            if let file { return try ownToken(in: file) }
            guard let passed = credentials[name] else { return nil }
            try validating { try WholeFile(packaged(name)).requirePrivate("the token") }
            return try token(in: passed, of: packaged(name))
        }
        let keys =
            (keyFile ?? settings.keyFile).map { KeyFile(path: $0) }
            ?? credentials[Installation.keys].map { KeyFile(path: packaged(Installation.keys), contents: $0) }
        service.keys = try keys?.keys()
        service.token = try readToken(settings.tokenFile, or: Installation.token)
        service.readToken = try readToken(readTokenFile ?? settings.readTokenFile, or: Installation.readToken)
        guard service.token == nil || service.token != service.readToken else {
            throw ValidationError("the reading token equals the token that may write; give it a value of its own")
        }
        service.credentials = credentials
        service.configurationFile = api.path
        service.gossipLogger = log.quietLogger
        service.version = RootCommand.version
        service.reread = { credentials in
            try await BlockingWork.run { _ in
                var record = RunRecord()
                return try runningService(&record, credentials: credentials)
            }
        }
        try check(service)
        let mirror = service.settings.mirror
        do { service.store = try mirror.flatMap(StoreLocation.init(target:)) } catch {
            throw fault("\(error)", at: "mirror", service)
        }
        return service
    }

    /// Returns an error that begins with the line of a key, if the file has it.
    private func fault(_ sentence: String, at key: String, _ service: AgentService) -> ValidationError {
        ValidationError((service.settings.lines[key].map { "\(api.path ?? ""): line \($0): " } ?? "") + sentence)
    }

    /// Throws an error if settings that are valid by themselves do not fit together.
    private func check(_ service: AgentService) throws {
        let (all, agent) = (service.settings, service.settings.agent)
        if let http = agent.http, !http.isLoopback, !service.access.isClosed, !certificates.restrictsClients {
            throw service.token == nil
                ? fault(
                    "other machines can reach \(http): protect it with --token-file or --http-trust", at: "agent.http",
                    service)
                : fault("other machines can reach \(http), so 'token-for' must be all", at: "agent.token-for", service)
        }
        if agent.opensReads, service.token == nil {
            throw fault("'token-for' needs a token", at: "agent.token-for", service)
        }
        for (key, urls) in [("agent.listen", [agent.url].compactMap(\.self)), ("agent.neighbours", agent.neighbours)]
        where urls.contains(where: { $0.transport != .bin }) {
            throw fault(
                "the addresses of agents begin with bin:, because their key encrypts all packets", at: key, service)
        }
        let needs = [
            (!all.failover.isEmpty, "tags", "talk to each other, and move tags,"),
            (agent.url != nil, "agent.listen", "talk to each other"),
            (!agent.neighbours.isEmpty, "agent.neighbours", "talk to each other"),
            (all.state != nil, "state", "share state"), (!all.programs.leases.isEmpty, "programs", "grant leases"),
            (all.heal.mode != .off, "heal", "heal"),
        ]
        for (isWanted, key, work) in needs where isWanted && service.keys == nil {
            throw fault(
                "agents \(work) only with a key: run 'agent setup', or name its file with --key-file", at: key, service)
        }
        // Users may write 'mirror: on' as they write 'heal: on'. The word must not become the name of a new file.
        if let word = all.mirror, ["on", "off", "true", "false", "yes", "no"].contains(word.lowercased()) {
            throw fault(
                "'mirror' takes a file or a Redis URL, not '\(word)'; leave it out for no mirror", at: "mirror", service
            )
        }
    }

    /// Returns the settings that are valid, but probably not meant, as sentences.
    func warnings(about service: AgentService) -> [String] {
        service.settings.tags.map { tag in
            let sentence =
                "the agent does not move the tag \(tag.name), because it has no preference, as in {name: vip, preference: [1, 2]}"
            return "warning: \(fault(sentence, at: "tags", service))"
        } + (service.missingInterface.map { ["warning: \(fault($0, at: "tags", service))"] } ?? [])
    }
}
