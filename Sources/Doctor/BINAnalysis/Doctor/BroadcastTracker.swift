import BINCapture
import BINMessages

/// Finds changes of contacts and dialogs that reached some nodes, but not all.
///
/// A node sends one copy of each change to every node that it can reach. Half a second after the first copy, the
/// tracker notes which nodes got none. A later change of the same contact or dialog repairs the loss.
struct BroadcastTracker: Sendable {
    enum Capability: UInt8 {
        case contacts, dialogs

        var name: String { self == .contacts ? CapabilityName.contacts : CapabilityName.dialogs }
    }

    /// A change of one contact or dialog.
    struct Change {
        /// The hash of the contact or dialog.
        var subject: UInt64
        var capability: Capability
        var isRemoval: Bool
        /// Distinguishes messages about the same contact or dialog.
        var kind: UInt8
        var cluster: Int32
        var sender: Int32

        var key: UInt64 { subject &+ UInt64(kind) &* 0x9E37_79B9_7F4A_7C15 &+ UInt64(bitPattern: Int64(sender)) }
    }

    private struct Broadcast {
        var change: Change
        var time: CaptureTime
        /// The other nodes of the cluster that were known at that time.
        var expected: UInt64
        var receivers: UInt64
    }

    private struct Loss: Hashable {
        var subject: UInt64
        var node: Int32
    }

    private struct Delivery: Hashable {
        var sender: Int32
        var receiver: Int32
        var capability: Capability
    }

    private struct Arrival: Hashable {
        var node: Int32
        var capability: String
    }

    /// The nodes that may receive broadcasts. Each has one bit in ``Broadcast/receivers``.
    private var bits = SmallTable<Int32, UInt64>()
    /// The bits of all nodes of a cluster.
    private var members = SmallTable<Int32, UInt64>()
    /// Whether to look for losses. That is a large part of the work for a packet.
    var isWanted = true
    private var recent: [UInt64: Broadcast] = [:]
    private var order: [UInt64] = []
    private var finished = 0
    private var losses: [Loss: MissedChange] = [:]
    private var deliveries = SmallTable<Delivery, CaptureTime>()
    /// The latest packet of any kind from one node to another, and the latest periods without any.
    private var contacts = SmallTable<NodePair, (latest: CaptureTime, pauses: [ClosedRange<CaptureTime>])>()
    private var syncs: [Arrival: CaptureTime] = [:]
    /// The latest periods in which the capture lacks packets from one node to another.
    private var holes: [NodePair: [ClosedRange<CaptureTime>]] = [:]

    /// The maximum time between the copies of a broadcast, in seconds.
    private static let copyingTime = 0.5
    /// The shortest interruption of a link in which changes count as lost, in seconds. A single packet that is missing
    /// between others was sent earlier: its copies are older than the capture.
    private static let shortestOutage = 4.0
    private static let lossLimit = 100_000
    private static let recentLimit = 100_000

    mutating func noteNode(_ node: Int32, in cluster: Int32) {
        if bits[node] == nil, bits.count < 64 { bits[node] = 1 << UInt64(bits.count) }
        guard let bit = bits[node], members[cluster] != nil || members.count < 64 else { return }
        if (members[cluster] ?? 0) & bit == 0 { members[cluster, default: 0] |= bit }
    }

    /// Records a completed sync, which repairs all earlier losses.
    mutating func noteSync(of capability: String, to node: Int32, at time: CaptureTime) {
        guard syncs.count < ClusterObserver.limit else { return }
        syncs[Arrival(node: node, capability: capability)] = time
    }

    /// Records that a packet went directly from one node to another.
    mutating func noteContact(_ pair: NodePair, at time: CaptureTime) {
        guard isWanted, contacts[pair] != nil || contacts.count < ClusterObserver.limit else { return }
        let previous = contacts[pair]?.latest ?? CaptureTime(nanosecondsSinceEpoch: .min)
        if previous < time.adding(seconds: -BroadcastTracker.shortestOutage) {
            if contacts[pair]?.pauses.count == 64 { contacts[pair]?.pauses.removeFirst() }
            contacts[pair, default: (time, [])].pauses.append(previous...time)
        }
        contacts[pair]?.latest = max(previous, time)
    }

    /// Records that the capture lacks packets since the latest one.
    mutating func noteHole(_ pair: NodePair, at time: CaptureTime) {
        guard holes[pair] != nil || holes.count < ClusterObserver.limit else { return }
        var known = holes[pair] ?? []
        var start = min(contacts[pair]?.latest ?? CaptureTime(nanosecondsSinceEpoch: 0), time)
        // Too many holes merge, so that none is forgotten.
        if known.count == 256 || known.last.map({ $0.upperBound >= start }) == true {
            start = min(start, known.removeLast().lowerBound)
        }
        holes[pair] = known + [start...time]
    }

    /// - Parameter isNew: false if the packet may be a retransmission, whose other copies are older than the capture.
    mutating func note(_ change: Change, to receiver: Int32, isNew: Bool = true, at time: CaptureTime) {
        guard isWanted else { return }
        finish(before: time.adding(seconds: -BroadcastTracker.copyingTime))
        guard let bit = bits[receiver], bits[change.sender] != nil else { return }
        deliveries[Delivery(sender: change.sender, receiver: receiver, capability: change.capability)] = time
        let key = change.key
        let expected = isNew ? (members[change.cluster] ?? 0) & ~(bits[change.sender] ?? 0) : 0
        if let known = recent[key] {
            recent[key]?.receivers |= bit
            if known.expected == 0 { recent[key]?.expected = expected }
        } else {
            recent[key] = Broadcast(change: change, time: time, expected: expected, receivers: bit)
            order.append(key)
        }
    }

    private mutating func finish(before time: CaptureTime) {
        while finished < order.count, let broadcast = recent[order[finished]],
            broadcast.time < time || recent.count > BroadcastTracker.recentLimit
        {
            recent[order[finished]] = nil
            finished += 1
            finish(broadcast)
        }
        if finished > 4096, finished * 2 > order.count {
            order.removeFirst(finished)
            finished = 0
        }
    }

    private mutating func finish(_ broadcast: Broadcast) {
        let change = broadcast.change
        let reached = broadcast.receivers
        let missing = broadcast.expected & ~reached
        guard missing != 0 || !losses.isEmpty else { return }
        for (node, bit) in bits {
            let loss = Loss(subject: change.subject, node: node)
            if reached & bit != 0 {
                losses[loss] = nil
            } else if missing & bit != 0, losses.count < BroadcastTracker.lossLimit {
                losses[loss] = MissedChange(
                    node: node, sender: change.sender, capability: change.capability.name, time: broadcast.time,
                    isRemoval: change.isRemoval)
            }
        }
    }

    /// The changes that nodes still lack, in the order of time. Leaves out nodes to which the sender sent nothing
    /// afterwards: either the link is still broken, or they are not meant to get the data.
    var missedChanges: [MissedChange] {
        losses.values.filter { loss in
            let capability: Capability = loss.capability == Capability.contacts.name ? .contacts : .dialogs
            let next = deliveries[Delivery(sender: loss.sender, receiver: loss.node, capability: capability)]
            let pauses = contacts[NodePair(loss.sender, loss.node)]?.pauses ?? []
            let wasCutOff = pauses.contains { $0.lowerBound < loss.time && loss.time < $0.upperBound }
            let sync = syncs[Arrival(node: loss.node, capability: loss.capability)]
            let isInHole = holes[NodePair(loss.sender, loss.node)]?.contains {
                $0.lowerBound.adding(seconds: -Self.copyingTime) <= loss.time
                    && loss.time <= $0.upperBound.adding(seconds: Self.copyingTime)
            }
            return wasCutOff && isInHole != true && (next.map { $0 > loss.time } ?? false)
                && (sync.map { $0 < loss.time } ?? true)
        }.sorted {
            ($0.time, $0.node, $0.sender, $0.capability, $0.isRemoval ? 1 : 0)
                < ($1.time, $1.node, $1.sender, $1.capability, $1.isRemoval ? 1 : 0)
        }
    }
}
