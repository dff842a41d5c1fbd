package import BINCapture
import BINMessages
import BINReplica
import BINWire

/// All events that concern one user or call, on all nodes.
package struct ClusterStory: Sendable {
    /// The events, oldest first.
    package private(set) var entries: [Timeline.Entry] = []
    /// Whether there were more events than ``limit``. The oldest ones are then missing.
    package private(set) var isCut = false
    /// The time of the first packet that an earlier run has left; nil without such packets.
    package var start: CaptureTime?
    private let isFromMember: Bool

    /// The maximum number of events.
    package static let limit = 1000

    /// - Parameters:
    ///   - isFromMember: whether the packets are those of a ``MemberHistory``, whose syncs are left out.
    ///   - replay: passes all packets to a sink, oldest first. It may be called twice.
    init<Failure>(
        of subject: Timeline.Subject, in nodes: CaptureNodes, until end: CaptureTime, isFromMember: Bool = false,
        replay: (inout Sink) throws(Failure) -> Void
    ) throws(Failure) {
        self.isFromMember = isFromMember
        switch subject {
        case .user(let name):
            // Some clusters store names without domain. The timeline compares the complete names.
            _ = try read(subject, [EnteredUser(name).user], nodes, end, replay)
        case .call(let id):
            // A registration also concerns its user, whom only a first pass finds.
            let users = try read(subject, [id], nodes, end, replay)
            if !users.isEmpty { _ = try read(subject, [id] + users, nodes, end, replay) }
        }
    }

    /// Renames the loopback nodes to `agent`, and removes the effects on them. Otherwise they would look like servers.
    package mutating func nameAgent(at loopbackNodes: Set<Int32>) {
        entries = entries.compactMap { entry in
            var entry = entry
            entry.effects.removeAll { loopbackNodes.contains($0.node.id) }
            switch entry.event {
            case .packet(var mention):
                if loopbackNodes.contains(mention.route.sender.id) { mention.connection.source = "agent" }
                if let receiver = mention.route.receiver, loopbackNodes.contains(receiver.id) {
                    mention.connection.destination = "agent"
                }
                entry.event = .packet(mention)
                return entry
            case .expiry: return entry.effects.isEmpty ? nil : entry
            case .restart(let node): return loopbackNodes.contains(node.id) ? nil : entry
            }
        }
    }

    /// Removes unconfirmed effects on receivers. Effects on senders, expiries and ignored packets remain.
    package mutating func keepEffects(confirmedBy holdings: ServerHoldings) {
        var holdings = holdings
        for index in entries.indices.reversed() { holdings.removeUnconfirmedEffects(of: &entries[index]) }
    }

    /// Reads the packets that contain one of the `words`. Returns the addresses of record in them.
    private mutating func read<Failure>(
        _ subject: Timeline.Subject, _ words: [String], _ nodes: CaptureNodes, _ end: CaptureTime,
        _ replay: (inout Sink) throws(Failure) -> Void
    ) throws(Failure) -> [String] {
        var found: [Timeline.Entry] = []
        let timeline = Timeline(of: subject, in: nodes, isFromMember: isFromMember) { [isFromMember] entry in
            guard let entry = isFromMember ? entry.withoutObserver : entry else { return }
            if found.count > 2 * ClusterStory.limit { found.removeFirst(ClusterStory.limit) }
            found.append(entry)
        }
        var sink = Sink(words: words.compactMap(SearchedText.init), timeline: timeline)
        try replay(&sink)
        sink.timeline.advance(to: end)
        isCut = found.count > ClusterStory.limit
        entries = found.suffix(ClusterStory.limit)
        return sink.timeline.aors.sorted()
    }

    /// Passes the packets that contain one of the `words` to a timeline.
    struct Sink: PacketSink {
        let words: [SearchedText]
        var timeline: Timeline

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            guard words.contains(where: { $0.isFound(in: bytes) }) || Envelope.isEnvelope(header, bytes) else { return }
            timeline.receive(bytes, header, from: origin)
        }
    }
}

extension Timeline.Entry {
    /// The entry as it concerns the cluster; nil if it comes from a sync to the member.
    fileprivate var withoutObserver: Timeline.Entry? {
        guard case .packet(var mention) = event else {
            // The lists of servers are addressed to a node that does not exist. Its records expire, too.
            return effects.contains { $0.node.id == .max } ? nil : self
        }
        if Timeline.Entry.isSync(mention.bytes) { return nil }
        // The packets of a server are logged with the address of the member.
        mention.connection.destination = mention.route.receiver?.name ?? mention.connection.destination
        return Timeline.Entry(time: time, event: .packet(mention), effects: effects)
    }

    /// Returns whether a packet with records belongs to a sync. Otherwise, records travel in their own capability.
    private static func isSync(_ packet: [UInt8]) -> Bool {
        let bytes = packet.span.bytes
        guard let header = try? PacketHeader(datagram: bytes, framing: .v2_3) else { return false }
        return (try? OpenedPacket(bytes, header))?.belongsToCluster == true
    }
}
