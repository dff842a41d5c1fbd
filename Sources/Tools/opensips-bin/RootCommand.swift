import ArgumentParser
import BINFormats
import BINWire
import LibC
import Phrases

@main
struct RootCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "opensips-bin",
        abstract: "Work with BIN, the replication protocol of OpenSIPS, and watch and heal clusters of servers.",
        discussion: """
            The toolkit:
            What is in a capture?         opensips-bin inspect x.pcap
            Receive packets               opensips-bin listen --tcp 127.0.0.1:5555
            Send packets                  opensips-bin send --to tcp:127.0.0.1:5555 x.json
            Which messages are there?     opensips-bin describe

            The agent:
            Set it up on a host           sudo opensips-bin agent setup
            Is the cluster healthy?       opensips-bin status
            What is wrong, and why?       opensips-bin doctor
            Why did a phone not ring?     sudo opensips-bin timeline --aor alice
            What happened last night?     opensips-bin history
            Prepare a host for a reboot   sudo opensips-bin failover drain --for 30m

            Without a capture, commands ask the agent of this machine. If no agent runs, they ask the server of this machine. If the \
            configuration file lists nodes, they join that cluster instead: see help join.

            Times are in local time, on the command line and in the output. With --utc, every command uses UTC. In JSON, \
            times are seconds since 1970.
            """,
        version: version,
        groupedSubcommands: [
            CommandGroup(
                name: "Toolkit",
                subcommands: [
                    InspectCommand.self, ListenCommand.self, SendCommand.self, DescribeCommand.self,
                    RecordCommand.self, ConvertCommand.self, ReplayCommand.self, WatchCommand.self,
                ]),
            CommandGroup(
                name: "Agent",
                subcommands: [
                    StatusCommand.self, DoctorCommand.self, ContactsCommand.self, DialogsCommand.self,
                    TimelineCommand.self, HistoryCommand.self, AgentCommand.self, FailoverCommand.self,
                ]),
            CommandGroup(
                name: "Further cluster",
                subcommands: [
                    SilenceCommand.self, DiffCommand.self, RepairCommand.self, TopologyCommand.self, TagCommand.self,
                    ProfilesCommand.self, PipesCommand.self, CompatCommand.self,
                ]),
            CommandGroup(
                name: "Standalone",
                subcommands: [
                    ConsoleCommand.self, MirrorCommand.self, RelayCommand.self, GossipCommand.self,
                    JoinCommand.self, PingCommand.self, MessageCommand.self,
                ]),
            CommandGroup(name: "Implementers", subcommands: [VectorsCommand.self, ConformanceCommand.self]),
        ])

    /// Runs on the main thread, because on any other thread a synchronous command would block the handling of signals.
    @MainActor static func main() async {
        // Without this, writing to a closed pipe would end the process.
        signal(SIGPIPE, SIG_IGN)
        var arguments = Array(CommandLine.arguments.dropFirst())
        // Arguments can contain times, so the zone must be known before they are parsed.
        if let index = arguments.firstIndex(of: "--utc") {
            arguments.remove(at: index)
            setenv("TZ", "UTC0", 1)
            tzset()
        }
        let words = arguments.dropFirst(arguments.first == "help" ? 1 : 0)
        if let name = words.first, let sentence = complaint(aboutCommand: name) {
            Terminal.complain(sentence)
            endProcess(2)
        }
        do {
            var command = try parseAsRoot(arguments)
            if var joining = command as? any Joining {
                try await joining.takeNodes()
                command = joining
            }
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else if let command = command as? any CapturesLocally {
                var prepared = try await command.withServerPorts()
                try prepared.run()
            } else {
                try command.run()
            }
        } catch {
            switch exitCode(for: error) {
            case .validationFailure:
                // The help of every command promises status 2 for wrong usage.
                let message = fullMessage(for: error)
                Terminal.write(
                    JournalPriority.error.marking(withoutLogins(message).printableLines, on: 2) + "\n", to: 2)
                endProcess(2)
            case .failure where !(error is ExitCode):
                Terminal.complain(withoutLogins(message(for: error)), as: .error)
                endProcess(1)
            default:
                endIfOutputIsLost()
                exit(withError: error)
            }
        }
        endIfOutputIsLost()
    }

    private static func endIfOutputIsLost() {
        guard let failure = OutputBuffer.standardOutputFailure else { return }
        Terminal.complain("cannot write to standard output: \(failure)")
        endProcess(1)
    }
}

extension RootCommand {
    /// Hides the logins of URLs on the command line. Messages about a misplaced argument repeat it.
    private static func withoutLogins(_ message: String) -> String {
        CommandLine.arguments.reduce(message) { message, argument in
            var (message, argument) = (message, argument[...])
            if let option = argument.firstRange(of: "password=") {
                message.replace(argument[option.lowerBound...], with: "password=…")
                argument = argument[..<option.lowerBound]
            }
            guard let start = argument.firstRange(of: "://")?.upperBound, let end = argument.lastIndex(of: "@"),
                start < end
            else { return message }
            return message.replacing(argument[start...end], with: "…@")
        }
    }

    /// Returns an error message for an unknown command, with the command that was probably meant; nil if the command
    /// exists.
    static func complaint(aboutCommand name: String) -> String? {
        var names = ["help"]
        for group in configuration.groupedSubcommands {
            for command in group.subcommands { names.append(command.configuration.commandName ?? "") }
        }
        guard !name.hasPrefix("-"), !names.contains(name) else { return nil }
        if access(name, R_OK) == 0 { return "name a command first, such as: opensips-bin doctor \(name)" }
        guard let nearest = name.nearest(in: names) else { return "unknown command '\(name)': see opensips-bin --help" }
        return "unknown command '\(name)': did you mean '\(nearest)'?"
    }
}

/// Calls `exit` of the C library. Inside a command, `exit` means a function of the argument parser.
private func endProcess(_ status: CInt) -> Never { exit(status) }
