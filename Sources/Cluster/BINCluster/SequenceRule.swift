import BINMessages

/// Decides whether an update is new (CL-22). Each node has one rule per kind of update.
///
/// An update is new if its number or its time is higher than that of the last accepted update. The rule forgets this
/// update after ``lifetime``, or when the link comes up again. Otherwise, a wrong, high number could block all later
/// updates (RX-11).
struct SequenceRule: Hashable, Sendable {
    /// The time after which the last number is forgotten, in nanoseconds.
    static let lifetime: Int64 = 60_000_000_000
    /// The maximum travel time of an update, in nanoseconds. When the link comes up, an update accepted within this
    /// time is not forgotten, because the node may have sent it after its restart.
    static let transit: Int64 = 5_000_000_000

    private(set) var sequence: Int32 = -1
    private(set) var timestamp: Int32 = 0
    private var acceptedAt: Int64?
    private var lastZero: Int32?

    /// Whether an update with this sequence number and time is new.
    func accepts(_ sequence: Int32, _ timestamp: Int32, at now: Instant) -> Bool {
        guard let acceptedAt, now.nanoseconds.adding(-acceptedAt) < SequenceRule.lifetime else { return true }
        if timestamp > self.timestamp { return true }
        // After a restart, updates are numbered from 0 again. The time can still be the second of the last update.
        if sequence == 0, let lastZero, timestamp > lastZero { return true }
        // Subtracts with overflow, because the sequence number wraps around.
        return sequence &- self.sequence > 0
    }

    mutating func store(_ sequence: Int32, _ timestamp: Int32, at now: Instant) {
        self.sequence = sequence
        self.timestamp = timestamp
        acceptedAt = now.nanoseconds
        if sequence == 0 { lastZero = timestamp }
    }

    /// Forgets the last number when the link comes up again, because the node may have restarted.
    mutating func linkCameUp(at now: Instant) {
        guard let acceptedAt, now.nanoseconds.adding(-acceptedAt) >= SequenceRule.transit else { return }
        self = SequenceRule()
    }
}
