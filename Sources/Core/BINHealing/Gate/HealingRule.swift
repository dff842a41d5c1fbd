/// The five rules that each write of a record must pass (Spec/extensions/healing.md).
package enum HealingRule: CaseIterable, Sendable {
    /// An entry counts only if a running server holds it, or no log has had a gap since.
    case serversHoldTheTruth
    /// A removal that silence can explain is not carried from a server that was cut off.
    case timeoutsAreOpinions
    /// A state that has changed without a packet stays.
    case operatorWins
    /// A write hits only the record that it means, and is tried at most three times.
    case exactWrites
    /// Nothing is written while the evidence about it is incomplete.
    case restraintInDoubt
}

/// The evidence on which a write rests.
package enum Justification: Hashable, Sendable {
    /// The running server of this node has that state.
    case held(by: Int32)
    /// No log has had a gap since the state was last seen.
    case completeLogs
    /// A log has the end of this very version.
    case loggedEnd
    /// The setting `restore` permits it.
    case restore
    /// The operator has named this node as right.
    case order(following: Int32)
    /// The server has missed a packet of the cluster protocol. No record changes.
    case missedPacket

    var holder: Int32? { if case .held(let node) = self { node } else { nil } }
}

/// The reason why a difference is left alone.
package enum Restraint: String, CaseIterable, Sendable {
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

    /// Whether the write can become possible without another snapshot of the own server.
    var isTransient: Bool {
        switch self {
        case .awaitsSnapshot, .awaitsLog, .awaitsSync, .awaitsReplacement, .awaitsRetry, .unknownFlags, .ownerLacks,
            .awaitsWitness, .unknownOwner:
            true
        case .unlogged, .noHolder, .mayHaveEnded, .timeout, .operatorChange, .ambiguous, .refused, .removalLimit,
            .alreadyEnded, .serving, .contradicted, .failedProbe, .disabledLink:
            false
        }
    }
}
