import BINMessages

/// The progress of a rolling upgrade, while the servers run different releases.
package struct UpgradeProgress: Equatable, Sendable {
    /// The newest release, and the servers that do not run it.
    package let target: String
    package let remaining: [Int32]
    package let total: Int
    /// Why the next server must keep running, as a phrase after "because"; nil if it may be stopped.
    package let obstacle: String?

    /// Returns nil if all servers run one release.
    /// - Parameters:
    ///   - releases: the release of each server, as it names it.
    ///   - isHealed: whether the agents write repairs.
    ///   - isHealthy: whether all was checked, and nothing was found.
    package init?(releases: [Int32: String], isHealed: Bool, isHealthy: Bool) {
        // Without an answer of a server, there is only the series that its packets suggest.
        let known = releases.filter { $1.count { $0 == "." } == 2 }.compactMapValues { Release($0) }
        guard let newest = known.values.max(), known.values.contains(where: { $0 != newest }) else { return nil }
        target = "\(newest)"
        remaining = releases.keys.filter { known[$0] != newest }.sorted()
        total = releases.count
        let needsTranslation = known.values.contains {
            ReplicationLayouts($0).contact != ReplicationLayouts(newest).contact
        }
        if needsTranslation, !isHealed {
            obstacle = "only agents with 'heal: on' translate between these releases"
        } else {
            obstacle = isHealthy ? nil : "the cluster is not shown to be healthy yet"
        }
    }

    package var sentence: String {
        let state = "\(total - remaining.count) of \(total) servers on \(target)"
        return state
            + (obstacle.map { "; do not stop a server now, because \($0)" } ?? "; the next server may be stopped")
    }
}
