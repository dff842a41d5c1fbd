import BINWire

/// The way in which the TCP connections to one port fail. It shows before any BIN packet.
struct ConnectionFailure: Sendable {
    enum Kind: Sendable {
        case unanswered
        case refused
        /// The answer takes this many seconds, which is longer than servers wait for a PONG.
        case late(Double)
        /// The answer takes this many seconds, and the client has given up by then.
        case abandoned(Double)
        /// The other side accepts each connection, and ends it at once.
        case dropped
        /// Segments of this many bytes are lost, and smaller ones arrive.
        case oversized(Int)
    }

    let kind: Kind
    let attempts: Attempts

    /// What happens to the connections, as a predicate.
    var phrase: String {
        switch kind {
        case .unanswered: "get no answer"
        case .refused: "are refused"
        case .late(let seconds): "are answered after \(String(tenths: seconds)) s"
        case .abandoned(let seconds):
            "are answered after \(String(tenths: seconds)) s, which is too late for the client"
        case .dropped: "are accepted, and closed at once"
        case .oversized(let size): "lose segments of \(size) bytes, while smaller ones arrive"
        }
    }

    /// Returns the next step, as sentences.
    /// - Parameter place: the address and port to which the connections go.
    func advice(for place: String) -> String {
        switch kind {
        case .unanswered: "Check that the host of \(place) is up, and that no firewall or route drops TCP to that port."
        case .refused:
            "Nothing listens at \(place), or a firewall rejects it. If the server runs, compare its socket= line with this URL."
        case .late:
            "Look for loss or overload on the way to \(place). If the way is that long, raise ping_timeout on all nodes."
        case .abandoned:
            "Raise tcp_connect_timeout on all nodes above the round trip to \(place). Its default is 100 ms. "
                + ObservedCluster.unknownRestartLoss
        case .dropped:
            "Check that \(place) belongs to proto_bin, and not to a proxy, another service, or bins:. "
                + "A server at its tcp_max_connections also closes new connections."
        case .oversized:
            "Lower the MTU of the route to \(place) on both hosts, or let the routers between them send ICMP."
        }
    }

    func evidence(_ link: NodePair?, to place: String) -> Finding.Evidence {
        attempts.evidence(link, "connections to \(place) \(phrase)")
    }
}

/// The connections from one host to one port of another, whether or not packets have shown their nodes.
struct ConnectionPath: Sendable {
    let client: IPAddress
    /// The port is 0 for data on open connections.
    let server: IPEndpoint
    let state: ObservedConnections
    var from: Int32?
    var to: Int32?

    var link: NodePair? { from.flatMap { from in to.map { NodePair(from, $0) } } }
}

/// PINGs from one host to another that get no PONG.
struct UnansweredRoute: Sendable {
    let source: IPAddress
    let destination: IPAddress
    let pings: Attempts
    var from: Int32?
    var to: Int32?
    /// The address to which the destination sends its packets for that node, if it is not the source.
    var listed: IPAddress?
}

extension ObservedCluster {
    /// Returns the address and port to which a path leads.
    func place(of path: ConnectionPath) -> String {
        let port = path.server.port != 0 ? path.server.port : path.to.map(listeningPort)
        return port.map { "\(IPEndpoint(path.server.address, port: $0))" } ?? "\(path.server.address)"
    }

    /// Returns a host in a sentence: its node if that is known.
    func name(_ node: Int32?, at address: IPAddress) -> String { node.map(name) ?? "the host \(address)" }

    /// Returns how the connections of some directions fail, and what to do; nil if nothing shows that.
    func connectionTrouble(on links: [NodePair]) -> (evidence: [Finding.Evidence], advice: String)? {
        let found = links.compactMap { pair in connections[pair]?.failure.map { (pair, $0) } }
        guard let (pair, failure) = found.first else { return nil }
        return (found.prefix(6).map { $1.evidence($0, to: url(of: $0.to)) }, failure.advice(for: url(of: pair.to)))
    }
}
