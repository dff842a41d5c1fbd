import BINHealing
import BINMember
import BINMessages
import BINReplica
import BINSources
import BINTransport
import Scheduling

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
    /// The runtime of the healer and of its tasks.
    let runtime = EventThread.start()
    /// Rings when the healer must tick before its deadline.
    let alarm = Alarm()
    /// Learn of each tick.
    let ticks = Subscribers()
    private let healer = SharedValue<Healer?>(nil)
    private let inbox = SharedValue(Inbox())

    private static let byteLimit = 64 << 20
    /// The time for which a change waits for further ones, so that a busy server does not cause a tick for each packet.
    private static let gathering = Duration.milliseconds(50)

    /// Queues an event with its time, and returns at once.
    /// - Parameter isRoutine: whether it can wait for the next deadline.
    func receive(_ event: Event, isRoutine: Bool) {
        defer { if !isRoutine { wake() } }
        inbox.act { inbox in
            let now = clock.now
            if inbox.bytes > Self.byteLimit {
                inbox.items = [(.gap, now)]
                inbox.bytes = 0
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

    /// Lets the healer tick soon.
    func wake() { alarm.ring(at: .now + Self.gathering) }

    /// Shows the healer that the process runs, until the task is cancelled. This needs a thread that is never busy.
    func beat() async {
        await EventThread.start().run {
            repeat { receive(.beat, isRoutine: true) } while (try? await Task.wait(for: Polling.tick)) != nil
        }
    }

    /// Whether packets arrive faster than the healer takes them.
    var isBehind: Bool { inbox.act { $0.backlog.isBehind(at: .nanoseconds(clock.now.nanoseconds)) } }

    func replace(by make: @escaping @Sendable (Instant) -> Healer?) async throws {
        try Task.checkCancellation()
        await runtime.run {
            let new = make(clock.now)
            healer.act { $0 = new }
        }
    }

    /// Passes the queued events to the healer, and then calls `body`. Returns nil until a healer has started.
    @discardableResult
    func act<Result: Sendable>(_ body: @escaping @Sendable (inout Healer, Instant) -> Result) async throws -> Result? {
        try Task.checkCancellation()
        return await runtime.run {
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
