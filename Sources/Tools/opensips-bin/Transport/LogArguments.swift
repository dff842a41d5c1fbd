import ArgumentParser
import BINFormats
import BINServices
import BINWeb
import BINWire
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

    /// Returns the runner of a service, which serves HTTP if there is an address.
    func runner(at address: HostAndPort?, _ access: HTTPAccess, _ certificates: PageCertificates? = nil)
        -> ServiceRunner
    {
        let http = address.map { address in
            var configuration = HTTPListener.Configuration(address)
            configuration.access = { access }
            certificates?.apply(to: &configuration)
            return configuration
        }
        return ServiceRunner(http: http, logger: quietLogger) { Terminal.complain($0) }
    }

    private func logger(default level: Logger.Level) -> Logger {
        let level = self.level.flatMap { Logger.Level(rawValue: $0) } ?? level
        return Logger(label: "opensips-bin") { _ in TerminalLog(logLevel: level) }
    }
}
