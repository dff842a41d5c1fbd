package import BINWire

extension ServerSettings {
    /// A parameter `my_node_info` or `neighbor_node_info`.
    package struct NodeInfo: Hashable, Sendable {
        package let cluster: Int32
        /// Nil if the entry of the server itself leaves it out.
        package let node: Int32?
        package let url: BINEndpoint?
        package let isSeed: Bool
        /// Whether the URL names its port.
        let hasPort: Bool

        package init?(_ text: String) {
            var fields: [String: String] = [:]
            for field in text.filter({ !$0.isWhitespace }).split(separator: ",") {
                fields[String(field.prefix { $0 != "=" })] = String(field.drop { $0 != "=" }.dropFirst())
            }
            guard let cluster = fields["cluster_id"].flatMap({ Int32($0) }) else { return nil }
            self.cluster = cluster
            node = fields["node_id"].flatMap { Int32($0) }
            isSeed = fields["flags"]?.hasPrefix("seed") == true
            url = fields["url"].flatMap { try? BINEndpoint(parsing: $0) }
            hasPort = fields["url"]?.split(separator: ":").last.flatMap { UInt16($0) } != nil
        }
    }

    /// A parameter `sharing_tag`.
    package struct Tag: Hashable, Sendable {
        package let name: String
        package let cluster: Int32
        package let isActive: Bool

        /// Returns nil if the server refuses the text.
        package init?(_ text: String) {
            let compact = text.filter { !$0.isWhitespace }
            let declared = compact.prefix { $0 != "=" }
            let state = compact.dropFirst(declared.count + 1)
            guard let cluster = Int32(declared.drop { $0 != "/" }.dropFirst()), declared.count < compact.count else {
                return nil
            }
            // The server takes any beginning of these words.
            isActive = "active".hasPrefix(state)
            guard isActive || "backup".hasPrefix(state) else { return nil }
            name = String(declared.prefix { $0 != "/" })
            self.cluster = cluster
        }

        /// The name with the cluster, such as `vip/1`.
        package var id: String { "\(name)/\(cluster)" }
    }

    /// The largest number of sockets, after ranges of ports are expanded.
    private static let socketLimit = 1024

    /// Nil unless all are known.
    package var listening: [Socket]? { all(Self.sockets).flatMap(sockets) }

    /// All sockets, also those of which a preprocessor decides the host, the port or the tag; nil if there can be others.
    package var possibleSockets: [Socket]? {
        let open = values[Self.openSockets] ?? []
        guard !hides(Self.sockets), !unknown.contains(Self.openSockets), !open.contains(Socket.unknown),
            !open.isEmpty || !unknown.contains(Self.sockets)
        else { return nil }
        return sockets((values[Self.sockets] ?? []) + open)
    }

    /// The sockets that the server has for certain. It can have further ones.
    package var knownSockets: [Socket] { sockets(values[Self.sockets] ?? []) ?? [] }

    private func sockets(_ lines: [String]) -> [Socket]? {
        var result: [Socket] = []
        for line in lines {
            guard let sockets = Socket.sockets(in: line, of: self, atMost: Self.socketLimit - result.count) else {
                return nil
            }
            result += sockets
        }
        return result
    }

    /// Returns whether the server finds the socket of its own entry; nil if that is unknown.
    ///
    /// It looks while it parses the file, so it compares texts: it resolves no name, and expands no `*` or interface.
    package func owns(_ entry: NodeInfo) -> Bool? {
        guard let url = entry.url, let sockets = possibleSockets?.filter({ $0.transport == url.transport.rawValue })
        else { return nil }
        let host = Socket.canonical(url.host)
        let global = values["core.advertised_address"]?.last.map(Socket.canonical)
        let isFound = sockets.contains { socket in
            [socket.host, socket.advertised?.host ?? global].contains(host)
                && (!entry.hasPort
                    || [socket.hasPort ? socket.port : url.transport.defaultPort, socket.advertised?.port].contains(
                        url.port))
        }
        return isFound
            ? true : sockets.contains(where: \.isOpen) || unknown.contains("core.advertised_address") ? nil : false
    }

    /// Returns whether the server has the socket that a replicated record names, by its address or its tag (DL-20).
    /// Returns nil if that depends on the interfaces of its host, on the DNS, or on unread parts of the file.
    package func hasSocket(named name: String) -> Bool? { hasSocket(named: name, among: possibleSockets) }

    /// Returns the names for which the server is known to have no socket.
    package func lacking(_ names: [String]) -> Set<String> {
        // Sockets can also come from the command line.
        guard let sockets = possibleSockets, !sockets.isEmpty else { return [] }
        return Set(names).subtracting(sockets.compactMap(\.replicatedName)).sorted().prefix(64).reduce(into: []) {
            if hasSocket(named: $1, among: sockets) == false { $0.insert($1) }
        }
    }

    private func hasSocket(named name: String, among sockets: [Socket]?) -> Bool? {
        let global = values["core.advertised_address"]?.last.map(Socket.canonical)
        let answers = (sockets ?? knownSockets).map { $0.answers(to: name, globalHost: global) }
        return answers.contains(true) ? true : sockets == nil || answers.contains(nil) ? nil : false
    }

    /// Whether the nodes come from the file, and not from a table; nil if that is unknown.
    package var listsNodes: Bool? { number("clusterer.db_mode", default: 1).map { $0 == 0 } }

    /// Returns the entries of a key that are known. There can be further ones.
    package func knownEntries(_ key: String) -> [NodeInfo] {
        listsNodes == true ? (values[key] ?? []).compactMap(NodeInfo.init) : []
    }

    /// The entries of neighbours that have the server's own id. The server treats each of them as its own entry.
    package var ownNeighbours: [NodeInfo] {
        knownEntries(Self.otherEntries).filter { $0.node != nil && $0.node == node }
    }

    /// The entries of the server and of its neighbours; nil unless the file has all of them, and no table does.
    package var nodes: (own: [NodeInfo], others: [NodeInfo])? {
        guard listsNodes == true, all(Self.ownEntries) != nil, all(Self.otherEntries) != nil else { return nil }
        return (knownEntries(Self.ownEntries), knownEntries(Self.otherEntries))
    }

    /// The clusters of the server; nil unless the file lists all of them.
    package var clusters: Set<Int32>? {
        guard listsNodes == true, let entries = all(Self.ownEntries)?.map(NodeInfo.init), !entries.contains(nil) else {
            return nil
        }
        return Set(entries.compactMap { $0?.cluster })
    }

    /// The sharing tags that are known to be declared, such as `vip/1`. The value is true if the server starts as their owner.
    package var knownTags: [String: Bool] {
        // In 2.4, dialog declares its tags itself, without their cluster.
        let cluster = values["dialog.dialog_replication_cluster"]?.last ?? "0"
        let former = (values["dialog.dlg_sharing_tag"] ?? []).map { $0.replacing("=", with: "/\(cluster)=") }
        let tags = (former + (values["clusterer.sharing_tag"] ?? [])).compactMap(Tag.init)
        return Dictionary(tags.map { ($0.id, $0.isActive) }) { $1 }
    }

    /// The declared sharing tags; nil unless all are known.
    package var tags: [String: Bool]? { all("clusterer.sharing_tag").map { _ in knownTags } }
}
