import BINWire
import Synchronization

/// Selects the connections without BIN packets that concern a cluster, such as refused attempts to reach a node.
///
/// This takes a pass over the whole capture. It is made when the first doubtful connection appears, so that a capture
/// without other services is read once.
final class ServiceFilter: Sendable {
    private let survey: @Sendable () -> ServiceSurvey
    private let services = Mutex<ClusterServices?>(nil)

    init(survey: @escaping @Sendable () -> ServiceSurvey) { self.survey = survey }

    /// Returns whether an event concerns the cluster.
    /// - Parameter event: nil for the end of a connection.
    func admits(_ origin: PacketOrigin, _ event: ConnectionEvent? = nil) -> Bool {
        let (source, destination) = (origin.source, origin.destination)
        switch event {
        case .requested: return admits(from: source.address, to: destination, isAttempt: true)
        case .accepted, .refused: return admits(from: destination.address, to: source, isAttempt: true)
        case .repeated, nil:
            if source.port == ClusterServices.defaultPort { return true }
            return admits(from: source.address, to: destination, isAttempt: false)
                || admits(from: destination.address, to: source, isAttempt: false)
        }
    }

    private func admits(from client: IPAddress, to server: IPEndpoint, isAttempt: Bool) -> Bool {
        if server.port == ClusterServices.defaultPort { return true }
        return services.withLock { known in
            let services = known ?? ClusterServices(survey())
            known = services
            return services.ports.contains(server.port) || isAttempt && services.mayBeNode(server, of: client)
        }
    }
}

/// Collects which hosts exchange BIN packets, and which try to connect to which ports.
struct ServiceSurvey: PacketSink {
    struct Service: Hashable {
        var client: IPAddress
        var server: IPEndpoint
    }

    struct Attempts {
        var period: ClosedRange<CaptureTime>
        var wasAccepted = false
        var wasRefused = false
    }

    private static let limit = 65_536

    private(set) var streams: [TCPReassembly.Key: ClosedRange<CaptureTime>] = [:]
    private(set) var hosts: Set<IPAddress> = []
    private(set) var attempts: [Service: Attempts] = [:]

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) { noteStream(origin) }

    mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) { noteStream(origin) }

    mutating func connection(_ event: ConnectionEvent, from origin: PacketOrigin) {
        switch event {
        case .requested:
            let service = Service(client: origin.source.address, server: origin.destination)
            // Phones cannot take the room of nodes.
            let limit = ServiceSurvey.limit * (hosts.contains(service.client) ? 2 : 1)
            guard attempts.count < limit || attempts[service] != nil else { return }
            attempts[service, default: Attempts(period: origin.time...origin.time)].period.include(origin.time)
        case .accepted: attempts[Service(client: origin.destination.address, server: origin.source)]?.wasAccepted = true
        case .refused: attempts[Service(client: origin.destination.address, server: origin.source)]?.wasRefused = true
        case .repeated: break
        }
    }

    private mutating func noteStream(_ origin: PacketOrigin) {
        let key = TCPReassembly.Key(source: origin.source, destination: origin.destination)
        guard streams[key]?.include(origin.time) == nil, streams.count < ServiceSurvey.limit else { return }
        streams[key] = origin.time...origin.time
        hosts.formUnion([origin.source.address, origin.destination.address])
    }
}

/// The ports of a cluster, and those of other services on its hosts.
private struct ClusterServices {
    private struct Route: Hashable {
        var client: IPAddress
        var server: IPAddress
    }

    /// The default port of `proto_bin`.
    static let defaultPort: UInt16 = 5555
    /// A host that fails to reach more strangers than this calls phones, not nodes.
    private static let mostStrangers = 64

    /// The ports at which BIN connections are accepted.
    private(set) var ports: Set<UInt16> = [ClusterServices.defaultPort]
    private let hosts: Set<IPAddress>
    /// The ports of other services, at first those of SSH, DNS, HTTP and databases. SIP is not among them, because its
    /// port is a common mistake in the URL of a node.
    private var foreignPorts: Set<UInt16> = [22, 53, 80, 443, 1433, 1521, 3306, 5432, 5672, 6379, 9042, 11211, 27017]
    private var foreignServers: Set<IPEndpoint> = []
    /// For each host, the number of services at hosts without BIN traffic that it fails to reach.
    private var strangers: [IPAddress: Int] = [:]

    init(_ survey: ServiceSurvey) {
        hosts = survey.hosts
        // The periods in which a host connects to the BIN port of another, or sends on such a connection.
        var linked: [Route: ClosedRange<CaptureTime>] = [:]
        func link(_ client: IPAddress, _ server: IPEndpoint, _ period: ClosedRange<CaptureTime>) {
            let route = Route(client: client, server: server.address)
            linked[route, default: period].include(period.lowerBound)
            linked[route]?.include(period.upperBound)
        }
        for (key, period) in survey.streams {
            let isForward = survey.attempts[.init(client: key.source.address, server: key.destination)] != nil
            let isBackward = survey.attempts[.init(client: key.destination.address, server: key.source)] != nil
            // Without the handshake, the lower port is that of the server.
            let key = isForward || !isBackward && key.destination.port < key.source.port ? key : key.reversed
            ports.insert(key.destination.port)
            link(key.source.address, key.destination, period)
        }
        let attempts = survey.attempts.filter { survey.hosts.isEmpty || survey.hosts.contains($0.key.client) }
        for (service, attempt) in attempts where ports.contains(service.server.port) {
            link(service.client, service.server, attempt.period)
        }
        for (service, attempt) in attempts where !ports.contains(service.server.port) {
            // A node has one URL for each peer. While it uses the right one, other attempts have another purpose.
            if linked[Route(client: service.client, server: service.server.address)]?.overlaps(attempt.period) == true {
                foreignPorts.insert(service.server.port)
            } else if attempt.wasAccepted, !attempt.wasRefused {
                foreignServers.insert(service.server)
            } else if !hosts.contains(service.server.address) {
                strangers[service.client, default: 0] += 1
            }
        }
    }

    /// Returns whether `client` may take `server` for a node, although no BIN packet goes to its port.
    /// In a capture without any BIN packet, each host may be a node.
    func mayBeNode(_ server: IPEndpoint, of client: IPAddress) -> Bool {
        (hosts.isEmpty || hosts.contains(client)) && !foreignPorts.contains(server.port)
            && !foreignServers.contains(server)
            && (hosts.contains(server.address) || strangers[client, default: 0] <= ClusterServices.mostStrangers)
    }
}

extension ClosedRange<CaptureTime> {
    fileprivate mutating func include(_ time: CaptureTime) {
        self = Swift.min(lowerBound, time)...Swift.max(upperBound, time)
    }
}
