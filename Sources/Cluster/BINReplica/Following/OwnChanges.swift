/// Finds the changes of a server that its loopback member has got, but its traffic has not shown. It does no I/O and reads no clock.
///
/// The traffic has the order in which the server has seen its own changes and those of its peers, so it comes first.
/// But while no peer answers, TCP holds the server's packets back, or loses them.
package struct OwnChanges: Sendable {
    package typealias Change = (packet: [UInt8], kind: ClusterRecord.Kind)

    private var waiting: ArraySlice<(change: Change, key: Int, time: Duration)> = []
    private var shown = RecentValues<Void>(size: 50_000)
    /// The changes that were passed on before the traffic had them, each with the value of ``changesOfPeers`` at that time.
    private var early = RecentValues<(time: Duration, changesOfPeers: Int)?>(size: 50_000)
    private var changesOfPeers = 0

    /// How long a change waits for the traffic.
    package static let patience = Duration.milliseconds(200)
    /// The longest delay that slow reading explains. A later packet was held back, which is a gap.
    private static let slowReading = Duration.seconds(4)
    private static let waitingLimit = 50_000

    package init() {}

    /// Takes a packet of the member.
    package mutating func expect(_ packet: [UInt8], of kind: ClusterRecord.Kind, at now: Duration) {
        let key = unsafe Self.key(of: packet.span.bytes)
        if early[key] != nil { early.set(nil, for: key) }
        if shown[key] == nil, waiting.count < Self.waitingLimit { waiting.append(((packet, kind), key, now)) }
    }

    package mutating func noteChangeOfPeer() { changesOfPeers &+= 1 }

    /// Takes a packet of the server from the traffic, and returns whether to apply it.
    ///
    /// A change that was passed on early is applied again only if it may have overtaken one of a peer.
    package mutating func admit(_ packet: RawSpan, at now: Duration) -> Bool {
        let key = Self.key(of: packet)
        if let passed = early[key] ?? nil {
            return passed.changesOfPeers != changesOfPeers && now - passed.time < Self.slowReading
        }
        shown.set((), for: key)
        return true
    }

    /// Returns the changes that arrived before some time, and that the traffic has not shown.
    /// - Parameter passes: false to forget them instead.
    package mutating func take(before time: Duration, passes: Bool) -> [Change] {
        var overdue: [Change] = []
        while let next = waiting.first, next.time <= time {
            waiting.removeFirst()
            guard passes, shown[next.key] == nil else { continue }
            early.set((next.time, changesOfPeers), for: next.key)
            overdue.append(next.change)
        }
        waiting = ArraySlice(Array(waiting))
        return overdue
    }

    /// The copies of a change differ only in the id of their receiver.
    private static func key(of packet: RawSpan) -> Int { packet.extracting(droppingLast: 4).secretHash }
}
