import ArgumentParser
import BINProvisioning
import BINServices

struct FailoverFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "Make a server give up all tags after its failover process has died.",
        discussion: """
            opensips-bin failover fence --plan failover.yaml --id 1

            Use it as the stop command of the service, for example as ExecStopPost= of a systemd unit. It first runs the command \
            'ended' of each tag that this host has had, even if a later step fails. It takes all options of 'failover run'. Under systemd, it uses \
            the plan as it was at the start of the process.

            Exit status: 0 no tag is active on the server, or the server is not running; 1 the server did not confirm it; 2 wrong \
            usage.
            """)

    @OptionGroup var node: FailoverArguments

    @OptionGroup(visibility: .hidden) var options: FailoverOptions

    @Option(help: "The maximum time, in seconds.")
    var timeout = 5

    func validate() throws {
        guard timeout > 0 else { throw ValidationError("--timeout must be above 0") }
        try validating { _ = try node.plan(in: RunRecord.saved ?? RunRecord()).node(node.id) }
    }

    func run() async throws {
        let failure = try await options.service(node).fence(
            node.plan(in: RunRecord.saved ?? RunRecord()), at: node.plans[0], within: .seconds(timeout),
            EventPrinter(isJSON: false))
        if let failure { throw CommandFailure(failure) }
    }
}
