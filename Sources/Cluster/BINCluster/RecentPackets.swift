import BINMessages

/// Limits how often an identical packet is relayed, to stop loops (RX-10). A few repetitions are normal, for example
/// when a node reports the same value twice.
struct RecentPackets: Hashable, Sendable {
    private struct Entry: Hashable {
        var digest: UInt64
        var at: Int64
        var passes: Int
    }

    private var entries: [Entry] = []
    private var next = 0
    private let memory: Int64
    private let limit: Int

    /// The maximum number of stored packets. Above it, new packets replace the oldest ones.
    static let capacity = 1024

    init(memory: Duration, limit: Int) {
        self.memory = memory.wholeNanoseconds
        self.limit = Swift.max(1, limit)
    }

    /// Counts a packet, and returns whether it may be relayed. A peer that forges the digest of a packet can hold that back.
    mutating func allows(_ digest: UInt64, at now: Instant) -> Bool {
        if let index = entries.firstIndex(where: { $0.digest == digest }) {
            if now.nanoseconds.adding(-entries[index].at) >= memory {
                entries[index].at = now.nanoseconds
                entries[index].passes = 0
            }
            guard entries[index].passes < limit else { return false }
            entries[index].passes += 1
            return true
        }
        let entry = Entry(digest: digest, at: now.nanoseconds, passes: 1)
        if entries.count < RecentPackets.capacity {
            entries.append(entry)
        } else {
            entries[next] = entry
            next = (next + 1) % RecentPackets.capacity
        }
        return true
    }
}
