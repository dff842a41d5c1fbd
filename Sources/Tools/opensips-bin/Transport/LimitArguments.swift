import ArgumentParser
import BINTransport

struct LimitArguments: ParsableArguments {
    @Option(help: "The maximum number of connections.")
    var maxConnections = 4096

    @Option(help: "The maximum number of connections from one address.")
    var maxConnectionsPerAddress = 64

    @Option(help: "The maximum number of packets per second from one address.")
    var maxRate: Int?

    @Option(help: "Seconds after which an idle connection is closed; 0 for never.")
    var idleTimeout = 120

    @OptionGroup var log: LogArguments

    func validate() throws {
        guard maxConnections > 0, maxConnectionsPerAddress > 0, maxRate.map({ $0 > 0 }) != false, idleTimeout >= 0
        else { throw ValidationError("limits must be above 0") }
    }

    var limits: TransportLimits {
        var limits = TransportLimits()
        limits.connections = maxConnections
        limits.connectionsPerAddress = maxConnectionsPerAddress
        limits.packetsPerSecond = maxRate
        limits.idleTimeout = idleTimeout == 0 ? nil : .seconds(idleTimeout)
        return limits
    }
}
