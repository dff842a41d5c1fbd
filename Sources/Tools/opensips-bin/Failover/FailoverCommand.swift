import ArgumentParser

struct FailoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "failover",
        abstract: "Move the sharing tags of OpenSIPS servers when a server fails, so that each tag has one owner.",
        discussion: """
            Agents do this with 'tags' in their configuration file, and status, move, drain, resume, pause and alone find them. \
            Without agents, run one process beside each server. Together they decide by majority which server has a tag. With two servers, \
            run a third process elsewhere as a witness.
            """,
        subcommands: [
            FailoverRunCommand.self, FailoverStatusCommand.self, FailoverMoveCommand.self, FailoverDrainCommand.self,
            FailoverResumeCommand.self, FailoverPauseCommand.self, FailoverAloneCommand.self, FailoverFenceCommand.self,
            FailoverInitCommand.self,
            FailoverCheckCommand.self,
        ],
        defaultSubcommand: FailoverRunCommand.self)
}
