package import BINMessages
package import BINWire

/// The evidence on whether a node runs while the direct link to it is down.
///
/// Reports of other nodes are not enough, because a server of 4.0 calls a dead node up (CL-88). Times are in nanoseconds.
struct SignsOfLife: Hashable, Sendable {
    /// Whether the link worked in both directions until the doubt began. Only then does the node answer a probe (CL-91).
    var hadLink = false
    /// Whether its host refused the latest connection.
    var refuses = false
    /// When it last showed that it runs, although the link did not work.
    var lastSign: Int64?
    /// When the doubt began; nil while the node is a neighbour, or no one reports it.
    var doubtedSince: Int64?
    var probeDueAt = Int64.max
    /// Whether the node counts as dead.
    var isSilent = false

    /// The time for two probes and their answer.
    private static let timeout: Int64 = 2_000_000_000
    /// The pause between the probes. Their timestamps must differ (CL-22).
    static let probePause: Int64 = 1_000_000_000
    /// How long a sign of life counts for a node that refuses connections. A firewall may refuse them in its place.
    private static let memory: Int64 = 30_000_000_000

    var silentAt: Int64 {
        guard let doubtedSince, !isSilent, refuses || (hadLink && lastSign == nil) else { return .max }
        return max(doubtedSince.adding(Self.timeout), lastSign?.adding(Self.memory) ?? .min)
    }
}

extension ClusterMember {
    /// Call this when the host of a node has refused a connection, before ``sendFailed(to:packets:at:)``.
    package mutating func connectionRefused(by id: Int32) {
        if let index = table.index(of: id) { table[index].life.refuses = true }
    }

    /// Notes that a node runs, unless its link shows that anyway.
    mutating func noteSignOfLife(_ index: Int) {
        guard !table[index].linksBack || table[index].link.state != .up else { return }
        table[index].life.lastSign = now.nanoseconds
        table[index].life.probeDueAt = .max
        if table[index].life.isSilent { (table[index].life.isSilent, routesAreStale) = (false, true) }
    }

    /// Begins and ends doubts after the routes have changed, and removes the routes to silent nodes.
    mutating func doubtRoutes() {
        guard configuration.followsRecords else { return }
        for index in table.indices {
            let isReported = routes.hop(at: index) != nil
            var life = table[index].life
            if !isReported || table[index].isNeighbour {
                (life.doubtedSince, life.probeDueAt) = (nil, .max)
                // A cut of this member revives no one.
                life.isSilent = life.isSilent && !table[index].isNeighbour
                life.hadLink = life.hadLink && isReported
            } else if life.doubtedSince == nil {
                life.doubtedSince = now.nanoseconds
                // A member that reports its links has sent the same message when the link went down.
                if life.hadLink, life.lastSign == nil, !reportsLinks { life.probeDueAt = now.nanoseconds }
            }
            table[index].life = life
            if life.isSilent, isReported { routes.remove(at: index) }
        }
    }

    mutating func tickDoubt(_ index: Int) {
        if table[index].life.silentAt <= now.nanoseconds {
            (table[index].life.isSilent, table[index].life.probeDueAt, routesAreStale) = (true, .max, true)
        }
        guard table[index].life.probeDueAt <= now.nanoseconds else { return }
        table[index].life.probeDueAt = now.nanoseconds.adding(SignsOfLife.probePause)
        // Number 0 passes whatever an earlier run has left, but only once a second (CL-22).
        let isFirst = probedAt != now.timestamp
        probedAt = now.timestamp
        let neighbours = table.indices.filter { table[$0].isNeighbour }
        for other in neighbours { table[other].hasLinkNumber = !isFirst }
        linkSequence = max(linkSequence, 0)
        announceLink(index, isUp: false, to: neighbours, path: ownPath)
    }

    /// Returns the nodes that have sent directly before, but have now missed more than one PING.
    package func silentNodes(at now: Instant) -> [(node: Int32, url: BINEndpoint)] {
        let limit = max(configuration.timing.pingInterval * 2.5, .seconds(2.5)).wholeNanoseconds
        return table.nodes.compactMap { node in
            guard dialect.layout != nil, configuration.comesUp, let last = node.link.lastReceived,
                last.adding(limit) <= now.nanoseconds
            else { return nil }
            return url(of: node.id).map { (node.id, $0) }
        }
    }

    /// Returns whether this node's link to another one is up.
    package func hasLink(to id: Int32) -> Bool { table.index(of: id).map { table[$0].link.state == .up } ?? false }

    /// Sends a PING at once, because the answers to earlier ones may be lost.
    package mutating func pingSilentNode(_ id: Int32, at now: Instant) {
        self.now = now
        guard let index = table.index(of: id), table[index].isEnabled else { return }
        table[index].link.forgetPings()
        table[index].link.notePing(at: now)
        sendPing(to: index, table[index].link.state != .up)
    }

    /// Returns whether a node has said on its own connection that it leaves, and has sent no data since.
    package func hasLeft(_ id: Int32) -> Bool { table.index(of: id).map { table[$0].hasLeft } ?? false }
}
