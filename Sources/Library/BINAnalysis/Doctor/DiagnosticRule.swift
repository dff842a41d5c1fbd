/// A kind of trouble that can be recognised in an ``ObservedCluster``.
///
/// Each rule has a file in `Rules/`. To add one, write the file, add the rule to ``all``, and add a recording to
/// `Tests/Corpus/faults/`.
public struct DiagnosticRule: Sendable {
    /// A short name such as `node-down`, which never changes.
    public let name: String
    /// The explanation for `--explain`: cause, recognition, consequences and remedy.
    public let explanation: String
    /// Whether the rule concludes from a missing packet. It then needs both directions, and one server for each id.
    let needsAnswers: Bool
    /// Whether the remedy is a restart of a node that has data.
    let needsRestart: Bool
    /// The names of rules whose findings are consequences of this one. They are not reported at the same nodes.
    let consequences: Set<String>
    /// Returns the findings in a cluster, the most harmful first.
    let findings: @Sendable (ObservedCluster) -> [Finding]

    init(
        _ name: String, needsAnswers: Bool = false, needsRestart: Bool = false, consequences: Set<String> = [],
        explanation: String,
        findings: @escaping @Sendable (ObservedCluster) -> [Finding]
    ) {
        self.name = name
        self.needsAnswers = needsAnswers
        self.needsRestart = needsRestart
        self.explanation = explanation
        self.consequences = consequences
        self.findings = findings
    }

    /// All rules. Causes come before their consequences.
    public static let all: [DiagnosticRule] =
        [
            .duplicateNodeID, .wrongClusterID, .restartLoop, .outOfMemory, .blockedWorkers, .disabledNode, .smallMTU,
            .twoAddresses, .droppedConnection, .flappingNode, .nodeDown, .silentServer, .wrongURL, .oneWayLink,
            .brokenLink, .stalledLink, .halfConfiguredNode, .stuckLink, .muteNode, .missingLink, .failedConnection,
            .unansweredPing, .capabilityDisabled, .noSeed, .incompatibleReleases, .syncOverrun, .capabilityMissing,
            .differentAoRFormat, .differentSettings, .wrongSetting, .unusableSocket, .foreignDialogSocket,
            .syncDropsCalls, .prematureAoRRemoval, .foreignChanges, .lostUpdates, .wrongKey, .silentAgent,
            .missingLoopbackNode, .failedCommand, .failedCheck, .tagActiveNowhere, .tagActiveTwice, .missingAddress,
            .contestedAddress, .duplicateAddress, .unreachableAddress, .unprobedServer, .callsCountedTwice,
            .differentPipeLimits, .fullPipe, .disputedGateway, .clocksDiffer,
            .notSynced, .emptySeed, .differentData, .differentRows, .passingDifference, .unregisteredTrunks,
            .failoverStopped,
            .healingStopped, .mirrorStopped, .scriptStateStopped, .failedDuty, .storageFailure, .failedNotification,
        ] + fileRules

    /// Returns the rule with a name.
    public static func named(_ name: String) -> DiagnosticRule? { all.first { $0.name == name } }
}

extension Finding {
    package func isOf(_ rule: DiagnosticRule) -> Bool { self.rule == rule.name }
}
