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
        guard var report = ServerReport(of: cluster, in: clusters) else {
            throw .refused(Server.absence(from: cluster, in: clusters.keys))
        }
        report.contacts = try await contactCount(within: timeout)
        return report
    }
}

extension ServerReport {
    /// Returns nil if the server does not list the cluster.
    init?(of cluster: Int32, in clusters: [Int32: ClusterListing]) {
        guard let listing = clusters[cluster] else { return nil }
        self.init(of: cluster, listing)
        for (id, other) in clusters where id != cluster {
            otherTags.merge(ServerReport(of: id, other).tags) { $1 }
        }
    }

    init(of cluster: Int32, _ listing: ClusterListing) {
        self.init(at: .now)
        links = listing.peers.mapValues { $0.isEnabled ? "\($0.link)" : Self.disabled }
        urls = listing.peers.compactMapValues(\.url)
        neighbours = listing.neighbours
        hasTable = listing.peers.isEmpty ? nil : !listing.isDynamic
        (capabilities, disabledCapabilities) = (listing.capabilities, listing.disabledCapabilities)
        for (tag, isActive) in listing.tags { tags["\(tag)/\(cluster)"] = isActive }
    }
}

extension ManagementClient {
    /// Why a large server is not listed without an order, as a phrase after "because".
    package static var longListReason: String { "listing more than \(casualListLimit) records delays SIP" }
}
