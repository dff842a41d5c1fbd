import BINAnalysis
import BINCapture
package import BINManagement
import ManagementProtocol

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
