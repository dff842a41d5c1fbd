package import BINWire

extension ServerSettings {
    /// A line `socket=`.
    package struct Socket: Hashable, Sendable {
        package let transport: String
        package let host: String
        /// Nil for the default of the transport.
        package let port: Int?
        package let tag: String?
        package let isAnycast: Bool
        /// Whether others reach it at another address, after `as`.
        package let isAdvertised: Bool

        init?(_ line: String) {
            let words = line.split(separator: " ").map(String.init)
            guard var address = words.first?[...] else { return nil }
            port = address.lastIndex(of: ":").flatMap { Int(address[$0...].dropFirst()) }
            if port != nil { address = address[..<(address.lastIndex(of: ":") ?? address.endIndex)] }
            let colon = address.hasPrefix("[") ? nil : address.firstIndex(of: ":")
            transport = colon.map { address[..<$0].lowercased() } ?? "udp"
            host = (colon.map { address[$0...].dropFirst() } ?? address).filter { $0 != "[" && $0 != "]" }
            tag = words.drop { $0.lowercased() != "tag" }.dropFirst().first
            isAdvertised = words.dropFirst().contains { $0.lowercased() == "as" }
            isAnycast = words.dropFirst().contains { $0.lowercased() == "anycast" }
        }

        package var isBIN: Bool { transport.hasPrefix("bin") }
        package var isSIP: Bool { !isBIN && !["hep", "msrp", "smpp"].contains(where: transport.hasPrefix) }
        package var address: String { "\(transport):\(host):\(port ?? (transport == "tls" ? 5061 : 5060))" }
    }

    /// A parameter `my_node_info` or `neighbor_node_info`.
    package struct NodeInfo: Hashable, Sendable {
        package let cluster: Int32
        /// Nil for the server itself.
        package let node: Int32?
        package let url: BINEndpoint?
        package let isSeed: Bool

        init?(_ text: String) {
            var fields: [String: String] = [:]
            for field in text.filter({ !$0.isWhitespace }).split(separator: ",") {
                fields[String(field.prefix { $0 != "=" })] = String(field.drop { $0 != "=" }.dropFirst())
            }
            guard let cluster = fields["cluster_id"].flatMap({ Int32($0) }) else { return nil }
            (self.cluster, node, isSeed) = (cluster, fields["node_id"].flatMap { Int32($0) }, fields["flags"] == "seed")
            url = fields["url"].flatMap { try? BINEndpoint(parsing: $0) }
        }
    }

    /// Nil unless all are known.
    package var listening: [Socket]? { all(Self.sockets)?.compactMap(Socket.init) }

    /// The entries of the server and of its neighbours; nil unless the file has all of them, and no table does.
    package var nodes: (own: [NodeInfo], others: [NodeInfo])? {
        guard value("clusterer.db_mode", default: "1") == "0", let own = all("clusterer.my_node_info"),
            let others = all("clusterer.neighbor_node_info")
        else { return nil }
        return (own.compactMap(NodeInfo.init), others.compactMap(NodeInfo.init))
    }

    /// The declared sharing tags, such as `vip/1`. The value is true if the server starts as their owner.
    package var tags: [String: Bool]? {
        all("clusterer.sharing_tag").map { lines in
            let tags = lines.map { $0.filter { !$0.isWhitespace } }
            return Dictionary(tags.map { (String($0.prefix { $0 != "=" }), $0.hasSuffix("=active")) }) { $1 }
        }
    }
}
