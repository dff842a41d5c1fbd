import ArgumentParser
import BINFormats
import BINWeb

struct AgentUnlinkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unlink",
        abstract: "Prepare the agent for the stop of its server.",
        discussion: """
            sudo opensips-bin agent unlink

            The package runs this before each stop of opensips.service. OpenSIPS 4.0 can hang when it stops with two links. \
            Beside such a server, the loopback node ends its link, and stays down until the server or the agent restarts. \
            If your own script runs this, state that as 'stop-unlinks: true' below 'agent:'. Otherwise the node stays down \
            beside a server that keeps dialogs in SQL, shares a profile with values, or shares pua.

            Exit status: 0 the server may stop, 1 the link may remain, 2 wrong usage.
            """)

    @OptionGroup var agent: AgentArguments

    func run() async throws {
        if let control = try await AgentControl(agent) { return Terminal.write(try await control.unlink() + "\n") }
        let client = try agent.client(isQuiet: true)
        do { _ = try await client.list("nodes") } catch is NoAgent {
            return Terminal.write("No agent answers at http://\(client.call.server).\n")
        } catch {
            // An agent that refuses the token, or that answers too late, still has its link.
        }
        throw CommandFailure(
            "the link stays, because the agent at http://\(client.call.server) has no control socket on this machine")
    }
}
