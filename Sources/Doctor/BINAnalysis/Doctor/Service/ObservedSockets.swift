import BINWire
import ManagementProtocol
import ServerFacts

/// The SIP sockets of one running server. Its processes name those of UDP, and its configuration adds tags and all others.
struct ObservedSockets: Sendable {
    private let running: [(transport: String, endpoint: IPEndpoint)]
    /// Nil unless the configuration shows all sockets of the running server.
    private let configured: [ServerSettings.Socket]?

    init(_ examination: ServerExamination) {
        running = examination.sockets.compactMap { name in
            let (transport, rest) = Self.parts(of: name)
            return IPEndpoint(rest).map { (transport, $0) }
        }
        configured = examination.settings.flatMap { $0.isNewer ? nil : $0.listening }
    }

    private static func parts(of socket: String) -> (transport: String, rest: String) {
        (socket.prefix { $0 != ":" }.lowercased(), String(socket.drop { $0 != ":" }.dropFirst()))
    }

    private func configuredAddresses(where isWanted: (ServerSettings.Socket) -> Bool) -> Set<IPAddress> {
        Set((configured ?? []).filter(isWanted).compactMap { IPAddress($0.host) })
    }

    /// The addresses of the sockets, without wildcards and loopback addresses.
    var addresses: Set<IPAddress> {
        Set(running.map(\.endpoint.address)).union(namedAddresses).union(advertisedAddresses)
            .filter { !$0.isLoopback && $0 != .unspecified && $0 != IPAddress(ipv6High: 0, low: 0) }
    }

    /// The addresses that only serve anycast.
    var anycastAddresses: Set<IPAddress> {
        configuredAddresses(where: \.isAnycast).subtracting(configuredAddresses { $0.isSIP && !$0.isAnycast })
    }

    /// The addresses that wildcard sockets advertise. Each belongs to a host, or to a NAT in front of it.
    var advertisedAddresses: Set<IPAddress> {
        let hosts = (configured ?? []).filter { $0.isSIP && $0.isWildcard }.compactMap(\.advertised?.host)
        return Set(hosts.compactMap { IPAddress($0) }).subtracting(namedAddresses)
    }

    /// The addresses that the configuration names for SIP. A socket on an interface or on `*` names none.
    var namedAddresses: Set<IPAddress> { configuredAddresses(where: \.isSIP) }

    /// The addresses at which the server takes BIN. They stay with their host.
    var fixedAddresses: Set<IPAddress> { configuredAddresses(where: \.isBIN) }

    /// Returns whether the server certainly takes no SIP at an address. Without its configuration, only UDP is judged.
    func lacks(_ address: IPAddress) -> Bool {
        let hasWildcard =
            running.contains { $0.endpoint.address.high == 0 && $0.endpoint.address.low == 0 }
            || configured?.contains { $0.isSIP && IPAddress($0.host) == nil || $0.isWildcard } == true
        return !running.isEmpty && !hasWildcard && !addresses.contains(address)
    }

    var isConfigurationKnown: Bool { configured != nil }

    /// Returns whether the server may send a socket of its own by a tag. Its lists name that socket by its address.
    func mayHaveTag(_ socket: String) -> Bool {
        let (transport, rest) = Self.parts(of: socket)
        guard IPEndpoint(rest) != nil, has(socket) != false else { return false }
        guard let configured else { return has(socket) == true }
        return configured.contains { own in
            own.tag != nil && own.transport == transport && (own.ip == nil || own.isNamed(socket))
        }
    }

    /// Returns whether the server has the socket that a record names; nil if that is unknown.
    func has(_ socket: String) -> Bool? {
        let (transport, rest) = Self.parts(of: socket)
        let candidates = configured?.filter { $0.transport == transport }
        guard let endpoint = IPEndpoint(rest) else {
            return candidates?.contains { $0.tag?.lowercased() == rest.lowercased() }
        }
        if running.contains(where: { $0 == (transport, endpoint) }) { return true }
        // A server also takes an advertised address for its own.
        if candidates?.contains(where: \.isAdvertised) == true { return nil }
        if running.contains(where: { $0.transport == transport }) { return false }
        guard let atPort = candidates?.filter({ $0.address.hasSuffix(":\(endpoint.port)") }) else { return nil }
        if atPort.contains(where: { IPAddress($0.host) == endpoint.address }) { return true }
        return atPort.allSatisfy { IPAddress($0.host) != nil } ? false : nil
    }
}
