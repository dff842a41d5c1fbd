/// The last count that each peer sent for one profile or pipe, with the time of arrival.
struct PeerCounts: Sendable {
    private struct Slot {
        var peer: Int32
        var count: Int32
        var arrival: ReplicaTime
    }

    private var slots: [Slot] = []

    /// The maximum number of peers. Real clusters are much smaller.
    static let limit = 1024

    /// Replaces the count of a peer. Returns the previous count (0 for a new peer), or nil if there are too many peers.
    mutating func set(_ peer: Int32, _ count: Int32, at now: ReplicaTime) -> Int32? {
        if let index = slots.firstIndex(where: { $0.peer == peer }) {
            defer { slots[index] = Slot(peer: peer, count: count, arrival: now) }
            return slots[index].count
        }
        guard slots.count < PeerCounts.limit else { return nil }
        slots.append(Slot(peer: peer, count: count, arrival: now))
        return 0
    }

    /// Notes that a peer has repeated its count. Returns false, and changes nothing, if it had another one or none.
    @inline(__always)
    mutating func renew(_ peer: Int32, _ count: Int32, at now: ReplicaTime) -> Bool {
        guard let index = slots.firstIndex(where: { $0.peer == peer }), slots[index].count == count else {
            return false
        }
        slots[index].arrival = now
        return true
    }

    /// Returns the count of a peer; nil if it has none that is at most `expiry` milliseconds old.
    func count(of peer: Int32, at now: ReplicaTime, expiry: UInt64) -> Int32? {
        slots.first { $0.peer == peer && $0.arrival.advanced(by: expiry) >= now }?.count
    }

    /// Returns the sum of the counts that are at most `expiry` milliseconds old.
    func sum(at now: ReplicaTime, expiry: UInt64) -> Int {
        var sum = 0
        for slot in slots where slot.arrival.advanced(by: expiry) >= now { sum += Int(max(0, slot.count)) }
        return sum
    }

    func counts(at now: ReplicaTime, expiry: UInt64) -> [Int32: Int] {
        var counts: [Int32: Int] = [:]
        for slot in slots where slot.arrival.advanced(by: expiry) >= now {
            counts[slot.peer] = Int(max(0, slot.count))
        }
        return counts
    }

    func hasExpired(at now: ReplicaTime, expiry: UInt64) -> Bool {
        slots.contains { $0.arrival.advanced(by: expiry) < now }
    }

    mutating func forget(at now: ReplicaTime, expiry: UInt64) {
        slots.removeAll { $0.arrival.advanced(by: expiry) < now }
    }
}
