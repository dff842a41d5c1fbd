/// Detects nodes of a cluster that misread each other's messages.
///
/// Reports a message only if the receiver misreads it with every combination of releases that the two nodes may run.
package struct MisreadingWatch: Sendable {
    /// A message of one node that another node of its cluster misreads.
    package struct Misreading: Hashable, Sendable {
        package let cluster: Int32
        package let sender: Int32
        package let receiver: Int32
        package let capability: String
        package let message: String
        package let verdict: Compatibility.Verdict
        /// The reason why the receiver misreads the message.
        package let detail: String
        /// The releases that the sender may run.
        package let senderReleases: ReleaseSet
        /// The releases that the receiver may run.
        package let receiverReleases: ReleaseSet
    }

    private struct Kind: Hashable {
        var capability: String
        var message: String
    }

    private struct Repeated: Equatable {
        var sender: Sender
        var message: ObjectIdentifier
        var releases: ReleaseSet
    }

    private struct Pair: Hashable {
        var sender: Release
        var receiver: Release
    }

    private struct Report: Hashable {
        var cluster: Int32
        var sender: Int32
        var receiver: Int32
        var kind: Kind
    }

    private struct Node {
        let id: Int32
        var releases = ReleaseSet.all
        /// The oldest and the newest release that the node may run.
        var ends: [Release] = []
        /// The number of times that ``releases`` has changed.
        var changes = 0
        var sent: Set<Kind> = []
    }

    // Limits on the work per packet. Without them, a peer could cause much work by using another ID or another layout
    // in each packet.

    static let clusterLimit = 64
    /// The maximum number of nodes per cluster.
    static let nodeLimit = 64
    /// The maximum number of changes to a node's possible releases. After that, the watch ignores the node.
    static let changeLimit = 32
    package static let reportLimit = 1000

    private var clusters: [Int32: [Int32: Node]] = [:]
    private var reported: Set<Report> = []
    /// Packets that repeat what the watch knows, at an index that depends on sender and message. Most packets are like
    /// one of these, and comparing them is much faster than looking into the tables.
    private var repeated = [Repeated?](repeating: nil, count: 64)
    /// For each pair of releases, the messages of the sender that the receiver does not understand.
    private var judged: [Pair: [Kind: Compatibility.Entry]] = [:]

    package init() {}

    /// Records a packet. Returns the misreadings that this packet reveals and that were not reported before.
    package mutating func observe(_ description: PacketDescription, capability: @autoclosure () -> String)
        -> [Misreading]
    {
        guard reported.count < MisreadingWatch.reportLimit, !description.hasFailure,
            case .node(let cluster, let id) = description.sender, let message = description.message
        else { return [] }
        let repetition = description.candidate.map {
            Repeated(sender: description.sender, message: ObjectIdentifier($0), releases: description.releases)
        }
        let place = (Int(id) &+ (repetition.map { Int(bitPattern: $0.message) } ?? 0) >> 5) & 63
        if let repetition, repeated[place] == repetition { return [] }
        let others = clusters[cluster] ?? [:]
        guard others[id] != nil || others.count < MisreadingWatch.nodeLimit,
            !others.isEmpty || clusters.count < MisreadingWatch.clusterLimit
        else { return [] }
        var node = others[id] ?? Node(id: id)
        let kind = Kind(capability: capability(), message: message.description)
        let hasNewReleases = node.releases != description.releases
        guard hasNewReleases || !node.sent.contains(kind), node.changes < MisreadingWatch.changeLimit else {
            repeated[place] = repetition
            return []
        }
        repeated = [Repeated?](repeating: nil, count: repeated.count)
        if hasNewReleases || node.ends.isEmpty {
            let releases = description.releases.releases
            node.releases = description.releases
            node.ends = releases.count > 1 ? [releases[0], releases[releases.count - 1]] : releases
            node.changes += 1
        }
        node.sent.insert(kind)
        clusters[cluster, default: [:]][id] = node
        var misreadings: [Misreading] = []
        for other in others.values where other.id != id && !other.releases.overlaps(node.releases) {
            report(hasNewReleases ? node.sent : [kind], of: node, to: other, in: cluster, &misreadings)
            if hasNewReleases { report(other.sent, of: other, to: node, in: cluster, &misreadings) }
        }
        return misreadings.sorted { ($0.sender, $0.receiver, $0.message) < ($1.sender, $1.receiver, $1.message) }
    }

    /// Appends the messages that the receiver misreads and that were not reported before.
    private mutating func report(
        _ kinds: Set<Kind>, of sender: Node, to receiver: Node, in cluster: Int32, _ misreadings: inout [Misreading]
    ) {
        for kind in kinds where reported.count < MisreadingWatch.reportLimit {
            let report = Report(cluster: cluster, sender: sender.id, receiver: receiver.id, kind: kind)
            guard !reported.contains(report), let entry = failure(of: kind, from: sender, to: receiver) else {
                continue
            }
            reported.insert(report)
            misreadings.append(
                Misreading(
                    cluster: cluster, sender: sender.id, receiver: receiver.id, capability: kind.capability,
                    message: kind.message, verdict: entry.verdict, detail: entry.detail,
                    senderReleases: sender.releases, receiverReleases: receiver.releases))
        }
    }

    /// Returns why the receiver misreads a kind of message; nil if it reads the message with at least one combination
    /// of releases. Tries only the oldest and the newest possible release of each node.
    private mutating func failure(of kind: Kind, from sender: Node, to receiver: Node) -> Compatibility.Entry? {
        var failure: Compatibility.Entry?
        for from in sender.ends {
            for to in receiver.ends {
                guard let entry = judgement(from, to)[kind] else { return nil }
                failure = entry
            }
        }
        return failure
    }

    private mutating func judgement(_ from: Release, _ to: Release) -> [Kind: Compatibility.Entry] {
        let pair = Pair(sender: from, receiver: to)
        if let known = judged[pair] { return known }
        var entries: [Kind: Compatibility.Entry] = [:]
        for entry in Compatibility(from: from, to: to).entries
        where entry.verdict == .dropped || entry.verdict == .corrupts {
            entries[Kind(capability: entry.capability, message: entry.message)] = entry
        }
        judged[pair] = entries
        return entries
    }
}
