import ArgumentParser
import BINFormats
import BINProvisioning
import BINServices
import BINWire

struct FailoverCheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check", abstract: "Compare a plan with the server of a node. This changes nothing.",
        discussion: """
            opensips-bin failover check --plan failover.yaml --id 1

            Run it on each server. It compares the id, the tags, the other servers and the members, looks at the trunks, and sends one OPTIONS request.

            Exit status: 0 the plan fits, 1 the server does not answer, 2 wrong usage or a mistake in the file, 3 they differ.
            """)

    @OptionGroup var node: FailoverArguments

    @Flag(help: "Print one JSON object per difference.")
    var json = false

    func validate() throws { try validating { _ = try node.plan().node(node.id) } }

    func run() async throws {
        let plan = try node.plan()
        var differences = plan.weaknesses
        let server = try plan.node(node.id).server
        if let server {
            do {
                let comparison = PlanComparison(plan: plan, node: node.id, client: server.client)
                differences += try await comparison.differences() + comparison.trunkFaults() + comparison.scriptFaults()
            } catch {
                throw CommandFailure("\(server.management): \(error)")
            }
            if let sip = server.sip, await !SIPProbe(server: sip.address).isAnswered(within: .seconds(2)) {
                differences.append(
                    "no SIP answer from \(sip.address): set 'sip' of the node to its address for UDP, or to none")
            }
        }
        for line in differences {
            Terminal.write((json ? JSONValue.object([("difference", .string(line))]).text : line.printable) + "\n")
        }
        guard differences.isEmpty else { throw ExitCode(3) }
        guard !json else { return }
        Terminal.write(server == nil ? "The plan is valid. A witness has no server.\n" : "The plan fits the server.\n")
    }
}
