import BINFailover
import BINMessages

/// Keeps the sharing tag `vip` of an OpenSIPS server in step with a lock, for example one in Consul.
struct LockedTag {
    var keeper = TagKeeper(1, tags: ["vip"], TagKeeper.Timing(lease: .seconds(10)))
    /// Makes the tag active on the server, with the management command `clusterer_shtag_set_active`.
    var activate: () -> Void
    /// Makes the server give up the tag, with `deactivate(tag:on:)` of a `ClusterNode`.
    var deactivate: () -> Void
    /// Tries to get the lock, or stops trying.
    var compete: (Bool) -> Void
    var releaseLock: () -> Void

    /// Calls a method of the keeper, then does what the keeper asks for.
    mutating func update(at now: Instant, _ call: (inout TagKeeper) -> Void) {
        call(&keeper)
        while !keeper.actions.isEmpty {
            switch keeper.actions.removeFirst() {
            case .activate(let tag, _):
                activate()
                keeper.activationEnded(tag, at: now)
            case .fence: deactivate()
            case .setCandidate(_, let isCandidate): compete(isCandidate)
            case .giveUp: releaseLock()
            case .started, .ended, .readinessChanged, .disobeyed: break  // Worth a line in the log.
            }
        }
    }
}
