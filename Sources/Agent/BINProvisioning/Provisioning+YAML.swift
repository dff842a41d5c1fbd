import BINCluster
import BINMessages
import BINWire
import Phrases

extension Provisioning {
    /// Parses a YAML document:
    ///
    /// ```yaml
    /// cluster: 1
    /// id: 10
    /// listen: bin:10.0.0.10:5555
    /// release: 4.0.1
    /// nodes:
    ///   - id: 1
    ///     url: bin:10.0.0.1:5555
    /// capabilities:
    ///   - name: usrloc-contact-repl
    ///     sync: true
    /// ```
    /// - Throws: ``ProvisioningError`` with the line number. Unknown keys are errors, because most are misspelt.
    package init(yaml bytes: [UInt8]) throws(ProvisioningError) { try self.init(YAMLReader.document(bytes)) }

    init(_ document: YAMLValue) throws(ProvisioningError) {
        self.init()
        var moved: (tags: [YAMLValue], settings: YAMLValue?, planFile: String?) = ([], nil, nil)
        for name in document.keys where FileKey(rawValue: name) == nil && AgentKey(rawValue: name) != nil {
            throw ProvisioningError(
                "line \(document[name]?.keyLine ?? 1): the key '\(name)' belongs below 'agent:', and is indented there")
        }
        for name in document["agent"]?.keys ?? [] { lines["agent.\(name)"] = document["agent"]?[name]?.keyLine }
        try document.forEach(FileKey.self, of: "a file") { (key, value) throws(ProvisioningError) in
            lines[key.rawValue] = value.keyLine
            switch key {
            case .version: try value.checkVersion()
            case .cluster: cluster = try value.id()
            case .id: node = try value.id()
            case .listen: url = try value.url()
            case .release: release = try value.release()
            case .sipAddress: sipAddress = try value.text()
            case .priority: priority = try value.number(0...Int32.max)
            case .pingRetries: pingRetries = try value.number(0...Int32.max)
            case .enabled: isEnabled = try value.flag()
            case .closed: isClosed = try value.flag()
            case .seed: isSeed = try value.flag()
            case .nodes: nodes = try value.list(NodeConfiguration.init)
            case .capabilities: capabilities = try value.list(CapabilityConfiguration.init)
            case .tags where value.word != nil && !value.isNull: moved.planFile = value.word
            case .tags:
                for item in try value.list({ (item) throws(ProvisioningError) in item }) {
                    let isMoved = item.keys.contains {
                        $0.nearest(in: TagKey.allCases.filter { $0 != .name }.map(\.rawValue)) != nil
                    }
                    if isMoved { moved.tags.append(item) } else { tags.append(try TagConfiguration(item)) }
                }
            case .failover: moved.settings = value.isNull ? nil : value
            case .bridgesIn: bridgesIn = try value.list(InwardBridge.init)
            case .bridgesOut: bridgesOut = try value.list(OutwardBridge.init)
            case .permissions: permissions = try Permissions(value)
            case .certificate: certificate = try value.text()
            case .key: self.key = try value.text()
            case .trust: trust = try value.text()
            case .mi where value.word != nil && !value.isNull: management = [try value.managementAddress()]
            case .mi: management = try value.list { (item) throws(ProvisioningError) in try item.managementAddress() }
            case .allowDialogSync: allowsDialogSync = try value.flag()
            // Files of 1.0.0 have this key. Hiding a warning was no consent to the loss of calls.
            case .joinWarning: break
            case .own:
                let own = try NodeConfiguration(value)
                (node, url) = (own.node, own.url)
            case .flags: branchFlags = try value.list { (item) throws(ProvisioningError) in try item.text() }
            case .dialogFlags: dialogFlags = try value.list { (item) throws(ProvisioningError) in try item.text() }
            case .dialogHashSize: dialogHashSize = try value.number(1...1 << 30)
            case .sockets:
                let tagged = try value.list { (item) throws(ProvisioningError) in try item.taggedSocket() }
                sockets = Dictionary(tagged) { first, _ in first }
            case .agent: agent = try AgentSettings(value)
            case .state: state = try StateSettings(value)
            case .programs: programs = try ProgramSettings(value)
            case .notify: notify = try NotifySettings(value)
            case .heal: heal = try HealSettings(value)
            case .mirror: mirror = value.isNull ? nil : try value.text()
            case .relays: relays = try value.list(NodeConfiguration.init)
            }
        }
        if let settings = moved.settings, moved.tags.isEmpty {
            throw settings.error("failover needs a list of tags, each with a name and a preference")
        }
        failover = try AgentFailover(tags: moved.tags, settings: moved.settings, in: cluster)
        failover.planFile = moved.planFile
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
        enum Key: String, CaseIterable {
            case id, url, release, priority, enabled, addresses
            case sipAddress = "sip-address"
            case pingRetries = "ping-retries"
        }
        try item.forEach(Key.self, of: "a node") { (key, value) throws(ProvisioningError) in
            switch key {
            case .id: id = try value.id()
            case .url: url = try value.url()
            case .release: rest.release = try value.release()
            case .sipAddress: rest.sipAddress = try value.text()
            case .priority: rest.priority = try value.number(0...Int32.max)
            case .pingRetries: rest.pingRetries = try value.number(0...Int32.max)
            case .enabled: rest.isEnabled = try value.flag()
            case .addresses:
                rest.addresses = try value.list { (item) throws(ProvisioningError) in try item.address() }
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
        enum Key: String, CaseIterable {
            case name, announce, serve, sync, donors
            case silenceLimit = "silence-limit"
            case ownSiteOnly = "own-site-only"
        }
        try item.forEach(Key.self, of: "a capability") { (key, value) throws(ProvisioningError) in
            switch key {
            case .name: name = try value.name()
            case .announce: rest.isAnnounced = try value.flag()
            case .serve: rest.servesSync = try value.flag()
            case .sync: rest.syncsAtStart = try value.flag()
            case .silenceLimit: rest.silenceLimit = .seconds(try value.number(1...86_400))
            case .ownSiteOnly: rest.syncsFromOwnSiteOnly = try value.flag()
            case .donors:
                rest.donors = Set(try value.list { (item) throws(ProvisioningError) in try item.id() })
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
        enum Key: String, CaseIterable {
            case name, active
        }
        try item.forEach(Key.self, of: "a sharing tag") { (key, value) throws(ProvisioningError) in
            switch key {
            case .name: name = try value.name()
            case .active: isActive = try value.flag()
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
        enum Key: String, CaseIterable {
            case cluster, addresses, capabilities
        }
        try item.forEach(Key.self, of: "a bridge") { (key, value) throws(ProvisioningError) in
            switch key {
            case .cluster: source = try value.id()
            case .addresses:
                addresses = Set(try value.list { (item) throws(ProvisioningError) in try item.address() })
            case .capabilities:
                capabilities = Set(try value.list { (item) throws(ProvisioningError) in try item.name() })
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
        enum Key: String, CaseIterable {
            case cluster, tag, urls
        }
        try item.forEach(Key.self, of: "a bridge") { (key, value) throws(ProvisioningError) in
            switch key {
            case .cluster: destination = try value.id()
            case .tag: tag = try value.name()
            case .urls: urls = try value.list { (item) throws(ProvisioningError) in try item.url() }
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
        enum Key: String, CaseIterable {
            case commands, messages
            case removeNodes = "remove-nodes"
            case yieldTags = "yield-tags"
        }
        try item.forEach(Key.self, of: "permissions") { (key, value) throws(ProvisioningError) in
            switch key {
            case .commands: commands = Set(try value.list { (item) throws(ProvisioningError) in try item.name() })
            case .removeNodes: removesNodes = try value.flag()
            case .yieldTags: yieldsTags = try value.flag()
            case .messages: genericMessages = try value.flag()
            }
        }
    }
}
