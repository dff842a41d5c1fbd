import ArgumentParser

struct SimulateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Run gossip clusters with faults, in memory or as processes, and measure them.",
        subcommands: [
            SimulateGossipCommand.self, SimulateFaultsCommand.self, SimulateTableCommand.self,
            SimulateProcessesCommand.self,
        ])
}
