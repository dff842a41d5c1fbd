import BINMessages
package import BINWire
package import ManagementProtocol

// Compares a plan with what a server lists, and drafts a plan from it.

extension FailoverPlan {
    /// The weaknesses that show without a server, as sentences.
    package var weaknesses: [String] {
        nodes.count == 2 ? ["two nodes need a witness: otherwise no server has the tags while one of them is down"] : []
    }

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

    /// The facts from which a first plan is written.
    package struct Draft {
        private let cluster: Int32
        private let listing: ClusterListing
        /// The BIN addresses of the servers, by id.
        package var servers: [Int32: BINEndpoint] = [:]
        package var tags: [String] = []
        package var management = ""
        package var witness: String?

        package init(cluster: Int32, _ listing: ClusterListing) { (self.cluster, self.listing) = (cluster, listing) }

        package var text: String {
            let ids = servers.keys.sorted()
            var lines = ["cluster: \(cluster)", "tags:"]
            for tag in tags {
                let isFirst = { (id: Int32) in id == listing.node && listing.tags[tag] == true }
                let order = ids.filter(isFirst) + ids.filter { !isFirst($0) }
                lines += ["  - name: \(Self.quoted(tag))", "    preference: \(order)"]
            }
            lines.append("nodes:")
            var (taken, rows) = (Set(listing.peers.keys).union(ids), [String]())
            func unused(from first: Int32) -> Int32 {
                let id = (first...).first { !taken.contains($0) } ?? first
                taken.insert(id)
                return id
            }
            for (id, url) in servers.sorted(by: { $0.key < $1.key }) {
                let memberURL = BINEndpoint(url.transport, host: url.host, port: url.port % 65_535 + 1)
                let listed = listing.peers.filter { $0.value.url == memberURL }.keys.min()
                let member = listed ?? unused(from: id % 65_536 + 10)
                if listed == nil { rows.append("(\(cluster), \(member), '\(memberURL)')") }
                lines += [
                    "  - id: \(id)", "    ip: \(Self.quoted(url.host))", "    bin: \(Self.quoted("\(url)"))",
                    "    mi: \(Self.quoted(management))", "    member: \(member)", "    member-port: \(memberURL.port)",
                ]
            }
            if let witness { lines += ["  - id: \(unused(from: 1))", "    ip: \(Self.quoted(witness))"] }
            if !rows.isEmpty {
                lines.append("# The servers must list the members:")
                lines.append(
                    "# INSERT INTO clusterer (cluster_id, node_id, url) VALUES \(rows.joined(separator: ", "));")
            }
            return lines.joined(separator: "\n") + "\n"
        }

        private static func quoted(_ text: String) -> String {
            "'" + text.printable.unicodeScalars.map { $0 == "'" ? "''" : String($0) }.joined() + "'"
        }
    }
}
