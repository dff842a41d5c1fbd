/// A kind of trouble that can be recognised in an ``ObservedCluster``.
///
/// Each rule has a file in `Rules/`. To add one, write the file, add the rule to ``all``, and add a recording to
/// `Tests/Corpus/faults/`.
public struct DiagnosticRule: Sendable {
    /// A short name such as `node-down`, which never changes.
    public let name: String
    /// The explanation for `--explain`: cause, recognition, consequences and remedy.
    public let explanation: String
    /// The names of rules whose findings are consequences of this one. They are not reported at the same nodes.
    let consequences: Set<String>
    /// Returns the findings in a cluster, the most harmful first.
    let findings: @Sendable (ObservedCluster) -> [Finding]

    init(
        _ name: String, consequences: Set<String> = [], explanation: String,
        findings: @escaping @Sendable (ObservedCluster) -> [Finding]
    ) {
        self.name = name
        self.explanation = explanation
        self.consequences = consequences
        self.findings = findings
    }

    /// All rules. Causes come before their consequences.
    public static let all: [DiagnosticRule] = [
        .wrongClusterID, .flappingNode, .nodeDown, .silentServer, .wrongURL, .oneWayLink, .brokenLink, .stalledLink,
        .halfConfiguredNode, .stuckLink,
        .missingLink, .noSeed, .incompatibleReleases, .syncOverrun, .capabilityMissing, .differentAoRFormat,
        .foreignDialogSocket,
        .prematureAoRRemoval, .lostUpdates, .tagActiveNowhere, .tagActiveTwice, .differentPipeLimits, .clocksDiffer,
        .notSynced, .differentData,
    ]

    /// Returns the rule with a name.
    public static func named(_ name: String) -> DiagnosticRule? { all.first { $0.name == name } }
}

extension ObservedCluster {
    /// Returns the findings, the most harmful first. Leaves out the consequences of other findings.
    public func findings(by rules: [DiagnosticRule] = DiagnosticRule.all) -> [Finding] {
        var found: [(rule: DiagnosticRule, finding: Finding)] = []
        let bystanders = bystanders
        for rule in rules {
            for var finding in rule.findings(self) where finding.place.nodes.isDisjoint(with: bystanders) {
                finding.evidence.sort { $0.time < $1.time }
                let isConsequence = found.contains { cause in
                    let (nodes, others) = (finding.place.nodes, cause.finding.place.nodes)
                    // A cause without a node concerns one capability on all nodes.
                    let isEverywhere = others.isEmpty && finding.place.capability == cause.finding.place.capability
                    return cause.rule.consequences.contains(rule.name)
                        && (nodes.isEmpty || isEverywhere || !nodes.isDisjoint(with: others))
                }
                if !isConsequence { found.append((rule, finding)) }
            }
        }
        // Keeps the order of the rules among findings of the same severity.
        return Finding.Severity.allCases.reversed().flatMap { severity in
            found.map(\.finding).filter { $0.severity == severity }
        }
    }
}
