/// Tells from the ticks of a process whether it has just been suspended. The caller passes the time.
///
/// The packets of the pause are still unread then. If reading them takes long, ``Backlog`` shows that.
package struct Suspension: Sendable {
    private var latestTick: Duration?
    private var end = Duration.zero

    /// The shortest pause that counts, and the time for catching up. ``Backlog`` notices a delay within that time.
    private static let patience = Duration.seconds(3)

    package init() {}

    /// - Parameter now: the time on a clock that is never set.
    package mutating func tick(at now: Duration) {
        if isTickOverdue(at: now) { end = now + Self.patience }
        latestTick = now
    }

    /// Returns whether a pause has just ended, even before the next tick.
    package func isRecent(at now: Duration) -> Bool { now < end || isTickOverdue(at: now) }

    private func isTickOverdue(at now: Duration) -> Bool { now - (latestTick ?? now) > Self.patience }
}
