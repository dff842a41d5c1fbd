/// Computes random waits between attempts to connect, so that the peers of a restarted server do not all return at
/// once. The maximum wait doubles with each attempt.
public struct Backoff: Hashable, Sendable {
    /// The maximum wait before the second attempt.
    public var initial: Duration = .milliseconds(100)
    /// The maximum wait before any attempt.
    public var maximum: Duration = .seconds(10)
    /// A connection that lasts this long resets the wait to ``initial``.
    public var resetAfter: Duration = .seconds(5)
    private var attempt = 0

    public init(initial: Duration = .milliseconds(100), maximum: Duration = .seconds(10)) {
        self.initial = initial
        self.maximum = maximum
    }

    /// Returns a random wait between 50% and 100% of the current maximum wait, and doubles this maximum.
    public mutating func next(using random: inout some RandomNumberGenerator) -> Duration {
        let limit = Swift.min(maximum, initial * (1 << Swift.min(attempt, 30)))
        attempt += 1
        return limit * Double.random(in: 0.5...1, using: &random)
    }

    public mutating func reset() { attempt = 0 }
}
