import BINCluster
import BINMember
import BINMessages
import BINRelay
import BINReplica
import BINTransport
import Synchronization

/// A relay that several tasks use.
final class SharedRelay: LinkObserver {
    /// The actions of the relay, in order. Only one task may read them.
    let actions: AsyncStream<RelayAction>
    private let queue: AsyncStream<RelayAction>.Continuation
    private let relay: Mutex<Relay>
    private let clock = NodeClock()
    private let roster = SharedValue(Roster())
    private let handover = SharedValue(PingHandover())

    init(_ configuration: Relay.Configuration) {
        relay = Mutex(Relay(configuration))
        (actions, queue) = AsyncStream.makeStream()
    }

    /// Calls a function of the relay, and queues the actions that it requests.
    @discardableResult
    func act<Result>(_ body: (inout Relay, Instant) -> sending Result) -> sending Result {
        relay.withLock { relay in
            let result = body(&relay, clock.now)
            for action in relay.actions { queue.yield(action) }
            relay.actions.removeAll(keepingCapacity: true)
            return result
        }
    }

    func stop() { queue.finish() }

    func tick(_ member: inout ClusterMember, at now: Instant) {
        let roster = roster.act { roster in
            roster.update(from: member)
            return roster
        }
        let isNeeded = act { relay, _ in relay.overlooksStops }
        for (node, isSynced) in handover.act({ $0.update(roster, withdraws: isNeeded, at: now) }) {
            member.report(GuestMark.contacts, isSynced: isSynced, of: node, at: now)
        }
        // If no server has synced, the relay has the best records that are left.
        if let gap = roster.obstacle(to: .contact) {
            act { relay, _ in relay.packetsMissed(of: gap.node, gap) }
        }
    }

    func noteBreak(_ kind: LinkBreak, of node: Int32) {
        let gap = ClusterGap(interruptedLinkWith: node)
        act { relay, _ in relay.packetsMissed(of: node, gap) }
    }

    /// The handlers that pass the packets of a node to the relay.
    var handlers: [any CapabilityHandler] {
        (RelayAction.Subject.allCases.map(\.capability) + [CapabilityName.pipes]).map {
            Handler(capability: $0, relay: self)
        }
    }

    private struct Handler: CapabilityHandler {
        let capability: String
        let relay: SharedRelay

        func receive(_ delivery: Delivery, on connection: PacketConnection?) {
            relay.act { $0.receive(delivery.packet.span.bytes, delivery.header, from: delivery.source, at: $1) }
        }

        func apply(_ part: SyncPart, on connection: PacketConnection?) -> Int {
            let count: Int? = relay.act { relay, now in
                guard RelayAction.Subject(rawValue: capability).flatMap(relay.donor) == part.donor else { return nil }
                return relay.readPart(part.packet.span.bytes, part.header, at: now)
            }
            return count.map { part.count ?? $0 } ?? 0
        }

        func chunks(for node: Int32) -> SyncChunkSource? {
            guard let subject = RelayAction.Subject(rawValue: capability) else { return nil }
            return relay.act { relay, now in
                guard let chunks = relay.chunks(subject, for: node, at: now) else { return nil }
                return SyncChunkSource(chunks)
            }
        }
    }
}
