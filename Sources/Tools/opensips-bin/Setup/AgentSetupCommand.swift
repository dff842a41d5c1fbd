import ArgumentParser
import BINFormats
import BINWire
import LibC

struct AgentSetupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "setup",
        abstract: "Set up the agent of this host: its key, its token, its configuration and its service.",
        discussion: """
            sudo opensips-bin agent setup
            sudo opensips-bin agent setup --tag vip --address 10.0.0.100/24 \\
                --witness-ip 10.0.0.3

            Run it on one host first. It then prints the command for the others. \
            It shows what the servers need, and its plan, before it changes anything, and asks. Without a terminal, it changes nothing unless it gets --yes.

            It keeps the settings that the file has, so it can be repeated. Healing begins in the mode 'report', which writes \
            nothing. With --tag or --address, the agents move a sharing tag. Two servers then need a third host as a witness.

            The service has a user of its own. It gets the groups and the folder that the server's files need, and the command \
            waits until the running agent has asked its server.

            Exit status: 0 the host is set up, or a dry run is complete; 1 nothing was changed, a step has failed, or the agent cannot ask its server; 2 wrong usage.
            """)

    @Option(
        help:
            "A copy of the key file of the first host, or - for the standard input. Default: the key of this host, or a new one."
    )
    var keyFile: String?

    @Option(help: "The sharing tag that the agents move, such as vip or vip/1. Default with --address: the only one.")
    var tag: String?

    @Option(help: "The floating address that moves with the tag, such as 10.0.0.100/24.")
    var address: String?

    @Option(help: "The interface for the address. Default: the one in its subnet.")
    var interface: String?

    @Option(
        help: ArgumentHelp("The servers that can have the tag, the best one first. Default: all.", valueName: "id,id"))
    var preference: String?

    @Option(
        name: .customLong("witness-ip"),
        help:
            "The address of a host without a server that votes. Its id is the lowest free one from 3 on, or N with N=ADDRESS."
    )
    var witness: String?

    @Option(
        help: ArgumentHelp(
            "The configuration file. Beside another file than that of the package, no service is started.",
            valueName: "cluster-file"))
    var config = Installation.configuration

    @Option(
        help: ArgumentHelp("The management interface of the server, if it is not found.", valueName: "[id=]address"))
    var mi: String?

    @Flag(help: "Carry out the plan without asking.")
    var yes = false

    @Flag(help: "Show the plan, change nothing, and exit with 0.")
    var dryRun = false

    @Flag(help: "Print one JSON object with host, requirements, plan, done and next. This needs --yes or --dry-run.")
    var json = false

    func validate() throws {
        guard !(yes && dryRun) else { throw ValidationError("--yes and --dry-run cannot be combined") }
        guard !json || yes || dryRun else { throw ValidationError("--json needs --yes or --dry-run") }
        guard address != nil || interface == nil else { throw ValidationError("--interface needs --address") }
        guard tag ?? address != nil || preference ?? witness == nil else {
            throw ValidationError("--preference and --witness-ip need --tag or --address")
        }
        guard keyFile != "-" || yes || dryRun else { throw ValidationError("--key-file - needs --yes or --dry-run") }
    }

    func run() async throws {
        let survey = try await SetupSurvey(self)
        let plan = try await SetupPlan(self, survey)
        let requirements = await survey.requirements { process in
            plan.stopUnlinks || plan.startsService && process.map(Installation.hasService) == true
        }
        for paragraph in [survey.heading] + requirements { say("\(paragraph.printable)\n\n") }
        if !plan.isEmpty { say("The plan:\n" + plan.lines.map { "  \($0.printable)\n" }.joined() + "\n") }
        let next = dryRun ? [] : try await carryOut(plan) + survey.nextSteps(after: plan)
        if dryRun { say(plan.isEmpty ? "Nothing needs a change.\n" : "Nothing is changed.\n") }
        for paragraph in next { say("\n\(paragraph.printableLines)\n") }
        guard json else { return }
        func texts(_ lines: [String]) -> JSONValue { .array(lines.map { .string($0) }) }
        let result: JSONValue = [
            "host": .string(survey.heading), "requirements": texts(requirements), "plan": texts(plan.lines),
            "done": .bool(!dryRun), "next": texts(next),
        ]
        Terminal.write(result.text + "\n")
    }

    private func say(_ text: String) { if !json { Terminal.write(text) } }

    /// Returns what the running agent still lacks, as paragraphs.
    private func carryOut(_ plan: SetupPlan) async throws -> [String] {
        if !plan.isEmpty {
            try confirm()
            try await plan.perform()
        }
        let shortfall = try await plan.access?.prove()
        say(plan.isEmpty ? "Nothing needs a change\(shortfall == nil ? "" : " here").\n" : "Done.\n")
        return [shortfall].compactMap(\.self)
    }

    private func confirm() throws {
        guard !yes else { return }
        guard isatty(0) == 1 else { throw CommandFailure("nothing is changed; add --yes to carry out the plan") }
        Terminal.write("Carry it out? [y/N] ")
        guard ["y", "yes"].contains(readLine()?.lowercased()) else { throw CommandFailure("nothing is changed") }
    }
}
