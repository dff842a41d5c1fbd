/// The facts on which the ``WriteGuard`` decides. None of them comes from a log of changes.
struct Present: Sendable {
    typealias Kind = RecordVersion.Kind

    /// The latest known state of one server. A server that is out of reach keeps its tags and addresses.
    struct Server: Sendable {
        var tags: Set<String> = []
        /// Whether its host has each address on which it listens; nil if that is unknown.
        var hasAddresses: Bool?
        /// The kinds of records about which it can be asked now.
        var answers: Set<Kind> = []
    }

    /// The server that would get the write.
    let node: Int32
    let unixSeconds: Int64
    /// All servers, including ``node``.
    var servers: [Int32: Server] = [:]
    /// The sharing tags of the cluster; nil until the server has listed them.
    var tags: Set<String>?
    var hasFloatingAddress = false
    var disabledLinks = DisabledLinks()
    var traits = ServerTraits()

    /// Whether all servers take requests side by side: the cluster has no floating address, and no tag or several.
    var isActive: Bool { !hasFloatingAddress && tags?.count != 1 }
    var hasSeveralTags: Bool { tags?.count ?? 0 > 1 }

    /// Returns the servers that serve a record. All others are its backups.
    /// - Parameter tag: the sharing tag of a call.
    func serving(tag: String?) -> [Int32] {
        let ownTag = hasSeveralTags ? tag : nil
        if ownTag == nil, isActive { return servers.keys.sorted() }
        return servers.filter { _, server in
            let hasTag = ownTag.map(server.tags.contains) ?? !server.tags.isEmpty
            let hasAddress = hasFloatingAddress && server.hasAddresses == true
            return hasTag || hasAddress
        }.keys.sorted()
    }

    func canAsk(_ node: Int32, about kind: Kind) -> Bool { servers[node]?.answers.contains(kind) ?? false }
}

extension Present {
    init(_ evidence: Evidence) {
        self.init(node: evidence.node, unixSeconds: evidence.clock.unixSeconds)
        servers[node] = Server(
            tags: evidence.tags.owned(at: evidence.clock.uptime), hasAddresses: evidence.traits.hasAddresses,
            answers: Set(evidence.settings.kinds.filter { evidence.syncs[$0] == .complete }))
        var known = evidence.tags.all.union(servers[node]?.tags ?? [])
        for (peer, log) in evidence.peers.all {
            guard let page = log.page else { continue }
            let owned = Set(page.testimony.tenures.keys.filter(page.owns))
            let kinds = evidence.isCurrent(log) ? Set(page.testimony.checks.keys) : []
            servers[peer] = Server(tags: owned, hasAddresses: page.testimony.hasAddresses, answers: kinds)
            known.formUnion(owned)
        }
        tags = evidence.tags.areKnown ? known : nil
        hasFloatingAddress = evidence.hasFloatingAddress
        disabledLinks = evidence.disabledLinks
        traits = evidence.traits
    }
}
