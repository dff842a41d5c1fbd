public import BINAnalysis
import BINCapture
public import BINManagement
import ManagementProtocol

extension ManagementClient {
    /// Asks a server for its links, capabilities, sharing tags and number of contacts.
    /// - Throws: `ManagementError`, also if the server does not belong to the cluster.
    public func report(
        of cluster: Int32, within timeout: Duration = .seconds(5)
    ) async throws(ManagementError) -> ServerReport {
        guard let clusters = try await clusters(within: timeout) else { throw .refused(Server.withoutClusterer) }
        guard let listing = clusters[cluster] else { throw .refused(Server.absence(from: cluster, in: clusters.keys)) }
        var report = ServerReport(at: .now)
        report.links = listing.peers.mapValues { $0.isEnabled ? $0.link : "disabled" }
        report.urls = listing.peers.compactMapValues(\.url)
        report.node = listing.node
        report.neighbours = listing.neighbours
        report.capabilities = listing.capabilities
        for (tag, isActive) in listing.tags { report.tags["\(tag)/\(cluster)"] = isActive }
        let statistics = try await statistics(within: timeout)
        report.contacts = statistics.tables.isEmpty ? nil : statistics.contacts
        return report
    }
}
