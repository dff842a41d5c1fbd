import BINTransport
import Scheduling

/// The pauses after large syncs that have broken off. Such a sync burdens its server, and the next one would probably fail, too.
struct SyncRests {
    private var backoff = Backoff(initial: .seconds(10), maximum: .seconds(320))
    private var end: TimePoint?

    mutating func noteFailure(at now: TimePoint) {
        var random = SystemRandomNumberGenerator()
        end = now + backoff.next(using: &random)
    }

    /// Returns the time until the next sync may begin.
    func rest(at now: TimePoint) -> Duration { max((end ?? now) - now, .zero) }
}
