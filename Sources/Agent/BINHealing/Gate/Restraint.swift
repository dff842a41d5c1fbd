/// The reason why a difference is left alone.
package enum Restraint: String, CaseIterable, Error {
    case awaitsSnapshot = "awaits-snapshot"
    case awaitsLog = "awaits-log"
    case awaitsSync = "awaits-sync"
    case awaitsReplacement = "awaits-replacement"
    case awaitsRetry = "awaits-retry"
    case unknownFlags = "unknown-flags"
    case unlogged
    case ownerLacks = "owner-lacks"
    case noHolder = "no-holder"
    case mayHaveEnded = "may-have-ended"
    case timeout
    case operatorChange = "operator"
    case ambiguous
    case refused
    case removalLimit = "removal-limit"
    case awaitsWitness = "awaits-witness"
    case unknownOwner = "unknown-owner"
    case alreadyEnded = "already-ended"
    case serving
    case contradicted
    case failedProbe = "failed-probe"
    case disabledLink = "disabled-link"
    case noWitness = "no-witness"
    case untagged
    case laterRefresh = "later-refresh"
    case contactLimit = "contact-limit"
    case unreadable

    /// Whether the write can become possible without another snapshot of the own server.
    var isTransient: Bool {
        switch self {
        case .awaitsSnapshot, .awaitsLog, .awaitsSync, .awaitsReplacement, .awaitsRetry, .unknownFlags, .ownerLacks,
            .awaitsWitness,
            .unknownOwner, .noWitness:
            true
        case .unlogged, .noHolder, .mayHaveEnded, .timeout, .operatorChange, .ambiguous, .refused, .removalLimit,
            .alreadyEnded, .serving, .contradicted, .failedProbe, .disabledLink, .laterRefresh, .contactLimit,
            .untagged, .unreadable:
            false
        }
    }
}
