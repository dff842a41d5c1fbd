import ArgumentParser
import LibC

/// A command at its former place, which the help does not show.
struct Former<Command: AsyncParsableCommand>: AsyncParsableCommand {
    static var configuration: CommandConfiguration {
        var configuration = Command.configuration
        configuration.shouldDisplay = false
        return configuration
    }

    @OptionGroup var command: Command

    mutating func run() async throws { try await command.run() }
}

struct FormerStateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "state", abstract: "The former name of 'gossip state'.", shouldDisplay: false,
        subcommands: [
            Former<StateGetCommand>.self, Former<StateSetCommand>.self, Former<StateDeleteCommand>.self,
            Former<StateWatchCommand>.self,
        ])
}

/// A command whose work `bin-dev` does.
protocol HandedOn: ParsableCommand {
    /// The words that name the command in both programs.
    static var path: [String] { get }
    var arguments: [String] { get }
}

extension HandedOn {
    static var configuration: CommandConfiguration {
        CommandConfiguration(commandName: path.last, shouldDisplay: false)
    }

    /// Replaces this process by `bin-dev`: the one beside this program, otherwise the one on the PATH.
    func run() throws {
        // The list ends with nil, and its texts live until the process is replaced.
        let words = (["bin-dev"] + Self.path + arguments).map { (word: String) in strdup(word) } + [nil]
        defer { for word in words { free(word) } }
        if let own = realpath("/proc/self/exe", nil) {
            let path = String(cString: own)
            free(own)
            if let slash = path.lastIndex(of: "/") { execv("\(path[...slash])bin-dev", words) }
        }
        execvp("bin-dev", words)
        throw CommandFailure(
            "'\(Self.path.joined(separator: " "))' needs the program bin-dev: in a clone of this project, run "
                + "'swift build -c release --product bin-dev', and put .build/release on the PATH")
    }
}

struct FormerSimulateCommand: HandedOn {
    static let path: [String] = ["simulate"]
    @Argument(parsing: .captureForPassthrough) var arguments: [String] = []
}

struct FormerSpecCommand: HandedOn {
    static let path: [String] = ["spec"]
    @Argument(parsing: .captureForPassthrough) var arguments: [String] = []
}

struct FormerGenerateCommand: HandedOn {
    static let path: [String] = ["vectors", "generate"]
    @Argument(parsing: .captureForPassthrough) var arguments: [String] = []
}
