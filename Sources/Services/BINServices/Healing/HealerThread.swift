import BINHealing
import BINMember
import BINMessages
import NIOPosix

/// A ``Healer`` on a thread of its own. A large comparison then delays neither the agent's member nor its leases.
final class HealerThread: Sendable {
    private struct Inbox {
        /// The packets of the server with their times of arrival, and nil for each gap.
        var items: [(packet: [UInt8]?, time: Instant)] = []
        var bytes = 0
    }

    let clock = NodeClock()
    private let healer = SharedValue<Healer?>(nil)
    private let inbox = SharedValue(Inbox())

    private static let byteLimit = 64 << 20
    private static let thread = {
        let pool = NIOThreadPool(numberOfThreads: 1)
        pool.start()
        return pool
    }()

    /// Takes a packet of the server, or nil for a gap. Returns at once.
    func receive(_ packet: [UInt8]?) {
        inbox.act { inbox in
            if inbox.bytes > Self.byteLimit { inbox = Inbox(items: [(nil, clock.now)]) }
            inbox.bytes += 64 + (packet?.count ?? 0)
            inbox.items.append((packet, clock.now))
        }
    }

    func replace(by make: @escaping @Sendable (Instant) -> Healer?) async throws {
        try await Self.thread.runIfActive { [self] in
            let new = make(clock.now)
            healer.act { $0 = new }
        }
    }

    /// Calls `body` after the healer has got all packets so far. Returns nil if there is no healer.
    @discardableResult
    func act<Result: Sendable>(_ body: @escaping @Sendable (inout Healer, Instant) -> Result) async throws -> Result? {
        try await Self.thread.runIfActive { [self] in
            let items = inbox.act { exchange(&$0, with: Inbox()).items }
            return healer.act { stored in
                guard var healer = stored.take() else { return nil }
                defer { stored = healer }
                for (packet, time) in items {
                    if let packet { healer.log(packet, at: time) } else { healer.noteGap() }
                }
                return body(&healer, clock.now)
            }
        }
    }
}
