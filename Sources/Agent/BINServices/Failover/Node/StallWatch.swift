import BINMessages

/// Notices that the process has stood still, by the gaps between its steps (FO-20).
struct StallWatch: Sendable {
    private let lease: Duration
    private var latestStep: Instant?
    private var stallEnd: Instant?

    init(lease: Duration) { self.lease = lease }

    mutating func noteStep(at now: Instant) {
        if latestStep.map({ $0.advanced(by: lease / 2) < now }) == true { stallEnd = now }
        latestStep = now
    }

    /// Returns whether a stall can have cost the lease that has just run out.
    func hasJustStalled(at now: Instant) -> Bool { hasStalled(within: lease / 2, of: now) }

    /// Returns whether this process has stalled recently. It would then be no better than an owner that stalls.
    func isUnsteady(at now: Instant) -> Bool { hasStalled(within: lease * 150, of: now) }

    private func hasStalled(within period: Duration, of now: Instant) -> Bool {
        stallEnd.map { now < $0.advanced(by: period) } ?? false
    }
}
