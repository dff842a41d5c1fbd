import ServerFacts

/// Compares the configurations of the servers of a cluster, and checks each one. An unknown value leads to no warning.
struct SettingsReview {
    /// The rule `foreign-dialog-socket` runs ``CallSocketCheck`` itself, because it also has the packets.
    private static var checks: [any SettingsCheck.Type] {
        [
            NodeListCheck.self, StartCheck.self, TagCheck.self, DifferenceCheck.self, AnycastCheck.self,
            FeatureCheck.self,
            DutyCheck.self,
        ]
    }

    private let cluster: ObservedCluster

    init(_ cluster: ObservedCluster) { self.cluster = cluster }

    var findings: [Finding] {
        cluster.configurations.isEmpty ? [] : Self.checks.flatMap { $0.init(cluster: cluster).findings }
    }
}
