/// The pauses after large syncs that have broken off. Such a sync burdens its server, and the next one would probably fail, too.
struct SyncRests {
    private var failures = 0
    private var end: ContinuousClock.Instant?

    mutating func noteFailure(at now: ContinuousClock.Instant) {
        end = now + .seconds(5 << min(failures, 6))
        failures += 1
    }

    /// Returns the time until the next sync may begin.
    func rest(at now: ContinuousClock.Instant) -> Duration { max((end ?? now) - now, .zero) }
}
