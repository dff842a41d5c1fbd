import BINHealing
import BINMember
import BINMessages
import BINReplica
import BINTransport
import NIOPosix

/// A ``Healer`` on a thread of its own. A large comparison then delays neither the agent's member nor its leases.
final class HealerThread: Sendable {
    enum Event {
        case packet([UInt8])
        /// A packet from the traffic of the server that may end one of its own syncs.
        case syncEnd([UInt8])
        case gap
        /// The process runs. Without this, a long comparison would look like a suspension.
        case beat
    }

    private struct Inbox {
        var items: [(event: Event, time: Instant)] = []
        var bytes = 0
        var backlog = Backlog()

        mutating func take() -> [(event: Event, time: Instant)] {
            bytes = 0
            return exchange(&items, with: [])
        }
    }

    let clock = NodeClock()
    private let healer = SharedValue<Healer?>(nil)
    private let inbox = SharedValue(Inbox())

    private static let byteLimit = 64 << 20
    private static let thread = NIOThreadPool.oneThread()

    /// Queues an event with its time, and returns at once.
    func receive(_ event: Event) {
        inbox.act { inbox in
            let now = clock.now
            if inbox.bytes > Self.byteLimit {
                (inbox.items, inbox.bytes) = ([(.gap, now)], 0)
                inbox.backlog.noteLoss(at: .nanoseconds(now.nanoseconds))
            } else if case .packet = event, let oldest = inbox.items.first?.time {
                let delay = Duration.nanoseconds(now.nanoseconds - oldest.nanoseconds)
                inbox.backlog.note(delay: delay, at: .nanoseconds(now.nanoseconds))
            }
            inbox.bytes += 64
            if case .packet(let packet) = event { inbox.bytes += packet.count }
            inbox.items.append((event, now))
        }
    }

    /// Whether packets arrive faster than the healer takes them.
    var isBehind: Bool { inbox.act { $0.backlog.isBehind(at: .nanoseconds(clock.now.nanoseconds)) } }

    func replace(by make: @escaping @Sendable (Instant) -> Healer?) async throws {
        try await Self.thread.offload { [self] in
            let new = make(clock.now)
            healer.act { $0 = new }
        }
    }

    /// Passes the queued events to the healer, and then calls `body`. Returns nil until a healer has started.
    @discardableResult
    func act<Result: Sendable>(_ body: @escaping @Sendable (inout Healer, Instant) -> Result) async throws -> Result? {
        try await Self.thread.offload { [self] in
            let (items, now) = inbox.act { ($0.take(), clock.now) }
            return healer.act { stored in
                guard var healer = stored.take() else { return nil }
                defer { stored = healer }
                for (event, time) in items {
                    switch event {
                    case .packet(let packet): healer.log(packet, at: time)
                    case .syncEnd(let packet): healer.noteEndOfSync(packet, at: time)
                    case .gap: healer.noteGap()
                    case .beat: healer.advance(to: time)
                    }
                }
                return body(&healer, now)
            }
        }
    }
}
