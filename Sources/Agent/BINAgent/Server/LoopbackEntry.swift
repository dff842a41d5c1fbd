import BINCluster
import BINMessages
import BINSources
import ManagementProtocol

/// Decides from the listings of a server, and from verdicts, when its loopback node may come up (GU-9, GU-14, GU-16).
struct LoopbackEntry {
    /// The time since which the server may be waiting for the first packet of a sync of calls.
    private var unsyncedSince: Duration?
    /// Whether the latest listing has kept the node down for that reason.
    private(set) var awaitsSync = false
    /// Whether the id is not new to the servers, or is harmless as a new one. This outlasts a time without links.
    private(set) var isAdmitted = false
    /// The latest verdict since the id was reachable, with the nodes that were in reach for it.
    private var judged: (verdict: JoinVerdict, nodes: Set<Int32>, time: Duration)?
    private var backoff = Self.pauses.lowerBound
    private var nextSurvey = Duration.zero
    /// The latest time at which the server was down while the node was admitted.
    private var downAt: Duration?

    /// The default time after which a server gives up a sync. A server that is still unsynced needs the help of the node.
    private static let syncTimeout = Duration.seconds(15)
    /// The time for which a verdict lets the node come up.
    private static let verdictLifetime = Duration.seconds(3)
    /// The pauses between surveys. They can be short, because each ``JoinWitness`` limits the work of its own server.
    private static let pauses = Duration.milliseconds(250)...Duration.seconds(5)

    /// The verdict that keeps the node down; nil if there is none.
    var objection: JoinVerdict? { judged.flatMap { $0.verdict == .harmless ? nil : $0.verdict } }

    mutating func isOpen(_ listing: ClusterListing, to row: LoopbackNode, at now: Duration) -> Bool {
        let hasLink = listing.hasLink(besides: row)
        // A node that is reachable through a peer is not new to the server.
        let isNew = listing.peers[row.node]?.isReachable != true
        if !isNew {
            judged = nil
            backoff = Self.pauses.lowerBound
        }
        isAdmitted = !isNew || isHarmless(among: listing.nodesInReach, at: now) || isAdmitted && !hasLink
        let disturbs =
            hasLink && isNew && listing.reactsToNewNodes && listing.capabilities[CapabilityName.dialogs] == false
        unsyncedSince = disturbs ? unsyncedSince ?? now : nil
        awaitsSync = unsyncedSince.map { now - $0 < Self.syncTimeout } ?? false
        return hasLink && isAdmitted && !awaitsSync
    }

    private func isHarmless(among nodes: Set<Int32>, at now: Duration) -> Bool {
        guard let judged, judged.verdict == .harmless else { return false }
        return now - judged.time < Self.verdictLifetime && nodes.isSubset(of: judged.nodes)
    }

    func needsVerdict(at now: Duration) -> Bool { !isAdmitted && now >= nextSurvey }

    mutating func note(_ verdict: JoinVerdict, among nodes: Set<Int32>, at now: Duration) {
        judged = (verdict, nodes, now)
        nextSurvey = now + backoff
        backoff = verdict == .harmless ? Self.pauses.lowerBound : min(backoff * 1.25, Self.pauses.upperBound)
    }

    mutating func noteServerDown(at now: Duration) { if isAdmitted { downAt = now } }

    /// Returns whether the node was up before a restart of the server within the last minute.
    func returnsAfterRestart(at now: Duration) -> Bool { downAt.map { now - $0 < .seconds(60) } ?? false }
}

extension ClusterListing {
    func hasLink(besides row: LoopbackNode) -> Bool { peers.contains { $0 != row.node && $1.link == .up } }

    /// Whether a node that comes up changes the server's sync of calls (DL-35, DL-46).
    var reactsToNewNodes: Bool { !tags.isEmpty && capabilities[CapabilityName.dialogs] != nil }
}
