package import BINCluster
package import BINMessages
package import BINReplica

/// The part of a follower's source that a ``ClusterNode`` calls in order with the packets.
///
/// Packets have no sequence numbers. They are complete only while a sender keeps both its link and its connection.
package protocol LinkObserver: Sendable {
    /// Whether it needs ten ticks a second. Otherwise it gets one.
    var needsTicks: Bool { get }

    func tick(_ member: inout ClusterMember, at now: Instant)

    /// Called when packets of a node may be lost. The node may also have restarted.
    func noteBreak(_ kind: LinkBreak, of node: Int32)

    func note(_ event: ClusterEvent)

    /// Called after the packets that were read together.
    func batchEnded()
}

/// The way in which the exchange with a node was interrupted.
package enum LinkBreak: Sendable {
    /// The connection to the node has closed or is new, or its link has come up. Its own packets use another connection.
    case outgoing
    /// The node has ended the link itself, after all its data.
    case leave
    case other
}

extension LinkObserver {
    package var needsTicks: Bool { true }
    package func note(_ event: ClusterEvent) {}
    package func batchEnded() {}
}

extension ClusterNode.Configuration {
    /// Lets a node that stays report its links.
    /// - Parameter keepsTimers: whether to keep the configured timers. Otherwise a break shows within seconds.
    package mutating func report(to observer: any LinkObserver, keepsTimers: Bool = false) {
        self.observer = observer
        member.followsRecords = true
        guard !keepsTimers else { return }
        // Only the next packet of a node shows that its connection was reset, so there must always be one soon.
        member.timing.pingInterval = .seconds(1)
        member.timing.pingTimeout = .seconds(2)
        member.timing.nodeTimeout = min(member.timing.nodeTimeout, .seconds(2))
    }
}

extension ClusterEvent {
    /// The node whose packets may be lost before this event.
    var interruptedNode: Int32? {
        switch self {
        case .linkChanged(let node, .up), .linkedBack(let node), .nodeDown(let node), .nodeRemoved(let node): node
        default: nil
        }
    }
}

extension ClusterGap {
    package init(interruptedLinkWith node: Int32) {
        self.init("the link with node \(node) was interrupted", node: node)
    }
}
