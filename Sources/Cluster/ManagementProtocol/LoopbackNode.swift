package import BINWire

/// The node that all servers of a cluster list at a loopback address. On each machine, it is the agent (GU-8).
package struct LoopbackNode: Hashable, Sendable, CustomStringConvertible {
    /// The row that an agent uses.
    package enum Choice: Hashable, Sendable {
        /// The one that the server lists, unless the operator has given its id to another program.
        case listed(except: Int32?)
        /// The agent introduces itself if the server does not list it.
        case stated(LoopbackNode)
        case none

        package func row(in listing: ClusterListing) -> LoopbackNode? {
            switch self {
            case .listed(let other): listing.loopbackRow.flatMap { $0.node == other ? nil : $0 }
            case .stated(let row): listing.loopbackRow.flatMap { $0.node == row.node ? $0 : nil } ?? row
            case .none: nil
            }
        }
    }

    package let node: Int32
    package let url: BINEndpoint

    package static let usualPort = 5566

    package init(_ node: Int32, at url: BINEndpoint) { (self.node, self.url) = (node, url) }

    /// Parses a text such as `9=bin:127.0.0.1:5566`.
    package init?(_ text: String) {
        let parts = text.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let node = Int32(parts[0]), node > 0, let url = BINEndpoint(nodeURL: String(parts[1])),
            url.isLoopback
        else { return nil }
        self.init(node, at: url)
    }

    /// Returns a row whose id and port no node of a server has.
    /// - Parameters:
    ///   - id: the id that the agent has in another cluster.
    ///   - taken: the ids that the server does not list, such as its own.
    package init(
        freeIn listing: ClusterListing, among clusters: [Int32: ClusterListing], id: Int32? = nil, taken: Set<Int32>,
        beside binAddress: IPAddress?
    ) {
        let peers = clusters.values.flatMap(\.peers)
        let id = id ?? (9...).first { id in !taken.contains(id) && !peers.contains { $0.key == id } } ?? 9
        let port = (Self.usualPort...).first { port in !peers.contains { $0.value.url?.port == port } } ?? 0
        self.init(id, at: listing.loopbackURL(port: port, beside: binAddress))
    }

    package var description: String { "\(node)=\(url)" }

    /// Returns the rows that a server lacks, in the order of its clusters.
    /// - Parameter taken: the ids that the server does not list, such as its own.
    package static func missing(in listings: [Int32: ClusterListing], taken: Set<Int32>, beside binAddress: IPAddress?)
        -> [(cluster: Int32, row: LoopbackNode)]
    {
        var clusters = listings
        var id = listings.values.compactMap(\.loopbackRow?.node).min()
        return listings.sorted { $0.key < $1.key }.filter { $1.loopbackRow == nil }.map { cluster, listing in
            let row = LoopbackNode(freeIn: listing, among: clusters, id: id, taken: taken, beside: binAddress)
            // The next cluster needs another port.
            clusters[cluster]?.peers[row.node] = .init(url: row.url, link: .down, isEnabled: true, isReachable: false)
            id = row.node
            return (cluster, row)
        }
    }

    /// Returns the SQL that adds the row to the table `clusterer`.
    package func insertion(in cluster: Int32) -> String {
        "INSERT INTO clusterer (cluster_id, node_id, url) VALUES (\(cluster), \(node), '\(url)');"
    }

    /// Returns SQL that can be repeated. It fails if another node has the id, because the table has a unique key.
    package func insertionIfMissing(in cluster: Int32, table: String) -> String {
        "INSERT INTO \(table) (cluster_id, node_id, url) SELECT \(cluster), \(node), '\(url)' FROM (SELECT 1) AS one "
            + "WHERE NOT EXISTS (SELECT 1 FROM \(table) WHERE cluster_id = \(cluster) AND node_id = \(node) "
            + "AND url = '\(url)');"
    }

    /// Returns the line that adds the row to a table of `db_text`, which has no defaults. The server fills in the empty id.
    package func textLine(in cluster: Int32) -> String {
        ":\(cluster):\(node):\("\(url)".replacing(":", with: "\\:")):1:3:50:::"
    }

    /// Returns the line of a script that adds the row.
    package func parameter(in cluster: Int32) -> String {
        "modparam(\"clusterer\", \"neighbor_node_info\", \"cluster_id=\(cluster), node_id=\(node), url=\(url)\")"
    }

    /// Returns the row with the address family that the server needs; nil if it has that already.
    /// - Parameter binAddress: the address of the server's BIN socket, if it is known.
    package func corrected(for listing: ClusterListing, at binAddress: IPAddress?) -> LoopbackNode? {
        guard let needsIPv6 = listing.usesIPv6(binAddress), IPAddress(url.host).map({ $0.isIPv6 != needsIPv6 }) == true
        else { return nil }
        return LoopbackNode(node, at: listing.loopbackURL(port: url.port, beside: binAddress))
    }
}

extension ClusterListing {
    /// The row for the agents; nil without one. A node that could be a server on the same machine does not count.
    package var loopbackRow: LoopbackNode? {
        let nodes = peers.compactMap { id, peer in peer.url.map { LoopbackNode(id, at: $0) } }
        let local = nodes.filter { ["127.0.0.1", "::1", "localhost"].contains($0.url.host) }
        let usual = local.filter { $0.url.port == LoopbackNode.usualPort }
        guard let row = local.count == 1 ? local.first : usual.count == 1 ? usual.first : nil else { return nil }
        let others = nodes.filter { !local.contains($0) }.map(\.url)
        let standsOut = usual == [row] && !others.isEmpty && others.allSatisfy { $0.port != row.url.port }
        return standsOut || others.contains { !$0.isLoopback } ? row : nil
    }
}

extension ClusterListing {
    /// Returns whether the server has BIN on IPv6; nil if that is unknown. Its peers have the same family.
    fileprivate func usesIPv6(_ binAddress: IPAddress?) -> Bool? {
        let addresses = peers.values.compactMap { $0.url.flatMap { IPAddress($0.host) } }.filter { !$0.isLoopback }
        let families = Set(addresses.map(\.isIPv6))
        return families.count == 1 ? families.first : families.isEmpty ? binAddress?.isIPv6 : nil
    }

    /// Returns the URL for a loopback row. The server connects from its BIN socket, so scheme and family must fit that.
    package func loopbackURL(port: Int, beside binAddress: IPAddress?) -> BINEndpoint {
        let isEncrypted = peers.values.contains { $0.url?.transport == .bins }
        return BINEndpoint(
            isEncrypted ? .bins : .bin, host: usesIPv6(binAddress) == true ? "::1" : "127.0.0.1", port: port)
    }
}

extension BINEndpoint {
    package var isLoopback: Bool { HostAndPort(host, port).isLoopback }
}
