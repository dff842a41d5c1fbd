import ArgumentParser
import BINAgent
import BINFormats
import NIOHTTP1

struct SilenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "silence",
        abstract: "Keep the findings of a rule from raising alarms, on all hosts and for a time.",
        discussion: """
            sudo opensips-bin silence clocks-differ --node 2 \\
                --reason 'NTP is being replaced' --for 2d
            sudo opensips-bin silence clocks-differ --node 2 --end

            The findings stay visible as silenced, but cause no alert and no notification. While one of them is a warning or \
            critical, the status is at best unproved. To stop a server without an alarm, use 'failover drain'.

            Exit status: 0 done, 1 the agent does not answer, refuses it or cannot save it, 2 wrong usage.
            """)

    @Argument(help: "The rule, as 'status' prints it.")
    var rule: String

    @Option(help: "Silence only the findings about this node.")
    var node: Int32?

    @OptionGroup var terms: OrderArguments

    @Flag(help: "End the silence now.")
    var end = false

    @OptionGroup var agent: AgentArguments

    func validate() throws {
        guard end ? !terms.isGiven : terms.reason != nil && terms.duration != nil else {
            throw ValidationError("give both --reason and --for, or only --end")
        }
    }

    func run() async throws {
        let query = terms.query + [("node", node.map(String.init))]
        let order = try await agent.client().order(end ? .endSilence : .silence, of: rule, query)
        Terminal.complain(order?.sentence ?? "the silence has ended")
    }
}
