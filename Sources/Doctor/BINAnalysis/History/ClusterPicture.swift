package import BINCapture
package import BINCluster
package import BINMessages
import BINWire
import ManagementProtocol
import ServerFacts

/// The nodes of a cluster at one moment, with their links, sharing tags and findings.
package struct ClusterPicture: Sendable {
    package struct Node: Sendable {
        package var id: Int32
        /// The node id or, for OpenSIPS 2.1 and 2.2, the address.
        package var name: String
        package var address: String?
        /// The releases that fit all packets of the node.
        package var releases: ReleaseSet
        package var isRunning: Bool
        /// The capabilities that the node announced. The value is true if the node has all data of the capability.
        package var capabilities: [String: Bool] = [:]
    }

    /// The links between two nodes, in both directions.
    package struct Link: Sendable {
        package enum State: String, Sendable, CaseIterable {
            case up
            /// Only one of the nodes gets answers.
            case oneWay = "one-way"
            case down
        }

        /// The node with the lower id first.
        package var pair: NodePair
        package var state: State
        /// The direction in which packets do not arrive, if the other one works.
        package var broken: NodePair?
        /// The latest time from a PING to its PONG, in seconds.
        package var roundTrip: Double?
    }

    /// A sharing tag, and the nodes on which it is active.
    package struct Tag: Sendable {
        package var name: String
        package var nodes: [Int32]
    }

    package var time: CaptureTime
    package var nodes: [Node] = []
    package var links: [Link] = []
    package var tags: [Tag] = []
    package var findings: [Finding] = []
    /// The findings that an operator has silenced, or that planned work explains. Only agents have any.
    package var silenced: [SilencedFinding] = []
    /// The findings about tags without an owner that ``findings`` has only as evidence of their cause.
    package var ownerless: [Finding] = []
    /// For each server that tells its uptime, the time from its start to the latest reading.
    package var runs: [Int32: ClosedRange<CaptureTime>] = [:]
    /// What a capture has shown, as sentences; nil for a live cluster.
    package var scope: String?
    /// What was not observed in a live cluster, as phrases after "not checked".
    package var blindSpots: [String] = []
    package var verdict = Verdict()
    /// Whether each backup could take over. Only agents tell that.
    package var takeovers: [Takeover] = []
    package var addresses: [AddressOwner] = []
    /// The URIs of the destinations of `load_balancer`, by row id.
    package var destinations: [Int: String] = [:]

    /// The sharing tags that are active on no node, because several nodes gave them up.
    var idleTags: Set<String> { Set(findings.filter { $0.isOf(.tagActiveNowhere) }.compactMap(\.place.tag)) }

    package init(at time: CaptureTime) { self.time = time }

    /// Creates the picture of an observed cluster.
    /// - Parameter snapshot: the knowledge of a member, if the cluster is live.
    package init(_ cluster: ObservedCluster, _ snapshot: ClusterSnapshot? = nil) {
        time = cluster.end
        findings = cluster.findings()
        verdict = cluster.verdict(beside: findings)
        runs = cluster.live.examined.compactMapValues(\.run)
        destinations = cluster.balancerDestinations
        addresses = cluster.addressOwners
        if cluster.isCaptured {
            scope = findings.allSatisfy { $0.has(.advice) } ? cluster.scope : cluster.limitsOfScope
        }
        let stopped = Set(findings.filter { $0.isOf(.nodeDown) }.compactMap(\.place.node))
        // A member knows at once which nodes it reaches.
        let reached = snapshot.map {
            Set($0.nodes.filter { $0.nextHop != nil }.map(\.node)).union(cluster.live.servers.keys)
        }
        let isLive = snapshot != nil || cluster.live.isPassive
        let guests = isLive ? Set(cluster.roles.filter { $0.value == .observer }.keys) : []
        let ids = cluster.ids.filter { !guests.contains($0) }
        nodes = ids.compactMap { cluster.nodes[$0] }.map { node in
            let isSeen = reached?.contains(node.id) ?? node.isRunning(at: cluster.end)
            return Node(
                id: node.id, name: "\(node.id)",
                address: node.address.map { "\($0)" } ?? cluster.live.url(of: node.id)?.host, releases: node.releases,
                isRunning: isSeen && !stopped.contains(node.id), capabilities: node.capabilities.mapValues(\.isSynced))
        }
        // No PING is answered if packets get lost in one direction, so the links alone do not show it.
        let oneWay = Set(findings.filter { $0.isOf(.oneWayLink) }.compactMap(\.place.link))
        // A node counts as running for some seconds after the servers have lost their last link to it.
        let unreached = cluster.live.isPassive ? Array(cluster.live.unreached.keys) : []
        let linkable = Set(nodes.filter(\.isRunning).map(\.id)).subtracting(unreached)
        let unanswered = Set(cluster.unansweredLinks.map(\.pair))
        var pairs: Set<NodePair> = []
        if isLive {
            // Two nodes that are out of reach may well reach each other.
            for from in ids {
                for to in ids where from < to && !linkable.isDisjoint(with: [from, to]) {
                    pairs.insert(NodePair(from, to))
                }
            }
        } else {
            // A capture can have thousands of nodes, so only pairs that exchanged packets are visited.
            for pair in cluster.links.values.flatMap(\.keys) + Array(cluster.detours.keys)
            where pair.from != pair.to && cluster.nodes[pair.from] != nil && cluster.nodes[pair.to] != nil {
                pairs.insert(min(pair, pair.reversed))
            }
        }
        for pair in pairs.sorted() {
            let directions = [pair, pair.reversed]
            let broken =
                oneWay.isDisjoint(with: directions)
                ? directions.filter { !cluster.works($0, isLive: isLive, unanswered) }
                : directions.filter(oneWay.contains).suffix(1)
            let areRunning = linkable.isSuperset(of: [pair.from, pair.to])
            let trips = cluster.links.values.flatMap { [$0[pair]?.roundTrip, $0[pair.reversed]?.roundTrip] }
            links.append(
                Link(
                    pair: pair, state: !areRunning || broken.count == 2 ? .down : broken.isEmpty ? .up : .oneWay,
                    broken: areRunning && broken.count == 1 ? broken[0] : nil, roundTrip: trips.compactMap { $0 }.min())
            )
        }
        if isLive {
            tags = (snapshot?.tags ?? []).map { Tag(name: "\($0.name)", nodes: $0.holder.map { [$0] } ?? []) }
            for (id, report) in cluster.live.servers.sorted(by: { $0.key < $1.key }) {
                for (name, isActive) in report.tags { note(name, isActive ? id : nil) }
            }
            // A tag without a node reads as idle, but it may be active on a server that was not asked.
            if snapshot == nil, !Set(ids).isSubset(of: cluster.live.servers.keys) {
                let idle = idleTags
                tags.removeAll { $0.nodes.isEmpty && !idle.contains(DiagnosticRule.tag(in: $0.name)) }
            }
            tags.sort { $0.name < $1.name }
        } else {
            let idle = idleTags
            tags = cluster.tags.sorted { $0.key < $1.key }.map { name, announcements in
                let isIdle = idle.contains { name.hasPrefix($0 + "/") }
                let owners = findings.first { !$0.owners.isEmpty && name.hasPrefix("\($0.place.tag ?? "")/") }?.owners
                return Tag(name: name, nodes: isIdle ? [] : owners ?? announcements.last.map { [$0.link.from] } ?? [])
            }
        }
    }

    /// Adds what the management interface of a server says about a tag. It knows more than packets show.
    private mutating func note(_ tag: String, _ node: Int32?) {
        let index = tags.firstIndex { $0.name == tag } ?? tags.endIndex
        if index == tags.endIndex { tags.append(Tag(name: tag, nodes: [])) }
        if let node, !tags[index].nodes.contains(node) { tags[index].nodes.append(node) }
    }
}

extension ObservedCluster {
    /// Returns whether a node reaches another one directly.
    fileprivate func works(_ pair: NodePair, isLive: Bool, _ unanswered: Set<NodePair>) -> Bool {
        if isLive { return live.missingLinks[pair] == nil && !live.stalls.contains { $0.link == pair } }
        if refusals(pair) != nil || connections[pair]?.lost != nil { return false }
        return hasSent(pair) && !unanswered.contains(pair)
    }
}

extension ObservedCluster {
    fileprivate var balancerDestinations: [Int: String] {
        let server = live.localNode.flatMap { live.examined[$0] } ?? live.examined.min { $0.key < $1.key }?.value
        return BalancerLoad.destinations(in: server?.latest.lists[SharedList.balancerRows.name]?.rows ?? [:])
    }
}
