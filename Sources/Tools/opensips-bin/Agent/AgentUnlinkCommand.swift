import ArgumentParser
import BINAgent
import BINFormats
import BINHTTPClient
import BINServices
import BINWire
import LibC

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

    func run() async throws {
        guard AgentReloadCommand.isPossible else {
            guard geteuid() == 0 else { throw CommandFailure("run this with sudo") }
            return try await confirmThatNoAgentRuns()
        }
        Terminal.write(try await ControlSocket.unlink(in: Installation.agentRuntimeFolder).printable + "\n")
    }

    private func confirmThatNoAgentRuns() async throws {
        let client = try AgentArguments.usual(file: nil).client(isQuiet: true)
        do { _ = try await client.list("nodes") } catch is NoAgent {
            return Terminal.write("No agent answers at http://\(client.call.server).\n")
        } catch {
            // An agent that refuses the token, or that answers too late, still has its link.
        }
        throw CommandFailure(
            "the link stays, because the agent has no control socket; create \(Installation.agentRuntimeFolder), "
                + "and restart the agent with that folder in RUNTIME_DIRECTORY")
    }
}
