/// The comparisons of one kind of records with one other node. It does no I/O and reads no clock.
///
/// Nodes are read at different moments, and each lets records expire by its own clock. So a difference counts only if every
/// comparison has shown it for ``settling``. It then lasts until a comparison lacks it. A copy from logs is only as right as their
/// order, so a difference with it must also outlast a new reading of its server (AG-20).
package struct PeerComparison: Sendable {
    package static let settling = Duration.seconds(8)
    /// How long differences outlive the latest comparison. Phones register again or expire meanwhile.
    private static let memory = Duration.seconds(600)

    /// Why the result is not proved at present; nil if it is.
    package private(set) var obstacle: ComparisonObstacle? = .unsettled
    /// The time of the latest comparison; nil if there was none, or its result is forgotten.
    package private(set) var latest: Duration?
    /// The differences of the latest comparison, each with the time of the first one that showed it.
    private var firstSeen: [DigestWalk.Difference: Duration] = [:]
    /// The time up to which a reading has confirmed the differences; nil if they need none.
    private var confirmedUntil: Duration?
    /// The time of the first comparison since the latest failure.
    private var start: Duration?

    package init() {}

    /// Whether the latest comparison has succeeded, and has found no difference.
    package var isEqual: Bool { obstacle == nil && firstSeen.isEmpty }

    /// The differences that count.
    package var lasting: [DigestWalk.Difference] {
        firstSeen.filter { (latest ?? $1) - $1 >= Self.settling && $1 <= confirmedUntil ?? $1 }.map(\.key)
    }

    /// The start of the oldest difference that two comparisons have shown, and no reading has confirmed; nil for none.
    package var unconfirmedSince: Duration? {
        firstSeen.values.filter { $0 < latest ?? $0 && $0 > confirmedUntil ?? $0 }.min()
    }

    /// Returns whether the latest comparison has shown a difference, even one that does not count yet.
    package func has(_ difference: DigestWalk.Difference) -> Bool { firstSeen[difference] != nil }

    /// - Parameters:
    ///   - readAt: the time since which each copy from logs has been read anew; nil if both copies follow the traffic.
    ///   - now: the time on a clock that is never set.
    package mutating func note(_ differences: [DigestWalk.Difference], readAt: Duration? = nil, at now: Duration) {
        // Confirmed differences stay confirmed when a copy switches from the traffic to the logs.
        let counted = lasting.compactMap { firstSeen[$0] }.max()
        confirmedUntil = readAt.map { max($0, counted ?? $0) }
        firstSeen = Dictionary(differences.map { ($0, firstSeen[$0] ?? now) }) { first, _ in first }
        latest = now
        start = start ?? now
        if let since = unconfirmedSince, now - since >= Self.settling {
            obstacle = .unconfirmed
        } else if differences.isEmpty || now - (start ?? now) >= Self.settling {
            obstacle = nil
        } else if obstacle != nil {
            obstacle = .unsettled
        }
    }

    package mutating func noteFailure(_ reason: ComparisonObstacle, at now: Duration) {
        obstacle = reason
        start = nil
        let kept = now - (latest ?? now) < Self.memory ? Set(lasting) : []
        firstSeen = firstSeen.filter { kept.contains($0.key) }
        if kept.isEmpty { latest = nil }
    }
}
