package import BINMessages
package import BINReplica
package import ManagementProtocol
import Phrases

/// A server that has answered on its management interface.
package struct Server: Sendable {
    package let client: ManagementClient
    /// The node id; nil if the server belongs to no cluster.
    package let id: Int32?
    package let release: Release?
    /// The clusters at the time of the request, by id.
    package let clusters: [Int32: ClusterListing]

    /// - Parameter claimed: the id that the user gave to the server.
    init(_ client: ManagementClient, claimed: Int32?, within timeout: Duration) async throws(ManagementError) {
        let release = try await client.release(within: timeout)
        let clusters = try await client.mayHaveClusters(within: timeout) ? client.clusters(within: timeout) : nil
        try self.init(client, claimed: claimed, release: release, clusters: clusters ?? [:])
    }

    package init(
        _ client: ManagementClient, claimed: Int32?, release: Release?, clusters: [Int32: ClusterListing]
    ) throws(ManagementError) {
        (self.client, self.release, self.clusters) = (client, release, clusters)
        id = clusters.values.compactMap(\.node).first ?? claimed
        if let claimed, let id, claimed != id { throw .refused("the server is node \(id), not node \(claimed)") }
    }

    /// The server in a sentence, such as `node 1`.
    package var name: String { id.map { "node \($0)" } ?? "\(client)" }

    /// Runs requests, and names the server in their error.
    package func ask<Answer>(_ body: (ManagementClient) async throws -> Answer) async throws -> Answer {
        do {
            return try await body(client)
        } catch let error as ManagementError {
            throw ServerFailure("\(client): \(error)")
        }
    }

    /// Returns the cluster in which the server replicates a kind of records; nil if it does in none.
    package func cluster(sharing kind: ClusterRecord.Kind) -> Int32? {
        clusters.filter { $0.value.capabilities[kind.capability] != nil }.keys.min()
    }

    package static let withoutClusterer =
        "the server belongs to no cluster: the module clusterer is not loaded, or has no nodes"

    package static func absence(from cluster: Int32, in others: some Collection<Int32>) -> String {
        guard !others.isEmpty else { return withoutClusterer }
        return
            "the server is not in cluster \(cluster), but in cluster\(others.count > 1 ? "s" : "") \(others.sorted().map(String.init).listed)"
    }
}

/// The reason why servers cannot be asked, as a sentence.
package struct ServerFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
