package import BINWire
package import ManagementProtocol

extension FailoverPlan {
    /// The facts from which a first plan is written.
    package struct Draft {
        private let cluster: Int32
        private let listing: ClusterListing
        /// The BIN addresses of the servers, by id.
        package var servers: [Int32: BINEndpoint] = [:]
        package var tags: [String] = []
        package var management = ""
        package var witness: String?
        /// The servers of each site, and the address of its witness. A tag belongs to the site whose name is one of its words.
        package var sites: [(name: String, servers: [Int32], witness: String?)] = []

        package init(cluster: Int32, _ listing: ClusterListing) { (self.cluster, self.listing) = (cluster, listing) }

        /// The distance of the ports from those of cluster 1, so that the processes of several clusters can share a machine.
        private var portOffset: Int { Int((cluster - 1) % 200) * 100 }

        /// Returns the servers that can have a tag, the best one first.
        package func preference(of tag: String) -> [Int32] {
            let words = tag.split { !$0.isLetter && !$0.isNumber }.map(String.init)
            let site = sites.first { $0.name == tag } ?? sites.first { words.contains($0.name) }
            let ids = site?.servers ?? servers.keys.sorted()
            let isFirst = { (id: Int32) in id == listing.node && listing.tags[tag] == true }
            return ids.filter(isFirst) + ids.filter { !isFirst($0) }
        }

        package var text: String {
            var lines = ["cluster: \(cluster)", "tags:"]
            for tag in tags { lines += ["  - name: \(Self.quoted(tag))", "    preference: \(preference(of: tag))"] }
            lines.append("nodes:")
            var (taken, rows) = (Set(listing.peers.keys).union(servers.keys), [(id: Int32, url: BINEndpoint)]())
            func unused(from first: Int32) -> Int32 {
                let id = (first...).first { !taken.contains($0) } ?? first
                taken.insert(id)
                return id
            }
            func addNode(_ id: Int32, at host: String) {
                lines += ["  - id: \(id)", "    ip: \(Self.quoted(host))"]
                if portOffset > 0 { lines.append("    port: \(FailoverPlan.defaultPort + portOffset)") }
            }
            for (id, url) in servers.sorted(by: { $0.key < $1.key }) {
                let urls = [portOffset, 0].map {
                    BINEndpoint(url.transport, host: url.host, port: (url.port + $0) % 65_535 + 1)
                }
                let listed = listing.peers.filter { $0.value.url.map(urls.contains) == true }.min { $0.key < $1.key }
                let (member, memberURL) = (listed?.key ?? unused(from: id % 65_536 + 10), listed?.value.url ?? urls[0])
                if listed == nil { rows.append((member, memberURL)) }
                addNode(id, at: url.host)
                lines += [
                    "    bin: \(Self.quoted("\(url)"))", "    mi: \(Self.quoted(management))", "    member: \(member)",
                    "    member-port: \(memberURL.port)",
                ]
            }
            var witnesses: [String: Int32] = [:]
            for host in ([witness] + sites.map(\.witness)).compactMap(\.self) where witnesses[host] == nil {
                let id = unused(from: 1)
                witnesses[host] = id
                addNode(id, at: host)
            }
            if !sites.isEmpty { lines.append("sites:") }
            for site in sites {
                let voters = site.servers + [site.witness.flatMap { witnesses[$0] }].compactMap(\.self)
                lines.append("  \(Self.quoted(site.name)): \(voters)")
            }
            return (lines + comment(adding: rows)).joined(separator: "\n") + "\n"
        }

        private func comment(adding rows: [(id: Int32, url: BINEndpoint)]) -> [String] {
            guard !rows.isEmpty else { return [] }
            guard listing.isDynamic else {
                let values = rows.map { "(\(cluster), \($0.id), '\($0.url)')" }.joined(separator: ", ")
                return [
                    "# The servers must list the members:",
                    "# INSERT INTO clusterer (cluster_id, node_id, url) VALUES \(values);",
                ]
            }
            return [
                "# The servers must list the members. Add these lines to each configuration, and restart one server at a time:"
            ]
                + rows.map {
                    #"# modparam("clusterer", "neighbor_node_info", "cluster_id=\#(cluster), node_id=\#($0.id), url=\#($0.url)")"#
                }
        }

        private static func quoted(_ text: String) -> String {
            "'" + text.printable.unicodeScalars.map { $0 == "'" ? "''" : String($0) }.joined() + "'"
        }
    }
}
