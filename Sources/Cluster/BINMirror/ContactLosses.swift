import Scheduling

/// Tells the loss of contacts by the servers from the phones that leave during any gap.
struct ContactLosses: Sendable {
    /// How long a loss is reported. An alert has fired by then.
    private static let memory = Duration.seconds(900)

    private var latest: (count: Int, time: TimePoint)?

    /// Notes the result of a sync. It is a loss if more than a tenth of the contacts are gone, and all or more than ten.
    mutating func note(swept: Int, survivors: Int, at now: TimePoint) {
        if survivors <= 0 || (swept > 10 && swept * 9 > survivors) { latest = (swept, now) }
    }

    func count(at now: TimePoint) -> Int {
        latest.map { now - $0.time < Self.memory ? $0.count : 0 } ?? 0
    }
}
