/// Tells from the ticks of a process whether it has just been suspended. The caller passes the time.
///
/// The packets of the pause are still unread then. If reading them takes long, ``Backlog`` shows that.
package struct Suspension: Sendable {
    private var latestTick: Duration?
    private var end = Duration.zero
    private let limit: Duration
    private let aftermath: Duration

    /// - Parameters:
    ///   - limit: a longer time between two ticks counts as a pause.
    ///   - aftermath: how long a pause counts as recent. ``Backlog`` notices a delay within the default.
    package init(longerThan limit: Duration = .seconds(3), recentFor aftermath: Duration = .seconds(3)) {
        (self.limit, self.aftermath) = (limit, aftermath)
    }

    /// - Parameter now: the time on a clock that is never set.
    package mutating func tick(at now: Duration) {
        if isTickOverdue(at: now) { end = now + aftermath }
        latestTick = now
    }

    /// Returns whether a pause has just ended, even before the next tick.
    package func isRecent(at now: Duration) -> Bool { now < end || isTickOverdue(at: now) }

    private func isTickOverdue(at now: Duration) -> Bool { now - (latestTick ?? now) > limit }
}
