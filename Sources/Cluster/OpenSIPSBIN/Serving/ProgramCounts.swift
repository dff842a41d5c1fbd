/// The counts of all programs. Servers know the agents as one node, which sends their sums. It does no I/O and reads no clock.
struct ProgramCounts: Sendable {
    private var entries: [[String]: [String: (count: OwnCount, until: Duration)]] = [:]
    private var total = 0
    /// No count ends before this time.
    private var earliest: Duration?

    /// How long a count lasts unless it is repeated. Servers keep those of a node as long (DL-30).
    private static let lifetime = Duration.seconds(10)
    private static let limit = 100_000

    /// Returns the sum of all programs; nil if there are too many counts.
    mutating func set(_ count: OwnCount, of program: String, at now: Duration) -> OwnCount? {
        let isNew = entries[count.key]?[program] == nil
        guard !isNew || count.isZero || total < Self.limit else { return nil }
        entries[count.key, default: [:]][program] = count.isZero ? nil : (count, now + Self.lifetime)
        earliest = earliest ?? now + Self.lifetime
        total += (count.isZero ? 0 : 1) - (isNew ? 0 : 1)
        return sum(like: count)
    }

    /// Forgets old counts, and returns the sums that have changed.
    mutating func expire(at now: Duration) -> [OwnCount] {
        guard earliest.map({ $0 < now }) == true else { return [] }
        let old = entries.values.joined().filter { $0.value.until < now }
        defer { earliest = entries.values.joined().lazy.map(\.value.until).min() }
        return old.compactMap { set($0.value.count.with(count: 0), of: $0.key, at: now) }
    }

    private mutating func sum(like count: OwnCount) -> OwnCount {
        let counts = entries[count.key]?.values.map(\.count.count) ?? []
        if counts.isEmpty { entries[count.key] = nil }
        return count.with(count: counts.reduce(0, +))
    }
}
