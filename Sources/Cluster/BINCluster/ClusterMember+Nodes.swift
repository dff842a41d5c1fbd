public import BINMessages
public import BINWire

extension ClusterMember {
    /// Whether a node may introduce itself: if its ID is unknown, or if it was down and returned with a new address.
    func mayIntroduceItself(_ id: Int32, from source: PacketSource) -> Bool {
        guard let index = table.index(of: id) else { return true }
        let node = table[index]
        return !node.isConfigured && !node.isReachable && node.link.state == .down
            && !node.addresses.contains(source.address)
    }

    /// Adds a node from its description (RX-7, RX-24, RX-26), in place of any known node with the same ID.
    mutating func addNode(
        _ id: Int32, _ properties: NodeProperties, _ packet: RawSpan, _ source: Int32
    ) throws(Refusal) {
        guard id > 0 else { throw Refusal(.badID, node: source) }
        guard id != configuration.node else { throw Refusal(.ownID, node: source) }
        guard hasRoom || table.index(of: id) != nil else { throw Refusal(.tooManyNodes, node: source) }
        guard let text = properties.url.string(in: packet), let url = BINEndpoint(nodeURL: text),
            let sipAddress = properties.sipAddress.string(in: packet),
            sipAddress.utf8.count <= BINEndpoint.maximumURLLength
        else { throw Refusal(.badURL, node: source) }
        var node = NodeConfiguration(node: id, url: url)
        node.sipAddress = sipAddress
        node.priority = properties.priority
        node.pingRetries = Swift.max(0, Swift.min(properties.pingRetries, 60))
        removeNode(id, at: now)
        insert(node, dialect, isConfigured: false)
        actions.append(.event(.nodeAdded(id)))
    }

    mutating func sendDescription(to index: Int) {
        var description = NodeDescription()
        var texts = TextArena()
        description.origin = origin
        description.properties = ownProperties(&texts)
        description.path = ownPath
        send(description, texts: texts.bytes, to: index)
    }

    /// Asks a node for its SIP address, which decides who gets its contacts in a federation (UL-23).
    ///
    /// The request resets the node's link (CL-31). At the first contact, that link is not up yet.
    mutating func askForDescription(_ index: Int, answering source: PacketSource?) {
        let node = table[index]
        guard configuration.followsRecords, node.dialect.layout != .a, node.sipAddress.isEmpty, !node.isDescribed,
            !node.wasAskedForDescription, !node.isGuest,
            capabilities.contains(where: { $0.name == GuestMark.contacts })
        else { return }
        table[index].wasAskedForDescription = true
        var unknown = UnknownID()
        unknown.origin = origin
        if let source { answer(unknown, source, node.dialect) } else { send(unknown, to: index) }
    }

    /// Takes the SIP address of a known node from a description, unless that address is known already.
    mutating func takeSite(_ properties: NodeProperties, of index: Int, _ packet: RawSpan) {
        guard configuration.followsRecords, table[index].sipAddress.isEmpty,
            let site = properties.sipAddress.string(in: packet), site.utf8.count <= BINEndpoint.maximumURLLength
        else { return }
        table[index].sipAddress = Array(site.utf8)
    }

    /// Answers the PING of an unknown node with a request to introduce itself (CL-16).
    mutating func takeStranger(_ id: Int32, _ source: PacketSource) throws(Refusal) {
        guard configuration.admitsStrangers else { throw Refusal(.unknownNode, node: id) }
        guard strangerLimit.allows(at: now) else { throw Refusal(.rateLimited, node: id) }
        var unknown = UnknownID()
        unknown.origin = origin
        answer(unknown, source, dialect)
    }

    /// Adds a node that introduces itself, or whose introduction a known node forwards.
    mutating func takeIntroduction(
        _ origin: ClustererOrigin, _ properties: NodeProperties, _ path: FloodPath, _ packet: RawSpan,
        _ source: PacketSource, isItself: Bool
    ) throws(Refusal) {
        let id = origin.source
        try checkStranger(id, origin.cluster)
        try checkPath(path.nodes, of: id)
        guard configuration.admitsStrangers || !isItself else { throw Refusal(.unknownNode, node: id) }
        // A node that introduces itself must send from the address in its URL, unless the URL has a host name.
        let url = properties.url.string(in: packet).flatMap { BINEndpoint(nodeURL: $0) }
        guard isItself ? url?.address ?? source.address == source.address : table.contains(source.address) else {
            throw Refusal(.wrongAddress, node: id)
        }
        try addNode(id, properties, packet, id)
        if let index = table.index(of: id) { table[index].isDescribed = true }
    }

    func checkStranger(_ id: Int32, _ cluster: Int32) throws(Refusal) {
        guard cluster == configuration.cluster else { throw Refusal(.wrongCluster, node: id) }
        guard id > 0 else { throw Refusal(.badID) }
        guard id != configuration.node else { throw Refusal(.ownID, node: id) }
        guard isEnabled else { throw Refusal(.selfDisabled, node: id) }
        guard configuration.discoversNodes else { throw Refusal(.unknownNode, node: id) }
    }

    // MARK: Changes by the host program

    /// Adds a node or changes its configuration. If the URL changes, removes the node and adds it again.
    /// - Throws: ``ConfigurationFault`` if the configuration is invalid.
    public mutating func setNode(_ node: NodeConfiguration, at now: Instant) throws(ConfigurationFault) {
        self.now = now
        let nodeDialect = try nodeDialect(node)
        if !configuration.allowsMisreading {
            try Dialect.check(Set(table.nodes.map(\.dialect.release) + [dialect.release, nodeDialect.release]))
        }
        if let index = table.index(of: node.node) {
            guard table[index].url == node.url else {
                removeNode(node.node, at: now)
                try setNode(node, at: now)
                return
            }
            let changed = Node(node, dialect: nodeDialect, timing: configuration.timing, isConfigured: true)
            if table[index].isEnabled != node.isEnabled { restartLink(index) }
            table[index].isEnabled = node.isEnabled
            table[index].sipAddress = changed.sipAddress
            table[index].priority = changed.priority
            table[index].pingRetries = changed.pingRetries
            table[index].dialect = nodeDialect
            for address in changed.addresses where !table[index].addresses.contains(address) {
                table[index].addresses.append(address)
            }
            table[index].isConfigured = true
            routesAreStale = true
        } else {
            try add(node)
            actions.append(.event(.nodeAdded(node.node)))
            if dialect.layout == nil, isStarted, let index = table.index(of: node.node) {
                table[index].link.assume(.up, at: now)
            }
        }
        settle()
    }

    public mutating func removeNode(_ id: Int32, at now: Instant) {
        self.now = now
        guard let index = table.index(of: id) else { return }
        if table[index].link.state == .up { restartLink(index) }
        if table[index].isReachable { actions.append(.event(.nodeDown(id))) }
        nodeWentDown(index)
        table.remove(id)
        tags.forget(node: id)
        refusals.forget(node: id)
        routesAreStale = true
        actions.append(.event(.nodeRemoved(id)))
        settle()
    }

    /// Replaces the configured nodes of the cluster with `nodes`. Nodes that introduced themselves stay.
    /// - Throws: ``ConfigurationFault`` for the first invalid node. Changes to earlier nodes in the list remain.
    package mutating func reload(_ nodes: [NodeConfiguration], at now: Instant) throws(ConfigurationFault) {
        self.now = now
        let ids = Set(nodes.map(\.node))
        guard ids.count == nodes.count else {
            let twice = nodes.first { node in nodes.count { $0.node == node.node } > 1 }
            throw .duplicateNode(twice?.node ?? 0)
        }
        for node in table.nodes where !ids.contains(node.id) && node.isConfigured {
            removeNode(node.id, at: now)
        }
        for node in nodes { try setNode(node, at: now) }
    }

    /// Sets the addresses of a node, after the lookup that ``ClusterAction/resolve(_:_:)`` requested.
    public mutating func resolved(_ id: Int32, to addresses: [IPAddress]) {
        guard let index = table.index(of: id) else { return }
        table[index].addresses = Array(addresses.prefix(16))
    }

    /// Enables or disables this node. A disabled node sends no packets and ignores received ones.
    package mutating func setEnabled(_ isEnabled: Bool, at now: Instant) {
        self.now = now
        guard self.isEnabled != isEnabled else { return }
        self.isEnabled = isEnabled
        for index in table.indices {
            if dialect.layout == nil {
                changeLink(index) { $0.assume(isEnabled ? .up : .down, at: $1) }
            } else {
                // Resets the link without telling the peers, because a disabled node sends nothing.
                let before = table[index].link.state
                table[index].link.restart()
                if before != .restartPinging { actions.append(.event(.linkChanged(table[index].id, .restartPinging))) }
            }
            table[index].neighbours = SortedIDs()
        }
        routesAreStale = true
        settle()
        if isEnabled { tick(at: now) }
    }

    /// Returns the URL of a node; nil if the node is unknown.
    public func url(of id: Int32) -> BINEndpoint? {
        // As in ``nextHop(to:)``, without a closure.
        guard let index = table.index(of: id) else { return nil }
        return table[index].url
    }
}
