package import BINGossip
package import BINMessages
package import BINWire
package import ManagementProtocol

/// The servers and sharing tags of a cluster, as the command `failover` needs them. All nodes use the same file.
///
/// ```yaml
/// cluster: 1
/// tags:
///   - name: east
///     preference: [1, 2]
/// nodes:
///   - id: 1
///     bin: bin:10.0.0.1:5555
///     mi: http://127.0.0.1:8888/mi
///     ip: 10.0.0.1
///     member: 11
/// ```
package struct FailoverPlan: Sendable {
    package struct Tag: Sendable {
        package var name: WireName
        /// The servers that can have the tag, the best one first.
        package var preference: [Int32]
        /// How long a better server must work before it gets the tag back; nil for never.
        package var handBack: Duration?
        /// The shell command that runs while the server has the tag.
        package var started: String?
        /// The shell command that runs after the server has lost the tag.
        package var ended: String?
    }

    package struct Node: Sendable {
        package var id: Int32
        /// The address at which the nodes talk about leases.
        package var gossip: BINEndpoint
        /// The OpenSIPS server; nil for a witness, which only votes.
        package var server: Server?
    }

    package struct Server: Sendable {
        /// The address of the server in its cluster.
        package var url: BINEndpoint
        /// The management interface of the server.
        package var management: ManagementAddress
        /// The ID and the address by which the servers know this node as a member of their cluster.
        package var member: Int32
        package var memberURL: BINEndpoint
    }

    package var cluster: Int32 = 1
    /// The duration of a lease. After the failure of a server, another one has its tags after about this time.
    package var lease = Duration.seconds(2)
    /// The release of the servers; nil if the file does not state it.
    package var release: Release?
    package var tags: [Tag] = []
    package var nodes: [Node] = []

    package static let defaultPort = 5560

    package func node(_ id: Int32) throws(ProvisioningError) -> Node {
        guard let node = nodes.first(where: { $0.id == id }) else {
            let ids = nodes.map { "\($0.id)" }.joined(separator: ", ")
            throw ProvisioningError("node \(id) is not listed; there are \(ids)")
        }
        return node
    }

    /// Returns the configuration of the gossip member that votes on the tags.
    package func gossip(of node: Node) -> GossipConfiguration {
        var member = GossipConfiguration(cluster: cluster, node: node.id, url: node.gossip)
        member.neighbours = nodes.filter { $0.id != node.id }.map(\.gossip)
        member.flags = tags.map { tag in
            var flag = FlagConfiguration(tag.name, preferred: tag.preference, policy: .quorum)
            flag.voters = nodes.map(\.id)
            return flag
        }
        // Rounds carry only the orders of operators and the state of the nodes. Leases have their own messages.
        member.timing = GossipTiming(interval: lease / 4)
        member.timing.lease = lease
        return member
    }
}

extension FailoverPlan {
    /// Reads a YAML or JSON file.
    /// - Throws: ``ProvisioningError``, whose description begins with the path of the file.
    package init(path: String) throws(ProvisioningError) {
        do throws(ProvisioningError) {
            try self.init(yaml: ProvisioningFile(path: path).contents())
        } catch {
            throw ProvisioningError("\(path): \(error)")
        }
    }

    package init(yaml bytes: [UInt8]) throws(ProvisioningError) {
        self.init()
        try YAMLMapping(YAMLReader.document(bytes), "a file").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "version": try value.checkVersion()
            case "cluster": cluster = try value.id()
            case "lease": lease = try value.seconds(0.3...60)
            case "release": release = try value.release()
            case "tags": tags = try value.list(Tag.init)
            case "nodes": nodes = try value.list(Node.init)
            default: throw value.unknownKey(key)
            }
        }
        try check()
    }

    private func check() throws(ProvisioningError) {
        guard !nodes.isEmpty, !tags.isEmpty else { throw ProvisioningError("the file needs nodes and tags") }
        guard nodes.count <= 32 else { throw ProvisioningError("more than 32 nodes are listed") }
        guard tags.count <= GossipConfiguration.mostFlags else {
            throw ProvisioningError("more than \(GossipConfiguration.mostFlags) tags are listed")
        }
        for (index, node) in nodes.enumerated() where nodes[..<index].contains(where: { $0.id == node.id }) {
            throw ProvisioningError("node \(node.id) is listed twice")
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
        let servers = Set(nodes.filter { $0.server != nil }.map(\.id))
        for (index, tag) in tags.enumerated() {
            if tags[..<index].contains(where: { $0.name == tag.name }) {
                throw ProvisioningError("the tag \(tag.name) is listed twice")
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
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        var name: WireName?
        var preference: [Int32] = []
        var handBack: Duration?
        var commands: (started: String?, ended: String?)
        try YAMLMapping(item, "a tag").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "name": name = try value.name()
            case "preference": preference = try value.list { (item) throws(ProvisioningError) in try item.id() }
            case "back-after": handBack = try value.seconds(0...86_400)
            case "started": commands.started = try value.text()
            case "ended": commands.ended = try value.text()
            default: throw value.unknownKey(key)
            }
        }
        guard let name, name.bytes.count <= 64 else { throw item.error("a tag needs a name of at most 64 bytes") }
        self.init(
            name: name, preference: preference, handBack: handBack, started: commands.started, ended: commands.ended)
    }
}

extension FailoverPlan.Node {
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        var id: Int32?
        var host: String?
        var port = Int32(FailoverPlan.defaultPort)
        var url: BINEndpoint?
        var management: ManagementAddress?
        var member: Int32?
        var memberPort: Int32?
        try YAMLMapping(item, "a node").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "id": id = try value.number(1...65_535)
            case "ip": host = try value.text()
            case "port": port = try value.number(1...65_535)
            case "bin": url = try value.url()
            case "mi": management = try value.managementAddress()
            case "member": member = try value.id()
            case "member-port": memberPort = try value.number(1...65_535)
            // The address for SIP, which other programs use.
            case "server": _ = try value.text()
            default: throw value.unknownKey(key)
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
            server = FailoverPlan.Server(url: url, management: management, member: member, memberURL: memberURL)
        }
        self.init(id: id, gossip: BINEndpoint(host: host, port: Int(port)), server: server)
    }
}
