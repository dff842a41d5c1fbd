import BINGossip
import BINMessages
import BINWire
import ManagementProtocol

extension FailoverPlan {
    /// Reads a YAML or JSON file.
    /// - Throws: ``ProvisioningError``, whose description begins with the path of the file.
    package init(path: String) throws(ProvisioningError) { try self.init(ProvisioningFile(path: path)) }

    package init(_ file: ProvisioningFile) throws(ProvisioningError) {
        do throws(ProvisioningError) {
            try self.init(yaml: file.contents())
        } catch {
            throw ProvisioningError("\(file.path): \(error)")
        }
    }

    private enum Key: String, CaseIterable {
        case version, cluster, lease, release, check, lastResort = "last-resort", tags, nodes, sites, state
    }

    package init(yaml bytes: [UInt8]) throws(ProvisioningError) {
        self.init()
        var listedTags: YAMLValue?
        try YAMLReader.document(bytes).forEach(Key.self, of: "a file") { (key, value) throws(ProvisioningError) in
            switch key {
            case .version: try value.checkVersion()
            case .cluster: cluster = try value.id()
            case .lease: lease = try value.seconds(Self.leases)
            case .release: release = try value.release()
            case .check: check = try value.text()
            case .lastResort: lastResort = try value.text()
            case .tags: listedTags = value
            case .sites: sites = try value.sites()
            case .state: state = try StateSettings(value)
            case .nodes: nodes = try value.list { (item) throws(ProvisioningError) in try Node(item) }
            }
        }
        tags = try listedTags?.list { [cluster] (item) throws(ProvisioningError) in try Tag(item, in: cluster) } ?? []
        try validate()
    }

    private func validate() throws(ProvisioningError) {
        guard !nodes.isEmpty, !tags.isEmpty else { throw ProvisioningError("the file needs nodes and tags") }
        guard nodes.count <= Self.mostNodes else {
            throw ProvisioningError("more than \(Self.mostNodes) nodes are listed")
        }
        for (index, node) in nodes.enumerated() where nodes[..<index].contains(where: { $0.id == node.id }) {
            throw ProvisioningError("node \(node.id) is listed twice")
        }
        for (index, node) in nodes.enumerated() {
            guard let twin = nodes[..<index].first(where: { $0.gossip == node.gossip }) else { continue }
            throw ProvisioningError("nodes \(twin.id) and \(node.id) have the same ip and port")
        }
        for (index, server) in nodes.compactMap(\.server).enumerated() {
            for other in nodes.compactMap(\.server)[..<index]
            where other.member == server.member || other.url == server.url {
                throw ProvisioningError("two nodes have the member \(server.member) or the address \(server.url)")
            }
        }
        if let server = nodes.compactMap(\.server).first(where: { server in nodes.contains { $0.id == server.member } })
        {
            throw ProvisioningError("the member \(server.member) needs an id that no node has")
        }
        try validateSites()
        try validateTags(among: Set(nodes.filter { $0.server != nil }.map(\.id)))
    }

    func validateTags(among servers: Set<Int32>) throws(ProvisioningError) {
        guard tags.count <= GossipConfiguration.mostFlags else {
            throw ProvisioningError("more than \(GossipConfiguration.mostFlags) tags are listed")
        }
        for (index, tag) in tags.enumerated() {
            if tags[..<index].contains(where: { $0.name == tag.name }) {
                throw ProvisioningError("the tag \(tag.name) is listed twice")
            }
            if let address = tag.address?.address {
                guard !tags[..<index].contains(where: { $0.address?.address == address }) else {
                    throw ProvisioningError("two tags have the address \(address)")
                }
                guard !nodes.contains(where: { $0.gossip.address == address || $0.server?.url.address == address })
                else { throw ProvisioningError("the address \(address) belongs to a node, so it cannot move") }
            }
            guard Set(tag.preference).count == tag.preference.count, !tag.preference.isEmpty else {
                throw ProvisioningError("the preference of the tag \(tag.name) must name each server once")
            }
            if let other = tag.preference.first(where: { !servers.contains($0) }) {
                throw ProvisioningError("the tag \(tag.name) names node \(other), which is not a listed server")
            }
        }
    }
}

extension FailoverPlan.Tag {
    init(_ item: YAMLValue, in cluster: Int32) throws(ProvisioningError) {
        var name: WireName?
        var preference: [Int32] = []
        var handBack: Duration?
        var policy = FlagConfiguration.Policy.quorum
        var commands: (started: String?, ended: String?)
        try item.forEach(TagKey.self, of: "a tag") { (key, value) throws(ProvisioningError) in
            switch key {
            case .name: name = try value.tag(in: cluster)
            case .preference: preference = try value.list { (item) throws(ProvisioningError) in try item.id() }
            case .backAfter: handBack = try value.seconds(0...86_400)
            case .started: commands.started = try value.text()
            case .ended: commands.ended = try value.text()
            case .address, .interface: break
            case .policy:
                guard let named = FlagConfiguration.Policy(rawValue: try value.text().lowercased()) else {
                    throw value.error("policy is quorum or available")
                }
                policy = named
            }
        }
        guard let name, name.bytes.count <= 64 else { throw item.error("a tag needs a name of at most 64 bytes") }
        self.init(
            name: name, preference: preference, handBack: handBack, started: commands.started, ended: commands.ended,
            policy: policy, address: try TagAddress(of: item))
    }
}

extension FailoverPlan.Node {
    private enum Key: String, CaseIterable {
        case id, ip, port, bin, mi, member, memberPort = "member-port", sip, server
    }

    init(_ item: YAMLValue, defaultPort: Int = FailoverPlan.defaultPort) throws(ProvisioningError) {
        var sip: YAMLValue?
        var sipHost: String?
        var id: Int32?
        var host: String?
        var port = Int32(defaultPort)
        var url: BINEndpoint?
        var management: ManagementAddress?
        var member: Int32?
        var memberPort: Int32?
        try item.forEach(Key.self, of: "a node") { (key, value) throws(ProvisioningError) in
            switch key {
            case .id: id = try value.number(1...65_535)
            case .ip: host = try value.host()
            case .port: port = try value.number(1...65_535)
            case .bin: url = try value.url()
            case .mi: management = try value.managementAddress()
            case .member: member = try value.id()
            case .memberPort: memberPort = try value.number(1...65_535)
            case .sip: sip = value
            case .server: sipHost = try value.text()
            }
        }
        guard let id, let host else { throw item.error("a node needs id and ip") }
        var server: FailoverPlan.Server?
        if url != nil || management != nil || member != nil {
            guard let url, let management, let member else {
                throw item.error("node \(id) needs bin, mi and member; a witness has none of them")
            }
            let memberURL = BINEndpoint(url.transport, host: host, port: memberPort.map { Int($0) } ?? url.port)
            guard memberURL != url else {
                throw item.error("node \(id) needs a member-port, because the server itself uses \(url)")
            }
            let stated: HostAndPort?? = if let sip { .some(try sip.sipAddress()) } else { nil }
            server = FailoverPlan.Server(
                url: url, management: management, member: member, memberURL: memberURL, sip: stated)
            if stated == nil, let guess = sipHost.flatMap({ try? HostAndPort(parsing: $0, defaultPort: 5060) }) {
                server?.sip = (guess, false)
            }
        }
        self.init(id: id, gossip: BINEndpoint(host: host, port: Int(port)), server: server)
    }
}

extension YAMLValue {
    /// The cluster in the name of a tag, such as 1 in `vip/1`.
    var clusterOfTag: Int32? {
        guard let word, let slash = word.lastIndex(of: "/"), slash > word.startIndex else { return nil }
        return Int32(word[slash...].dropFirst())
    }

    /// Reads the name of a tag, also in the form of a server: `vip/1`.
    fileprivate func tag(in cluster: Int32) throws(ProvisioningError) -> WireName {
        let text = "\(try name())"
        guard try name().bytes.allSatisfy({ $0 >= 0x20 }) else { throw error("a tag cannot have control characters") }
        guard let number = clusterOfTag, let slash = text.lastIndex(of: "/") else { return try name() }
        guard number == cluster else {
            throw error("the tag \(text) is not in cluster \(cluster), which the file names")
        }
        return WireName(String(text[..<slash]))
    }

    fileprivate func host() throws(ProvisioningError) -> String {
        let text = try text()
        guard IPAddress(text) != nil || (!isNull && BINEndpoint(nodeURL: "bin:\(text):1") != nil) else {
            throw error("ip needs an address or a host name" + (text.isEmpty ? "" : ", not '\(text.prefix(60))'"))
        }
        return text
    }

    /// Reads `HOST`, `HOST:PORT` or `udp:HOST:PORT`; nil for `none`.
    func sipAddress() throws(ProvisioningError) -> HostAndPort? {
        let text = try text()
        if ["none", "off", "no", "false"].contains(text.lowercased()) { return nil }
        let bare = ["udp:", "sip:"].contains { text.lowercased().hasPrefix($0) } ? String(text.dropFirst(4)) : text
        guard let address = try? HostAndPort(parsing: bare, defaultPort: 5060),
            BINEndpoint(nodeURL: "bin:\(address)") != nil
        else {
            throw error("sip needs an address for UDP, such as 10.0.0.1:5060, or none")
        }
        return address
    }
}
