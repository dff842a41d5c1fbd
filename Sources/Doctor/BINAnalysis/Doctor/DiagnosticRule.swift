/// A kind of trouble that can be recognised in an ``ObservedCluster``.
///
/// To add a rule, declare it in `Rules/`, add it to ``all``, and add a recording to `Tests/Corpus/faults/`.
public struct DiagnosticRule: Sendable {
    /// The findings of a rule that planned work on a server explains, so that they cause no alarm.
    enum Drain {
        case explainsNothing
        /// Those that name the drained server, or its agent.
        case explainsOwnHost
        /// Those that describe how its stop or start affects its peers. They may name either side.
        case explainsPeers
    }

    /// The backups that cannot take over while a rule has a fault.
    enum TakeoverEffect {
        /// None. A takeover may even be the remedy.
        case unaffected
        case hindersNamedServer
        /// All, because the node that a difference names need not be the one that is wrong.
        case hindersAll
    }

    /// The content of the summaries of a rule.
    package enum Summary: Sendable {
        /// They name only nodes, addresses, tags and numbers, so a report for support may quote them.
        case plain
        /// They can name users or customers, or quote a file.
        case confidential
    }

    package enum Trait: Sendable {
        /// The findings show that a link fails, but not why.
        case linkSymptom
        /// Any failed link brings these findings about. They show by themselves if they outlast it.
        case linkEffect
        /// Each agent makes these findings about itself, mostly from a configuration that all agents share.
        case ofEachAgent
        /// The findings concern a server or its host, and so are the same in all its clusters.
        case ofServerItself
        /// The findings tell of past events. In a live cluster, they end soon after the latest one.
        case ofPast
        /// The findings tell of a risk that can last for years, so they change no exit status.
        case advice
        /// A sync brings nothing while the fault lasts.
        case blocksSyncs
        /// Packets, reports of servers and files can each show the same fault.
        case hasSeveralSources
    }

    /// A short name such as `node-down`, which never changes.
    public let name: String
    /// The explanation for `--explain`: cause, recognition, consequences and remedy.
    public let explanation: String
    let drain: Drain
    let takeover: TakeoverEffect
    package let summary: Summary
    package let traits: Set<Trait>
    /// Whether the rule concludes from a missing packet. It then needs both directions, and one server for each id.
    let needsAnswers: Bool
    /// Whether the remedy is a restart of a node that has data.
    let needsRestart: Bool
    /// Returns the rules whose findings are consequences of this one. They are not reported at the same nodes.
    /// Two rules can name each other, so the list cannot be built together with the rule.
    let consequences: @Sendable () -> [DiagnosticRule]
    /// Returns the findings in a cluster, the most harmful first.
    let findings: @Sendable (ObservedCluster) -> [Finding]

    init(
        _ name: String, drain: Drain, takeover: TakeoverEffect, summary: Summary, traits: Set<Trait>,
        needsAnswers: Bool = false, needsRestart: Bool = false,
        consequences: @autoclosure @escaping @Sendable () -> [DiagnosticRule] = [], explanation: String,
        findings: @escaping @Sendable (ObservedCluster) -> [Finding]
    ) {
        self.name = name
        self.drain = drain
        self.takeover = takeover
        self.summary = summary
        self.traits = traits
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
            .lostVariables, .unreadableRecords,
            .syncDropsCalls, .prematureAoRRemoval, .foreignChanges, .lostUpdates, .wrongKey, .silentAgent,
            .missingLoopbackNode, .failedCommand, .failedCheck, .tagActiveNowhere, .tagActiveTwice, .missingAddress,
            .contestedAddress, .duplicateAddress, .unreachableAddress, .unprobedServer, .callsCountedTwice,
            .differentPipeLimits, .fullPipe, .disputedGateway, .clocksDiffer,
            .notSynced, .emptySeed, .differentData, .differentRows, .passingDifference, .unregisteredTrunks,
            .failoverStopped,
            .healingStopped, .mirrorStopped, .scriptStateStopped, .failedDuty, .storageFailure, .failedNotification,
            .blockedRestart, .lostConnections, .declaredOwner, .knownBugs,
        ] + fileRules

    private static let byName: [String: DiagnosticRule] = Dictionary(all.map { ($0.name, $0) }) { first, _ in first }

    /// Returns the rule with a name.
    package static func named(_ name: String) -> DiagnosticRule? { byName[name] }

    func isSame(as other: DiagnosticRule) -> Bool { name == other.name }
}

extension Finding {
    package func isOf(_ rule: DiagnosticRule) -> Bool { self.rule == rule.name }

    /// The rule of this finding; nil if only a later version of the agent has it.
    var knownRule: DiagnosticRule? { .named(rule) }

    package func has(_ trait: DiagnosticRule.Trait) -> Bool { knownRule?.traits.contains(trait) == true }
}
