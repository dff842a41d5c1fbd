import BINCapture
import BINWire

/// Detects restarts of nodes: when a process ends, all its TCP connections close at once.
struct NodeRestarts: Sendable {
    /// The two ends of a connection, in the same order for both directions.
    private struct Connection: Hashable {
        let first: IPEndpoint
        let second: IPEndpoint

        init(_ origin: PacketOrigin) {
            let (source, destination) = (origin.source, origin.destination)
            let isFirst =
                (source.address.high, source.address.low, source.port)
                < (destination.address.high, destination.address.low, destination.port)
            (first, second) = isFirst ? (source, destination) : (destination, source)
        }
    }

    private struct Host {
        var open: Set<Connection> = []
        /// The connections counted in ``closing``. Late packets on them do not count as new connections.
        var closed: Set<Connection> = []
        /// The latest connections that the host closed within ``closingTime``: time of the first closure, and number.
        var closing: (since: CaptureTime, count: Int)?
        /// The time at which the host closed all its connections at once; nil after a new connection.
        var endedAt: CaptureTime?
        var restarts: [CaptureTime] = []
    }

    /// Connections that both hosts have noted since the latest closure. Further packets on them change nothing.
    private var noted = SmallTable<Connection, Bool>()
    private var hosts = SmallTable<IPAddress, Host>()

    /// When a process ends, all its connections close within this time, in nanoseconds.
    private static let closingTime: Int64 = 500_000_000
    private static let hostLimit = 4096
    private static let connectionLimit = 1024

    /// Returns the times at which the process at an address ended before a restart.
    func restarts(at address: IPAddress) -> [CaptureTime] { hosts[address]?.restarts ?? [] }

    mutating func notePacket(_ origin: PacketOrigin) {
        guard origin.transport == .tcp else { return }
        let connection = Connection(origin)
        guard !noted.has(connection) else { return }
        if noted.count < NodeRestarts.connectionLimit { noted[connection] = true }
        for address in [origin.source.address, origin.destination.address] {
            guard hosts[address] != nil || hosts.count < NodeRestarts.hostLimit else { continue }
            var host = hosts[address] ?? Host()
            guard !host.closed.contains(connection), host.open.count < NodeRestarts.connectionLimit else { continue }
            if let ended = host.endedAt, host.restarts.last != ended { host.restarts.append(ended) }
            host.endedAt = nil
            host.open.insert(connection)
            hosts[address] = host
        }
    }

    /// Records a closed connection for the host that closed it first.
    mutating func noteEnd(_ origin: PacketOrigin) {
        let connection = Connection(origin)
        let closer = origin.source.address
        noted = SmallTable()
        guard var host = hosts[closer], host.open.remove(connection) != nil else { return }
        hosts[origin.destination.address]?.open.remove(connection)
        let now = origin.time
        if let closing = host.closing,
            now.nanosecondsSinceEpoch &- closing.since.nanosecondsSinceEpoch < NodeRestarts.closingTime
        {
            host.closing = (closing.since, closing.count + 1)
        } else {
            host.closing = (now, 1)
            host.closed = []
        }
        host.closed.insert(connection)
        // Only several closures at once show that the process ended. Idle connections are closed one at a time.
        if host.open.isEmpty, let closing = host.closing, closing.count > 1 { host.endedAt = closing.since }
        hosts[closer] = host
    }
}
