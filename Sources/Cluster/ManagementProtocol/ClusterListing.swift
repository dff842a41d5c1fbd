package import BINFormats
package import BINMessages
package import BINWire

/// One cluster, as a server lists it.
package struct ClusterListing: Hashable, Sendable {
    package struct Peer: Hashable, Sendable {
        package var url: BINEndpoint?
        package var link: ListedLink
        package var isEnabled: Bool
        /// Whether the server has a route to the node, directly or through others.
        package var isReachable: Bool

        package init(url: BINEndpoint?, link: ListedLink, isEnabled: Bool, isReachable: Bool) {
            self.url = url
            self.link = link
            self.isEnabled = isEnabled
            self.isReachable = isReachable
        }
    }

    /// The id of the server itself (MI-7).
    package var node: Int32?
    package var peers: [Int32: Peer] = [:]
    /// The links of the server, and those that reachable nodes have reported to it.
    package var neighbours: [Int32: Set<Int32>] = [:]
    /// The enabled capabilities. The value is true if the server has all data.
    package var capabilities: [String: Bool] = [:]
    package var disabledCapabilities: Set<String> = []
    /// The sharing tags. The value is true if the tag is active on the server.
    package var tags: [String: Bool] = [:]
    package var activeTags: Set<String> { Set(tags.filter(\.value).keys) }
    /// Whether the server has a direct link to any node.
    package var hasLink: Bool { peers.values.contains { $0.link == .up } }
    /// Whether the server has its nodes from parameters and from other nodes, and not from a database.
    package var isDynamic = false
    /// The peer whose row the server has loaded last. The server lists that peer first.
    package var lastLoadedPeer: Int32?

    package init(
        node: Int32? = nil, peers: [Int32: Peer] = [:], capabilities: [String: Bool] = [:], tags: [String: Bool] = [:]
    ) { (self.node, self.peers, self.capabilities, self.tags) = (node, peers, capabilities, tags) }

    /// Returns the clusters in the results of the commands of the same names, by id.
    package static func clusters(
        nodes: JSONValue? = nil, topology: JSONValue? = nil, capabilities: JSONValue? = nil, tags: JSONValue? = nil
    ) -> [Int32: ClusterListing] {
        var clusters: [Int32: ClusterListing] = [:]
        func read(_ result: JSONValue?, _ list: String, _ body: (inout ClusterListing, JSONValue) -> Void) {
            for cluster in result?["Clusters"]?.array ?? [] {
                guard let id = cluster["cluster_id"]?.int32 else { continue }
                var listing = clusters.removeValue(forKey: id) ?? ClusterListing()
                for item in (cluster[list]?.array ?? []).prefix(limit) { body(&listing, item) }
                clusters[id] = listing
            }
        }
        read(nodes, "Nodes") { $0.addPeer($1) }
        read(topology, "Nodes") { $0.addLinks($1) }
        read(capabilities, "Capabilities") { listing, item in
            // A capability that an operator has disabled never gets data.
            guard let name = item["name"]?.string else { return }
            guard item["enabled"]?.string != "no" else { return _ = listing.disabledCapabilities.insert(name) }
            listing.capabilities[name] = item["state"]?.string == "Ok"
        }
        for tag in tags?.array ?? [] {
            guard let id = tag["Cluster"]?.int32, let name = tag["Tag"]?.string else { continue }
            clusters[id, default: ClusterListing()].tags[name] = tag["State"]?.string == "active"
        }
        return clusters
    }

    /// The number of nodes or capabilities that are read. Clusters have at most half as many nodes.
    private static let limit = 256

    private mutating func addPeer(_ item: JSONValue) {
        guard let id = item["node_id"]?.int32, let word = item["link_state"]?.string?.filter(\.isLetter) else { return }
        let link = ListedLink(word)
        isDynamic = item["db_id"]?.int32 == -1
        lastLoadedPeer = lastLoadedPeer ?? id
        peers[id] = Peer(
            url: item["url"]?.string.flatMap { try? BINEndpoint(parsing: $0) }, link: link,
            isEnabled: item["state"]?.string != "disabled", isReachable: link == .up || item["next_hop"]?.int32 != nil)
    }

    private mutating func addLinks(_ item: JSONValue) {
        guard let id = item["node_id"]?.int32 else { return }
        node = node ?? id
        // A server keeps the last report of a node that has stopped.
        guard id == node || peers[id]?.isReachable == true else { return }
        neighbours[id] = Set((item["Neighbours"]?.array ?? []).compactMap(\.int32))
    }
}

/// The amount of data on a server.
package struct ServerStatistics: Hashable, Sendable {
    /// The number of contacts in each table; empty without the module `usrloc`.
    package var tables: [String: Int] = [:]
    package var dialogs = 0
    /// The number of accepted REGISTER requests; nil without the module `registrar`.
    package var registrations: Int?

    package var contacts: Int { tables.values.reduce(0, +) }

    package init(_ result: JSONValue?) {
        guard case .object(let members)? = result else { return }
        for (name, value) in members {
            let count = Int(value.int32 ?? 0)
            if name == "dialog:active_dialogs" { dialogs = count }
            if name == "registrar:accepted_regs" { registrations = value.integer.map { Int(clamping: $0) } }
            if name.hasPrefix("usrloc:"), name.hasSuffix("-contacts") {
                tables[String(name.dropFirst("usrloc:".count).dropLast("-contacts".count))] = count
            }
        }
    }
}

extension Release {
    /// Reads the result of `version`, such as `OpenSIPS (3.6.8 (x86_64/linux))`.
    package init?(version result: JSONValue) {
        let text = result.text(of: "Server").drop { $0 != "(" }.dropFirst().prefix { $0.isNumber || $0 == "." }
        let numbers = text.split(separator: ".").compactMap { UInt8($0) }
        guard numbers.count == 3 else { return nil }
        self.init(numbers[0], numbers[1], numbers[2])
    }
}

extension JSONValue {
    /// The value of a number. Servers send some numbers as text.
    package var int32: Int32? { integer.flatMap { Int32(exactly: $0) } ?? string.flatMap { Int32($0) } }

    /// Returns a text member. Servers leave out empty ones.
    package func text(of name: String) -> String { self[name]?.string ?? "" }

    /// Returns a numeric member as 32 bits, which servers print with or without a sign.
    func bits(of name: String) -> Int32 { Int32(truncatingIfNeeded: self[name]?.integer ?? 0) }
}
