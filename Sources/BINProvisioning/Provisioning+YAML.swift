import BINCluster
import BINMessages
import BINWire

extension Provisioning {
    /// Parses a YAML document:
    ///
    /// ```yaml
    /// cluster: 1
    /// id: 9
    /// listen: bin:10.0.0.9:5555
    /// release: 4.0.1
    /// nodes:
    ///   - id: 1
    ///     url: bin:10.0.0.1:5555
    /// capabilities:
    ///   - name: usrloc-contact-repl
    ///     sync: true
    /// ```
    /// - Throws: ``ProvisioningError`` with the line number. Unknown keys are errors, because most are misspelt.
    package init(yaml bytes: [UInt8]) throws(ProvisioningError) {
        self.init()
        try YAMLMapping(YAMLReader.document(bytes), "a file").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "version": try value.checkVersion()
            case "cluster": cluster = try value.id()
            case "id": node = try value.id()
            case "listen": url = try value.url()
            case "release": release = try value.release()
            case "sip-address": sipAddress = try value.text()
            case "priority": priority = try value.number(0...Int32.max)
            case "ping-retries": pingRetries = try value.number(0...Int32.max)
            case "enabled": isEnabled = try value.flag()
            case "closed": isClosed = try value.flag()
            case "seed": isSeed = try value.flag()
            case "nodes": nodes = try value.list(NodeConfiguration.init)
            case "capabilities": capabilities = try value.list(CapabilityConfiguration.init)
            case "tags": tags = try value.list(TagConfiguration.init)
            case "bridges-in": bridgesIn = try value.list(InwardBridge.init)
            case "bridges-out": bridgesOut = try value.list(OutwardBridge.init)
            case "permissions": permissions = try Permissions(value)
            case "certificate": certificate = try value.text()
            case "key": self.key = try value.text()
            case "trust": trust = try value.text()
            case "mi" where value.word != nil: management = [try value.managementAddress()]
            case "mi": management = try value.list { (item) throws(ProvisioningError) in try item.managementAddress() }
            case "join-warning": warnsBeforeJoining = try value.flag()
            case "self":
                let own = try NodeConfiguration(value)
                (node, url) = (own.node, own.url)
            case "flags": branchFlags = try value.list { (item) throws(ProvisioningError) in try item.text() }
            case "dialog-flags": dialogFlags = try value.list { (item) throws(ProvisioningError) in try item.text() }
            case "sockets":
                let tagged = try value.list { (item) throws(ProvisioningError) in try item.taggedSocket() }
                sockets = Dictionary(tagged) { first, _ in first }
            case "relays": relays = try value.list(NodeConfiguration.init)
            default: throw value.unknownKey(key)
            }
        }
    }
}

extension YAMLValue {
    /// Reads a socket as the configuration of a server has it, such as `udp:10.0.0.1:5060 tag phones`.
    fileprivate func taggedSocket() throws(ProvisioningError) -> (String, String) {
        let words = try text().split(whereSeparator: \.isWhitespace)
        guard let address = words.first, let colon = address.firstIndex(of: ":"),
            address.split(separator: ":").count >= 3, address.split(separator: ":").last.flatMap({ UInt16($0) }) != nil,
            let tag = words.drop(while: { $0.lowercased() != "tag" }).dropFirst().first
        else { throw error("a socket needs protocol, address, port and tag, as in 'udp:10.0.0.1:5060 tag phones'") }
        let transport = address[..<colon].lowercased()
        return ("\(transport):\(tag)", transport + address[colon...])
    }
}

extension NodeConfiguration {
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        var id: Int32?
        var url: BINEndpoint?
        var rest = NodeConfiguration(node: 1, url: BINEndpoint(host: "", port: 1))
        try YAMLMapping(item, "a node").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "id": id = try value.id()
            case "url": url = try value.url()
            case "release": rest.release = try value.release()
            case "sip-address": rest.sipAddress = try value.text()
            case "priority": rest.priority = try value.number(0...Int32.max)
            case "ping-retries": rest.pingRetries = try value.number(0...Int32.max)
            case "enabled": rest.isEnabled = try value.flag()
            case "addresses":
                rest.addresses = try value.list { (item) throws(ProvisioningError) in try item.address() }
            default: throw value.unknownKey(key)
            }
        }
        guard let id, let url else { throw item.error("a node needs id and url") }
        self = rest
        self.node = id
        self.url = url
    }
}

extension CapabilityConfiguration {
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        guard item.isMapping else {
            self.init(try item.name())
            return
        }
        var name: WireName?
        var rest = CapabilityConfiguration(WireName("-"))
        try YAMLMapping(item, "a capability").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "name": name = try value.name()
            case "announce": rest.isAnnounced = try value.flag()
            case "serve": rest.servesSync = try value.flag()
            case "sync": rest.syncsAtStart = try value.flag()
            case "silence-limit": rest.silenceLimit = .seconds(try value.number(1...86_400))
            case "own-site-only": rest.syncsFromOwnSiteOnly = try value.flag()
            case "donors":
                rest.donors = Set(try value.list { (item) throws(ProvisioningError) in try item.id() })
            default: throw value.unknownKey(key)
            }
        }
        guard let name else { throw item.error("a capability needs a name") }
        self = rest
        self.name = name
        // Other nodes exchange sync data only with nodes that announce the capability.
        isAnnounced = isAnnounced || servesSync || syncsAtStart
    }
}

extension TagConfiguration {
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        guard item.isMapping else {
            self.init(try item.name())
            return
        }
        var name: WireName?
        var isActive = false
        try YAMLMapping(item, "a sharing tag").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "name": name = try value.name()
            case "active": isActive = try value.flag()
            default: throw value.unknownKey(key)
            }
        }
        guard let name else { throw item.error("a sharing tag needs a name") }
        self.init(name, isActive: isActive)
    }
}

extension InwardBridge {
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        var source: Int32?
        var addresses: Set<IPAddress> = []
        var capabilities: Set<WireName> = []
        try YAMLMapping(item, "a bridge").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "cluster": source = try value.id()
            case "addresses":
                addresses = Set(try value.list { (item) throws(ProvisioningError) in try item.address() })
            case "capabilities":
                capabilities = Set(try value.list { (item) throws(ProvisioningError) in try item.name() })
            default: throw value.unknownKey(key)
            }
        }
        guard let source, !addresses.isEmpty, !capabilities.isEmpty else {
            throw item.error("a bridge from a cluster needs cluster, addresses and capabilities")
        }
        self.init(from: source, addresses: addresses, capabilities: capabilities)
    }
}

extension OutwardBridge {
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        var destination: Int32?
        var tag: WireName?
        var urls: [BINEndpoint] = []
        try YAMLMapping(item, "a bridge").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "cluster": destination = try value.id()
            case "tag": tag = try value.name()
            case "urls": urls = try value.list { (item) throws(ProvisioningError) in try item.url() }
            default: throw value.unknownKey(key)
            }
        }
        guard let destination, let tag, !urls.isEmpty else {
            throw item.error("a bridge to a cluster needs cluster, tag and urls")
        }
        self.init(to: destination, while: tag, urls: urls)
    }
}

extension Permissions {
    fileprivate init(_ item: YAMLValue) throws(ProvisioningError) {
        self.init()
        try YAMLMapping(item, "permissions").forEach { (key, value) throws(ProvisioningError) in
            switch key {
            case "commands": commands = Set(try value.list { (item) throws(ProvisioningError) in try item.name() })
            case "remove-nodes": removesNodes = try value.flag()
            case "yield-tags": yieldsTags = try value.flag()
            case "messages": genericMessages = try value.flag()
            default: throw value.unknownKey(key)
            }
        }
    }
}
