/// A token bucket: allows an event `burst` times at once, and one more time after each interval.
package struct RateLimit: Hashable, Sendable {
    /// The time after which one more event is allowed, in nanoseconds.
    private let interval: Int64
    private let burst: Int64
    /// The time at which a whole burst is allowed again, in nanoseconds; nil before the first event.
    private var fullAt: Int64?

    package init(interval: Duration, burst: Int64 = 1) {
        self.interval = Swift.max(1, interval.wholeNanoseconds)
        self.burst = Swift.max(1, burst)
    }

    /// Returns whether the event may happen now. If so, counts it.
    package mutating func allows(at now: Instant) -> Bool {
        let full = Swift.max(fullAt ?? now.nanoseconds, now.nanoseconds)
        let (allowance, overflow) = interval.multipliedReportingOverflow(by: burst - 1)
        guard overflow || full.adding(-now.nanoseconds) <= allowance else { return false }
        fullAt = full.adding(interval)
        return true
    }
}
