import BINCapture
import Phrases
import ServerFacts

/// The questions about links that several rules ask.
extension ObservedCluster {
    /// The nodes whose trouble harms no phone: members that are not servers, and nodes that left on purpose.
    package var guests: Set<Int32> {
        let left = nodes.values.filter { node in
            guard let left = node.leftAt, let last = node.lastSign else { return false }
            return last.seconds(since: left) < 2
        }
        // Without a server, standbys hold the only data, and are judged like servers.
        let hasServer = roles.contains { $0.value == .server && !standbys.contains($0.key) }
        return Set(left.map(\.id)).union(roles.filter { $0.value == .observer }.keys).union(hasServer ? standbys : [])
    }

    /// Returns whether a node still shows signs of life a second after `time`.
    func isAlive(_ node: Int32, after time: CaptureTime) -> Bool {
        nodes[node]?.lastSign.map { $0.seconds(since: time) > 1 } ?? false
    }

    /// The links on which the destination leaves several PINGs in a row without an answer.
    var unansweredLinks: [(cluster: Int32, pair: NodePair, pings: Attempts)] {
        allLinks.compactMap { cluster, pair, link in
            link.lastingUnanswered.map { (cluster, pair, $0) }
        }
    }

    /// Returns whether the traffic shows that packets arrive in a direction.
    /// - Parameter time: nil for any time.
    func delivers(_ pair: NodePair, after time: CaptureTime?) -> Bool {
        let connection = connections[pair]
        guard connection?.lost == nil, connection?.oversized == nil, connection?.dropped == nil else { return false }
        return links.values.contains { links in
            guard let link = links[pair], link.hasReturnFrames, time.map({ link.lastPacket > $0 }) ?? true else {
                return false
            }
            let isShown = link.data != nil || link.roundTrip != nil || link.lastTopology != nil
            // The PONG of the latest PING may be on its way.
            return link.unanswered.map { _ in isShown && !link.missesPong(at: end) }
                ?? (isShown || link.lastPong != nil)
        }
    }

    /// Returns whether the traffic shows that some node cannot reach this one.
    func fails(toReach node: Int32) -> Bool {
        connections.contains {
            $0.key.to == node && $0.value.failure != nil && !delivers($0.key, after: $0.value.failure?.attempts.first)
        }
            || unansweredLinks.contains { $0.pair.to == node }
    }

    /// Returns whether a node has sent a packet to another in any cluster, directly or through a third node.
    func hasSent(_ pair: NodePair) -> Bool {
        links.values.contains { $0[pair] != nil } || detours[pair] != nil
    }

    /// Returns whether a node that runs sends nothing more to a peer, neither directly nor through a third node. Its
    /// packets to other nodes show that the observer would see them.
    func ignores(_ pair: NodePair, since time: CaptureTime) -> Bool {
        func isLater(_ other: CaptureTime?) -> Bool { other.map { $0.seconds(since: time) > 1 } ?? false }
        guard hasSent(pair) else { return true }
        return sendsToOthers(pair, after: time) && !isLater(lastPacket(pair)) && !isLater((detours[pair] ?? nil)?.last)
    }

    /// Returns whether a node sends packets to others than a peer, more than a second after `time`.
    func sendsToOthers(_ pair: NodePair, after time: CaptureTime) -> Bool {
        links.values.contains { links in
            links.contains {
                $0.key.from == pair.from && $0.key.to != pair.to && $0.value.lastPacket.seconds(since: time) > 1
            }
        }
    }

    /// Returns whether packets between two nodes were seen on their way through a third one.
    func showsDetour(_ pair: NodePair) -> Bool { [pair, pair.reversed].contains { (detours[$0] ?? nil) != nil } }

    /// Returns whether the packets of a broken link go through a third node. The capture of one host need not show that,
    /// so the lists of the servers count too.
    func hasDetour(_ pair: NodePair) -> Bool {
        let isDisabled = live.servers[pair.from]?.links[pair.to] == ServerReport.disabled
        let isGivenUp = isDisabled || live.missingLinks[pair] != nil
        return showsDetour(pair) || isGivenUp && forwarder(between: [pair.from, pair.to]) != nil
    }

    /// Returns what a broken link does to phones and calls.
    /// - Parameter withoutDetour: the effect if the packets have no other way.
    func effect(ofBroken link: NodePair?, withoutDetour: String = linkEffect) -> String {
        link.map(hasDetour) == true ? Self.detourEffect : withoutDetour
    }

    /// Returns a server of a live cluster that is known to run, and has links to all these nodes. Guests attract no
    /// routes (GU-1).
    func forwarder(between ends: Set<Int32>) -> Int32? {
        servers.first { node in
            guard !ends.contains(node), live.unreached[node] == nil else { return false }
            return ends.allSatisfy {
                live.missingLinks[NodePair($0, node)] == nil && live.missingLinks[NodePair(node, $0)] == nil
            }
        }
    }

    /// What a broken link does.
    static let linkEffect = "The sides do not learn of each other's phones and calls."
    /// The default port of `proto_bin`.
    static let usualPort: UInt16 = 5555

    /// What a broken link does if the packets have a detour.
    static let detourEffect =
        "Changes of phones and calls go through another node. If that one fails, the two nodes no longer exchange them."

    /// Returns the port to which other nodes connect. If it is unknown, returns the port of any other node.
    func listeningPort(of node: Int32) -> UInt16 {
        let accepting = connections.sorted { $0.key < $1.key }.filter {
            $0.value.lastAccepted != nil && $0.value.refused == nil && $0.value.port != 0
        }
        if let own = accepting.first(where: { $0.key.to == node })?.value.port ?? nodes[node]?.port { return own }
        return accepting.first?.value.port ?? ids.compactMap { nodes[$0]?.port }.first ?? Self.usualPort
    }

    /// Returns the address at which a node listens, such as `bin:10.0.0.1:5555`.
    func url(of node: Int32) -> String {
        if let url = live.urls[node] ?? live.url(of: node) { return "\(url)" }
        return "bin:\(nodes[node]?.address.map { "\($0)" } ?? "ADDRESS"):\(listeningPort(of: node))"
    }

    /// Returns the id of the cluster in which two nodes talk, or try to.
    func cluster(of pair: NodePair) -> Int32 {
        id ?? links.keys.sorted().first { links[$0]?[pair] != nil || links[$0]?[pair.reversed] != nil }
            ?? links.keys.min() ?? 1
    }

    /// The time of the latest packet that went directly from one node to another.
    func lastPacket(_ pair: NodePair) -> CaptureTime? { links.values.compactMap { $0[pair]?.lastPacket }.max() }

    /// The requests of a node that another one still refuses; nil if single ones failed, as during a restart.
    func refusals(_ pair: NodePair) -> Attempts? {
        guard let refused = connections[pair]?.refused, refused.count > 1, refused.duration > 1 else { return nil }
        return refused
    }

    /// Returns the text for a node: its id and, if no packet names it, its address.
    func name(_ node: Int32) -> String {
        guard let known = nodes[node], !known.isIDCertain, let address = known.address else { return "node \(node)" }
        return "node \(node) (\(address))"
    }

    /// Returns nodes as text, such as `nodes 1 and 2`.
    func names(_ nodes: some Collection<Int32>) -> String {
        let sorted = nodes.sorted()
        if sorted.count == 1 { return name(sorted[0]) }
        return "nodes " + sorted.map { "\($0)" }.listed
    }

    /// Returns the places of broken links. A node without any link is one place, not one for each link.
    func places(of broken: [NodePair]) -> [Finding.Place] {
        let ends = Set(broken.flatMap { [$0.from, $0.to] })
        let isolated = ids.first { node in
            broken.count > 1 && broken.allSatisfy { $0.from == node || $0.to == node } && ends.isSuperset(of: servers)
        }
        return isolated.map { [Finding.Place(node: $0)] } ?? broken.map { Finding.Place(link: $0) }
    }
}

/// The capabilities in the order in which their loss harms users.
enum CapabilityRank {
    /// Returns capabilities in order, the most important first.
    static func sorted(_ names: some Sequence<String>) -> [String] {
        func rank(_ name: String) -> Int { SharedData.all.firstIndex { $0.capability == name } ?? .max }
        return names.sorted { (rank($0), $0) < (rank($1), $1) }
    }
}
