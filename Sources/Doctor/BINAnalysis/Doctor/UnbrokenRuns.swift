import BINCapture

/// The periods in which a server is known to have run. A reload resets its update counters just as a restart does (CL-87).
struct UnbrokenRuns: Sendable {
    private var periods: [ClosedRange<CaptureTime>] = []

    mutating func note(from start: CaptureTime, to end: CaptureTime) {
        guard start <= end else { return }
        var period = start...end
        if let last = periods.last, last.overlaps(period) {
            period = min(start, last.lowerBound)...max(end, last.upperBound)
            periods.removeLast()
        }
        periods = periods.suffix(15) + [period]
    }

    /// Returns whether a first update lies inside a run. The margins allow for updates that other nodes pass on.
    func excludesStart(at time: CaptureTime) -> Bool {
        periods.contains { time.seconds(since: $0.lowerBound) > 5 && time.seconds(since: $0.upperBound) < 1 }
    }
}
