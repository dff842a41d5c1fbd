/// The TCP connections between a server and one peer.
package struct PeerSockets: Hashable, Sendable {
    /// The port of the side that has opened it, for each connection.
    package var ports: Set<UInt16> = []
    /// The ports of connections that the servers do not use. A new link often has some, which end after two minutes.
    package var sparePorts: Set<UInt16> = []
    /// The number of bytes that TCP cannot deliver to the peer.
    package var blockedBytes = 0
    /// The ports of the connections that may still deliver old packets, including closed ones.
    package var latePorts: Set<UInt16> = []
    /// The number of bytes that these connections still have.
    package var lateBytes = 0
    /// Whether one of these connections is about to try again.
    package var isDue = false

    /// The time without a packet after which a connection counts as spare. Servers send a PING every few seconds.
    package static let spareTime = Duration.seconds(30)

    package init() {}

    /// Returns whether old packets may have reached the peer since an earlier look.
    ///
    /// A part of them counts, because a peer that cannot take them all ends the connection only a second later (TR-9).
    package func hasDelivered(since former: PeerSockets) -> Bool {
        lateBytes < former.lateBytes || !former.latePorts.isSubset(of: latePorts)
    }
}

/// Judges the links of a server without its traffic. It does no I/O.
///
/// Packets have no sequence numbers. They are complete only while the link stays up, and keeps its connections.
package struct PeerLinks: Sendable {
    private struct Link: Hashable {
        var isDirect: Bool
        var sockets: PeerSockets

        /// Returns whether the link is as it was. The end of a spare connection loses no packet.
        func continues(_ former: Link) -> Bool {
            var expected = former
            expected.sockets.ports.subtract(former.sockets.sparePorts.subtracting(sockets.ports))
            expected.sockets.sparePorts = sockets.sparePorts
            return self == expected
        }
    }

    private var links: [Int32: Link] = [:]
    /// For each peer, a number that grows whenever packets to or from it may have been lost.
    package private(set) var breaks: [Int32: Int32] = [:]

    /// The number of times that the sockets were read.
    private var readings = 0
    /// For each direct link, the values of `readings` from its first note to its latest one.
    private var spans: [Int32: ClosedRange<Int>] = [:]

    package init() {}

    /// Call this after each reading of the sockets.
    package mutating func noteReading() { readings += 1 }

    /// Returns whether the sockets of a direct link were read after it came up.
    ///
    /// That takes two readings, because the first one may have begun before the link came up.
    package func knowsSockets(of peer: Int32) -> Bool { spans[peer].map { $0.count > 2 } ?? false }

    /// The peers whose changes reach the server.
    package var reachable: Set<Int32> { Set(links.keys) }

    /// Notes the present state, and returns the peers whose link has changed.
    /// - Parameter peers: the other servers. One that is in several clusters appears several times.
    package mutating func note(_ peers: [(Int32, ClusterListing.Peer)], _ sockets: [Int32: PeerSockets]) -> [Int32] {
        var current: [Int32: Link] = [:]
        for (id, peer) in peers where peer.isEnabled && peer.isReachable {
            var link = Link(
                isDirect: peer.link == .up && current[id]?.isDirect != false, sockets: sockets[id] ?? .init())
            link.sockets.blockedBytes = min(link.sockets.blockedBytes, 1)
            link.sockets.lateBytes = 0
            link.sockets.isDue = false
            current[id] = link
        }
        let changed = Set(links.keys).union(current.keys).sorted().filter { id in
            links[id].flatMap { current[id]?.continues($0) } != true
        }
        breaks = breaks.filter { id, _ in peers.contains { $0.0 == id } }
        for id in changed { breaks[id, default: 0] &+= 1 }
        links = current
        let direct = current.filter(\.value.isDirect).keys
        spans = Dictionary(uniqueKeysWithValues: direct.map { ($0, (spans[$0]?.lowerBound ?? readings)...readings) })
        return changed
    }

    /// Returns the link to a peer; nil if the peer is out of reach. Blocked bytes count as one.
    package func link(to peer: Int32) -> (isDirect: Bool, sockets: PeerSockets)? {
        links[peer].map { ($0.isDirect, $0.sockets) }
    }

    /// Returns why packets between the server and a peer may be lost at present.
    package func obstacle(between own: Int32, and peer: Int32) -> LinkObstacle? {
        guard let link = links[peer], link.isDirect else { return .indirect(own, peer: peer) }
        // A busy server keeps calling a link up while each of its connections fails (CL-85).
        guard !link.sockets.ports.isEmpty else { return .unconnected(own, peer: peer) }
        return link.sockets.blockedBytes > 0 ? .stalled(own, peer: peer) : nil
    }
}

/// The reason why packets between a server and its peer may be lost. Its description is a phrase after "because".
package enum LinkObstacle: Hashable, Sendable, CustomStringConvertible {
    case indirect(Int32, peer: Int32)
    case unconnected(Int32, peer: Int32)
    case stalled(Int32, peer: Int32)

    package var description: String {
        switch self {
        case .indirect(let own, let peer): "node \(own) has no direct link to node \(peer)"
        case .unconnected(let own, let peer): "node \(own) has no connection with node \(peer)"
        case .stalled(let own, let peer): "node \(peer) does not acknowledge the packets of node \(own)"
        }
    }
}
