import BINCapture
import ManagementProtocol
import ServerFacts

// The questions about peers that the observed host does not reach.

extension ObservedCluster {
    /// Returns the other nodes that may be servers.
    func peers(of node: Int32) -> [Int32] {
        let guests = guests
        return ids.filter { $0 != node && !guests.contains($0) }
    }

    /// Returns whether a node has sent a packet since the servers lost their route to it. It tries once in each node_timeout.
    func isKnownToRun(_ node: Int32) -> Bool {
        guard let since = live.unreached[node], let heard = live.heard[node] else { return false }
        return heard.seconds(since: since) > 1 && end.seconds(since: heard) < 75
            && nodes[node]?.lastClosure.map { $0 < heard } ?? true
    }

    /// The only observed node, if it gets no answer at all from any of several peers.
    var isolatedNode: Int32? {
        let witnesses =
            isCaptured ? Set(connections.filter { $0.value.lost != nil }.keys.map(\.from)) : Set(live.servers.keys)
        guard isCaptured || live.isPassive, witnesses.count == 1, let node = witnesses.first,
            case let peers = peers(of: node), peers.count > 1
        else { return nil }
        let isCutOff = peers.allSatisfy { peer in
            let (connection, state) = (connections[NodePair(node, peer)], live.servers[node]?.link(to: peer))
            guard connection?.refused == nil, state != .refused, !isKnownToRun(peer)
            else { return false }
            if let lost = connection?.lost { return !isAlive(peer, after: lost.first) }
            return live.unreached[peer].map { state == .down || end.seconds(since: $0) > 4 } ?? false
        }
        return isCutOff ? node : nil
    }

    /// Whether a link of the local server is not up, and its next attempt has yet to show why.
    package var awaitsAttempt: Bool {
        guard let own = live.localNode else { return false }
        return peers(of: own).contains { peer in
            let pair = NodePair(own, peer)
            let isExplained = connections[pair]?.failure != nil || unansweredLinks.contains { $0.pair == pair }
            return live.servers[own]?.link(to: peer).map { $0 == .down || $0 == .probe } == true && !isExplained
        }
    }

    /// The seconds for which the local server leaves a failed link alone.
    package var nodeTimeout: Int {
        let text = configurations.first { $0.node == live.localNode }?.value("clusterer.node_timeout")
        return min(max(text.flatMap { Int($0) } ?? 60, 1), 600)
    }
}
