import BINTransport

/// The pauses after large syncs that have broken off. Such a sync burdens its server, and the next one would probably fail, too.
struct SyncRests {
    private var backoff = Backoff(initial: .seconds(10), maximum: .seconds(320))
    private var end: ContinuousClock.Instant?

    mutating func noteFailure(at now: ContinuousClock.Instant) {
        var random = SystemRandomNumberGenerator()
        end = now + backoff.next(using: &random)
    }

    /// Returns the time until the next sync may begin.
    func rest(at now: ContinuousClock.Instant) -> Duration { max((end ?? now) - now, .zero) }
}
