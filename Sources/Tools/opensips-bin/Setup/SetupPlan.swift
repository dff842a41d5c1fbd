import ArgumentParser
import BINGossip
import BINManagement
import BINProvisioning
import BINServices
import LibC
import NIOCore
import NIOPosix

/// The changes that `agent setup` makes on this host.
struct SetupPlan {
    private var files: [(file: WholeFile, bytes: [UInt8], mode: mode_t)] = []
    private var commands: [String] = []
    /// The restart that follows the commands, if the running agent needs one.
    private var restart: AgentRestart?
    private(set) var lines: [String] = []
    let keyPath: String
    private(set) var hasNewKey = false
    /// Whether the packaged service uses the configuration file.
    let startsService: Bool
    /// Whether the file states that a script unlinks the loopback node.
    let stopUnlinks: Bool
    /// Nil unless the service needs a server.
    let access: ServiceAccess?

    var isEmpty: Bool { lines.isEmpty }

    init(_ options: AgentSetupCommand, _ survey: SetupSurvey) async throws {
        try await survey.checkAddress()
        let (path, isPackaged) = (options.config, options.config == Installation.configuration)
        if isPackaged, geteuid() != 0 { throw CommandFailure("run this with sudo") }
        func naming<Result>(_ body: () throws -> Result) throws -> Result {
            do { return try body() } catch { throw CommandFailure("\(path): \(error)") }
        }
        var text = try naming {
            try ConfigurationText(WholeFile(path).exists ? WholeFile(path).contents(upTo: 1 << 20) : [])
        }
        let former = try text.settings
        stopUnlinks = former.agent.stopUnlinks
        keyPath = ClusterFile.resolve(former.agent.keyFile ?? Installation.keys, from: path)
        startsService = isPackaged && WholeFile("/run/systemd/system").exists
        var setup = survey.setup
        if !startsService {
            (setup.keyFile, setup.tokenFile) = (Installation.keys, Installation.token)
            setup.readTokenFile = Installation.readToken
        }
        access = startsService ? survey.access : nil
        let lacksAccess = await access?.isGranted == false
        if lacksAccess, former.management.isEmpty { setup.management = setup.management ?? survey.unusualManagement }
        hasNewKey = try await planKey(options, survey)
        let token = WholeFile(ClusterFile.resolve(former.agent.tokenFile ?? Installation.token, from: path))
        if !token.exists {
            setup.addsToken = true
            files.append((token, Array("\(newSecret(bytes: 16))\n".utf8), 0o600))
            lines.append("write a new token to \(token.path); programs need it to change something")
        }
        let readToken = WholeFile(ClusterFile.resolve(former.agent.readTokenFile ?? Installation.readToken, from: path))
        if !readToken.exists {
            files.append((readToken, Array("\(newSecret(bytes: 16))\n".utf8), 0o600))
            lines.append("write a token that only reads to \(readToken.path), for monitoring")
        }
        try naming { try setup.apply(to: &text) }
        let settings = try text.settings
        if setup.tag != nil, !settings.failover.weaknesses.isEmpty {
            throw CommandFailure(
                "two servers need a witness: name a third host with --witness-ip. Otherwise the tag has no owner while one is down"
            )
        }
        if !text.changes.isEmpty {
            files.append((WholeFile(path), text.bytes, 0o644))
            lines += ["change \(path):"] + text.changes.map { "  \($0)" }
        }
        guard startsService else { return }
        let hasNewRights = lacksAccess && planRights()
        let needsRestart =
            hasNewKey || hasNewRights
            || !former.agentSettings(plan: nil).changes(to: settings.agentSettings(plan: nil)).restart.isEmpty
        await planService(
            needsRestart ? AgentRestart(from: former, to: settings) : nil, movesTags: !former.failover.isEmpty)
    }

    /// Returns whether the key changes.
    private mutating func planKey(_ options: AgentSetupCommand, _ survey: SetupSurvey) async throws -> Bool {
        let file = WholeFile(keyPath)
        let bytes: [UInt8]
        if let source = options.keyFile {
            bytes = try AgentKeysCommand.contents(of: source)
            let keys = try KeyFile(path: source, contents: bytes).keys()
            guard keys != (try? KeyFile(path: keyPath).keys()) else { return false }
            lines.append(
                "copy the key \(keys.fingerprints.first ?? "") to \(keyPath)"
                    + (file.exists ? ", in place of another one" : ""))
        } else if file.exists {
            _ = try KeyFile(path: keyPath).keys()
            return false
        } else {
            let running = try await survey.peerHosts.concurrentMap { await Self.hasAgent(on: $0) ? $0 : nil }
                .compactMap(\.self)
            guard running.isEmpty, survey.setup.heals else {
                throw CommandFailure(
                    "all agents need the same key: copy \(Installation.keys) from \(running.first ?? "the first host"), and name it with --key-file"
                )
            }
            bytes = Array("\(newSecret(bytes: 32))\n".utf8)
            lines.append("write a new key to \(keyPath)")
        }
        files.append((file, bytes, 0o600))
        return true
    }

    /// Returns whether the service gets further rights.
    private mutating func planRights() -> Bool {
        let file = WholeFile(ServiceAccess.unitFile)
        let former = (try? file.contents(upTo: 1 << 16)).map { String(decoding: $0, as: UTF8.self) }
        let added = access?.rights.settings(missingIn: former ?? "") ?? []
        guard !added.isEmpty else { return false }
        let start =
            former ?? "# Written by 'opensips-bin agent setup': the rights to the files of the server.\n[Service]"
        files.append(
            (
                file,
                Array((start.split(separator: "\n").map(String.init) + added + [""]).joined(separator: "\n").utf8),
                0o644
            ))
        lines += ["let the service use the files of the server, in \(file.path):"] + added.map { "  + \($0)" }
        commands.append("systemctl daemon-reload")
        return true
    }

    /// An agent listens for others only if it has a key.
    private static func hasAgent(on host: String) async -> Bool {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.seconds(1))
        guard let channel = try? await bootstrap.connect(host: host, port: AgentSettings.defaultPort).get() else {
            return false
        }
        try? await channel.close()
        return true
    }

    private mutating func planService(_ needed: AgentRestart?, movesTags: Bool) async {
        func holds(_ state: String) async -> Bool {
            await ShellCommand(text: "systemctl is-\(state) opensips-bin").run(within: .seconds(30), isQuiet: true)
                == nil
        }
        let isActive = await holds("active")
        if await !holds("enabled") { commands.append("systemctl enable --quiet opensips-bin") }
        if !isActive {
            commands.append("systemctl start opensips-bin")
        } else if !files.isEmpty {
            restart = needed
            if needed == nil { commands.append("systemctl reload opensips-bin") }
        }
        lines += commands.map { "run '\($0)'" }
        guard let restart else { return }
        let effect = restart.keepsTags ? ", with a short pause of failover" : ", which moves the tags of this server"
        lines.append("run '\(AgentRestart.command)'" + (movesTags ? effect : ""))
    }

    func perform() async throws {
        for (file, bytes, mode) in files {
            // The service has a user of its own, which must be able to read the configuration.
            if let slash = file.path.lastIndex(of: "/") { mkdir(String(file.path[..<slash]), 0o755) }
            let isNew = !file.exists
            do { try file.replace(with: bytes, mode: mode) } catch {
                throw CommandFailure("cannot write \(file.path): \(error)")
            }
            if isNew { chmod(file.path, mode) }
        }
        for command in commands {
            guard let failure = await ShellCommand(text: command).run(within: .seconds(90)) else { continue }
            throw CommandFailure("'\(command)' has failed (\(failure)); 'journalctl -u opensips-bin' says why")
        }
        try await restart?.perform()
    }
}
