import ServerFacts

/// Compares the configurations of the servers of a cluster, and checks each one. An unknown value leads to no warning.
struct SettingsReview {
    /// The rule `foreign-dialog-socket` runs ``CallSocketCheck`` itself, because it also has the packets.
    private static var checks: [any SettingsCheck.Type] {
        [
            NodeListCheck.self, StartCheck.self, TagCheck.self, DifferenceCheck.self, AnycastCheck.self,
            FeatureCheck.self, DutyCheck.self, ParameterCheck.self, DatabaseCheck.self,
        ]
    }

    private let cluster: ObservedCluster

    init(_ cluster: ObservedCluster) { self.cluster = cluster }

    var findings: [Finding] {
        let files = cluster.configurations
        guard !files.isEmpty else { return [] }
        let checks = Self.checks.map { $0.init(cluster: cluster) }
        // A value that only one file lacks is most likely in the gap that only this file has.
        let areTemplates = files.allSatisfy { $0.obstacle != nil && !$0.isNewer }
        return checks.flatMap(\.findings) + (areTemplates ? checks.flatMap(\.likelyFindings).map(Self.doubtful) : [])
    }

    private static func doubtful(_ finding: Finding) -> Finding {
        var finding = finding
        finding.severity = .notice
        finding.effect = "None if the includes or the preprocessor make up for it. " + finding.effect
        return finding
    }
}
