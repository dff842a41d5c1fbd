import ArgumentParser
import BINFormats
import BINWire

struct AgentCheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "During the set-up: show the steps that are done, and the next one.",
        discussion: """
            opensips-bin agent check

            Asks the running agent. The steps are server, settings, key, row (the loopback node), tags, mirror, heal and token. With healing, \
            restore says what returns after a restart of all servers. The step state shows if the script shares values. A part that fails comes first. With --json each line is a step, with name, active, state, next and cost.

            Exit status: 0 the agent answers, 1 it does not, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    @Flag(help: "Print one JSON object per line.")
    var json = false

    func run() async throws {
        guard let steps = try await agent.state().view["steps"]?.array else {
            throw CommandFailure("the running agent has an earlier version: restart it")
        }
        printTable(steps, ["step", "active", "state"], json: json) {
            [$0.plain("name"), $0["active"] == .bool(true) ? "yes" : "no", $0.plain("state")]
        }
        guard !json, let step = steps.first(where: { $0["next"]?.array != nil }) else { return }
        let lines = (step["next"]?.array ?? []).compactMap(\.string)
        Terminal.write("\nNext: \(Self.paragraph(lines))\nCost: \(step.plain("cost").printable).\n")
    }

    /// Joins instructions. Commands and settings are indented, and sentences are not.
    static func paragraph(_ lines: [String]) -> String {
        lines.map { ($0.hasSuffix(".") || $0.hasSuffix(":") && $0.contains(" ") ? "" : "    ") + $0.printable }
            .joined(separator: "\n")
    }
}
