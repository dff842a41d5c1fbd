import BINMessages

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
    public static let all: [DiagnosticRule] = [
        .duplicateNodeID, .wrongClusterID, .restartLoop, .flappingNode, .nodeDown, .silentServer, .wrongURL,
        .oneWayLink, .brokenLink, .stalledLink, .halfConfiguredNode, .stuckLink, .muteNode, .missingLink,
        .capabilityDisabled, .noSeed, .incompatibleReleases, .syncOverrun, .capabilityMissing, .differentAoRFormat,
        .differentSettings, .foreignDialogSocket, .syncDropsCalls, .prematureAoRRemoval, .lostUpdates,
        .tagActiveNowhere, .tagActiveTwice, .callsCountedTwice, .differentPipeLimits, .fullPipe, .disputedGateway,
        .clocksDiffer, .notSynced, .differentData,
    ]

    /// Returns the rule with a name.
    public static func named(_ name: String) -> DiagnosticRule? { all.first { $0.name == name } }
}

extension ObservedCluster {
    /// Returns the findings, the most harmful first. Leaves out the consequences of other findings.
    public func findings(by rules: [DiagnosticRule] = DiagnosticRule.all) -> [Finding] {
        var found: [(rule: DiagnosticRule, finding: Finding)] = []
        let (guests, partlySeen) = (guests, isCaptured ? partlySeen : [])
        for rule in rules {
            for var finding in rule.findings(self) where finding.place.nodes.isDisjoint(with: guests) {
                if rule.needsAnswers {
                    guard sharedIDs.isEmpty, coverage.showsAnswers(at: finding.place) else { continue }
                    if !partlySeen.isDisjoint(with: finding.place.nodes) {
                        finding.addToRemedy(
                            "The capture lacks some links of this node, so the cause is uncertain. Record on that node, too."
                        )
                    }
                }
                if rule.needsRestart {
                    finding.addToRemedy("A restart loses the phones and calls that no other node has.")
                }
                finding.evidence.sort { $0.time < $1.time }
                if isHealed { finding.preferHealing() }
                finding.spellCalls(for: releases(at: finding.place))
                let isConsequence = found.contains { cause in
                    let (nodes, others) = (finding.place.nodes, cause.finding.place.nodes)
                    // A cause without a node concerns one capability on all nodes.
                    let isEverywhere = others.isEmpty && finding.place.capability == cause.finding.place.capability
                    let explains =
                        !finding.namesCause && cause.finding.severity > .notice && cause.rule.name != rule.name
                    return (explains || cause.rule.consequences.contains(rule.name))
                        && (nodes.isEmpty || isEverywhere || !nodes.isDisjoint(with: others))
                }
                if !isConsequence || finding.outlastsCause { found.append((rule, finding)) }
            }
        }
        // Keeps the order of the rules among findings of the same severity.
        return Finding.Severity.allCases.reversed().flatMap { severity in
            found.map(\.finding).filter { $0.severity == severity }
        }
    }

    /// Returns the releases of the servers at a place, or of all servers if packets tell nothing about those.
    private func releases(at place: Finding.Place) -> ReleaseSet {
        func known(_ ids: some Sequence<Int32>) -> ReleaseSet {
            ids.compactMap { nodes[$0]?.releases }.filter { $0 != .all }.reduce(ReleaseSet()) { $0.union($1) }
        }
        let own = known(place.node.map { [$0] } ?? place.nodes)
        return own.isEmpty ? known(Set(ids).subtracting(guests)) : own
    }
}
