import BINCluster
import BINMessages
import BINRelay
import BINReplica
import BINTransport
import BINWire
import Synchronization

/// A relay that several tasks use.
final class SharedRelay: Sendable {
    /// The actions of the relay, in order. Only one task may read them.
    let actions: AsyncStream<RelayAction>
    private let queue: AsyncStream<RelayAction>.Continuation
    private let relay: Mutex<Relay>
    private let clock = NodeClock()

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
            let count = relay.act { $0.readPart(part.packet.span.bytes, part.header, at: $1) }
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
