import ArgumentParser
import BINAgent
import BINFormats
import BINProvisioning
import BINWire
import LibC
import NIOHTTP1

struct AgentValidateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "validate",
        abstract: "Check a configuration file, the keys and the token, without starting an agent.",
        discussion: """
            sudo opensips-bin agent validate
            sudo opensips-bin agent validate new.yaml

            Names the line and the cause of the first mistake. Unless the file names others, the keys and the token are those in \
            /etc/opensips-bin. It takes all options of 'agent run'.

            Exit status: 0 an agent would start with the file, 1 the keys cannot be read, 2 a mistake in a file, or wrong usage.
            """)

    @Argument(help: "The file. Default: that of --config, or the usual one.")
    var file: String?

    @OptionGroup(visibility: .hidden) var options: AgentOptions

    func run() async throws {
        var (options, record) = (options, RunRecord())
        options.api.file = file ?? options.api.file
        guard let path = options.api.path ?? (SettingVariables(environmentVariable).isEmpty ? nil : "The environment")
        else {
            throw ValidationError("there is no configuration file; name one")
        }
        do {
            // A mistake in the file matters more than the right to read the keys.
            _ = try options.service(&record)
            let service = try options.runningService(
                &record,
                credentials: Installation.credentials(in: Installation.folder).merging(Installation.credentialVariables)
                { $1 })
            for warning in options.warnings(about: service) { Terminal.complain(warning) }
            for weakness in service.plan?.weaknesses ?? service.settings.failover.weaknesses {
                Terminal.complain("warning: \(weakness)")
            }
        } catch let error as ValidationError {
            Terminal.complain(error.message, as: .error)
            throw ExitCode(2)
        }
        Terminal.write("\(path.printable) is valid.\n")
    }
}

struct AgentReloadCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reload",
        abstract: "Let the running agent apply its configuration file, its keys and its token.",
        discussion: """
            sudo opensips-bin agent reload
            sudo opensips-bin agent reload --restart

            This is the same as 'systemctl reload opensips-bin', but prints the result. A reload changes the mode and the limits \
            of 'heal', 'notify', 'publish' of 'programs', the keys and the token. After any other change or a mistake, it fails, \
            names the cause, and changes nothing. It also refuses keys that would cut this agent off from another one.

            An agent that can read its files itself also reloads on SIGHUP, and logs the result.

            Exit status: 0 applied, 1 nothing is changed, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    @Flag(
        help: "Apply any change by restarting the packaged agent. Failover is paused meanwhile, so that no tag moves.")
    var restart = false

    private func restartService() async throws {
        guard geteuid() == 0 else { throw CommandFailure("run this with sudo") }
        guard var running = RunRecord.ofService, let options = try? AgentOptions.parse(running.arguments) else {
            throw CommandFailure("the service opensips-bin does not run")
        }
        var present = RunRecord()
        let new = try options.runningService(&present, credentials: Installation.credentials(in: Installation.folder))
        try await AgentRestart(from: options.service(&running).settings, to: new.settings).perform()
        Terminal.write("restarted\n")
    }

    func run() async throws {
        if restart { return try await restartService() }
        guard let control = try await AgentControl(agent) else { throw CommandFailure("no agent runs on this machine") }
        Terminal.write(try await control.reload() + "\n")
    }
}

struct AgentNotifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "notify",
        abstract: "Let the agent run its command 'notify' once, as a test.",
        discussion: """
            sudo opensips-bin agent notify

            The command runs with the user and the rights of the agent. Its standard input is one JSON object with event (found, \
            over, silenced, takeover, restart, downtime or test), key, time, since, rule, severity, summary, host, node, finding and dropped.

            Exit status: 0 the command has succeeded, 1 it has failed, or the agent does not answer, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    func run() async throws {
        do { _ = try await agent.client().answer(.testNotification, within: .seconds(310)) } catch let failure
            as AgentCall.Refusal where failure.status == .conflict
        {
            throw CommandFailure("the test has failed: \(failure); the journal of the agent has any output")
        }
        Terminal.write("The command has succeeded.\n")
    }
}

struct AgentReportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report",
        abstract: "Write one file with versions, settings, findings and history, for a request for support.",
        discussion: """
            opensips-bin agent report report.json

            The file has no keys, tokens, passwords or commands, and nothing about single users or calls. It does have the names \
            and addresses of the servers. It is JSON, so you can read it before you send it.

            Exit status: 0 written, 1 the agent does not answer, or the file cannot be written, 2 wrong usage.
            """)

    @Argument(help: "The file to write. Default: the standard output.")
    var file: String?

    @OptionGroup var agent: AgentArguments

    func run() async throws {
        let text = try await agent.client().object(.getReport, within: .seconds(60)).readable()
        guard let file, file != "-" else { return Terminal.write(text) }
        do { try WholeFile(file).replace(with: Array(text.utf8)) } catch {
            throw CommandFailure("cannot write \(file): \(error)")
        }
        Terminal.complain("wrote \(file)")
    }
}
