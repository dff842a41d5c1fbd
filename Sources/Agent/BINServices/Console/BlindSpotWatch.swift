import BINAnalysis
import BINCapture

/// Chooses the blind spots that are worth a line in a log. Each start and each interruption causes short ones.
struct BlindSpotWatch {
    private var spots: [String: (since: CaptureTime, isReported: Bool)] = [:]

    /// The time for which a blind spot must last, in seconds.
    private let delay: Double

    init(delay: Double) { self.delay = delay }

    /// Returns the spots that have lasted long enough by now, each once.
    mutating func update(_ present: [String], at time: CaptureTime) -> [String] {
        spots = Dictionary(present.map { ($0, spots[$0] ?? (time, false)) }) { first, _ in first }
        let due = spots.filter { !$1.isReported && time.seconds(since: $1.since) >= delay }.keys.sorted()
        for spot in due { spots[spot]?.isReported = true }
        return due
    }
}
