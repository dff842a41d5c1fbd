package import BINWire
package import ManagementProtocol
import Phrases

// Compares a plan with what a server lists.

extension FailoverPlan {
    /// Returns where the server of a node contradicts the plan, as sentences.
    /// - Parameter isSame: whether two endpoints are the same, also under different host names.
    package func differences(
        from clusters: [Int32: ClusterListing], on id: Int32, isSame: (BINEndpoint, BINEndpoint) -> Bool
    ) -> [String] {
        guard let listing = clusters[cluster], listing.node != nil || !listing.peers.isEmpty else {
            return ["the server is not in cluster \(cluster)"]
        }
        if let other = listing.node, other != id { return ["the server is node \(other), not node \(id)"] }
        let unplanned = listing.tags.keys.filter { name in !tags.contains { "\($0.name)" == name } }.sorted()
        var sentences = tags.filter { $0.preference.contains(id) && listing.tags["\($0.name)"] == nil }.map { tag in
            "the server has no tag \(tag.name)"
                + ("\(tag.name)".nearest(in: unplanned).map { ", but \($0)" }
                    ?? ": configure it as \(tag.name)/\(cluster)=backup")
        }
        func compare(_ node: Int32, _ url: BINEndpoint, _ role: String) {
            guard let peer = listing.peers[node] else {
                return sentences.append("the server does not list node \(node) at \(url), \(role)")
            }
            if !peer.isEnabled { sentences.append("the server has disabled node \(node), \(role)") }
            if let listed = peer.url, !isSame(listed, url) {
                sentences.append("the server lists node \(node) at \(listed), but the plan has \(url)")
            }
        }
        for node in nodes {
            guard let server = node.server else { continue }
            if node.id != id { compare(node.id, server.url, "a server of the plan") }
            compare(server.member, server.memberURL, "which takes tags away for node \(node.id)")
        }
        return sentences
    }
}
