import ArgumentParser
import Logging

struct LogArguments: ParsableArguments {
    @Option(
        name: .customLong("log"),
        help: "Log messages of this level and above: trace, debug, info, notice, warning or error.")
    var level: String?

    func validate() throws {
        guard let level else { return }
        guard Logger.Level(rawValue: level) != nil else {
            throw ValidationError(
                "'\(level)' is not a log level; there are trace, debug, info, notice, warning and error")
        }
    }

    var logger: Logger { logger(default: .notice) }

    /// A logger for commands that print events themselves. By default it logs only errors.
    var quietLogger: Logger { logger(default: .error) }

    private func logger(default level: Logger.Level) -> Logger {
        let level = self.level.flatMap { Logger.Level(rawValue: $0) } ?? level
        return Logger(label: "opensips-bin") { _ in TerminalLog(level) }
    }
}
