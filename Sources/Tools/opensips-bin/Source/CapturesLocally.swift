import ArgumentParser
import BINFormats
import Phrases

/// A command that captures on this machine. It blocks the main thread, so it learns its ports before it runs.
protocol CapturesLocally: ParsableCommand {
    var servers: ServerArguments { get }
    var port: [UInt16] { get set }
    /// Whether the command line leaves the ports open.
    var needsPorts: Bool { get }
}

extension CapturesLocally {
    /// Returns the command with the ports of the server on this machine, if one runs.
    @MainActor func withServerPorts() async throws -> Self {
        guard needsPorts else { return self }
        var command = self
        command.port = try await servers.ports()
        if !command.port.isEmpty {
            Terminal.complain(
                "the cluster of this machine uses port \(command.port.map(String.init).listed); --port names others")
        }
        return command
    }
}
