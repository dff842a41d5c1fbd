import ServerFacts

/// Tells which servers form a site: they back each other up, with a common sharing tag or floating address.
///
/// Without a sign of separate sites, all servers count as one.
struct Sites {
    private let files: [ServerSettings]
    private let reports: [Int32: ServerReport]

    init(of cluster: ObservedCluster) {
        files = cluster.configurations
        reports = cluster.live.servers
    }

    /// Returns false if two servers are at different sites: they share no tag, and one of them has another backup.
    func areTogether(_ one: ServerSettings, _ other: ServerSettings) -> Bool {
        let pair = [one, other]
        let declareTags = pair.allSatisfy { $0.tags?.isEmpty == false }
        let hasBackup = pair.contains { server in files.contains { Self.shareTag(server, $0) } }
        return !declareTags || Self.shareTag(one, other) || !hasBackup
    }

    /// Returns whether two running servers have a common tag of their own.
    func areTogether(_ one: Int32, _ other: Int32) -> Bool { !tags(of: one).isDisjoint(with: tags(of: other)) }

    /// Returns the sharing tags that a running server may take. A tag that only other servers declare as backup belongs to
    /// another site.
    func tags(of node: Int32) -> Set<String> {
        let listed = reports[node]?.tags ?? [:]
        guard let declared = files.first(where: { $0.node == node })?.tags, !declared.isEmpty else {
            return Set(listed.keys)
        }
        let own = listed.filter { tag, isActive in
            isActive || declared[tag] != nil || !files.contains { $0.knownTags[tag] == false }
        }
        return Set(own.keys)
    }

    /// Returns whether the servers that declare a tag share a floating address at which another server does not listen.
    func isOutside(_ server: ServerSettings, siteOf tag: String) -> Bool {
        let members = files.filter { $0.knownTags[tag] != nil }.map { Self.addresses(of: [$0]) }
        let floating = members.dropFirst().reduce(members.first ?? []) { $0.intersection($1) }
        return members.count > 1 && !floating.isEmpty && floating.isDisjoint(with: Self.addresses(of: [server]))
    }

    /// Returns whether each group of servers is a site of the sharing tag that it names.
    func areSeparate(_ groups: [(value: String, files: [ServerSettings])]) -> Bool {
        groups.allSatisfy { tag, members in
            let others = groups.filter { $0.value != tag }.flatMap(\.files)
            func declares(_ file: ServerSettings) -> Bool { file.knownTags.keys.contains { $0.hasPrefix(tag + "/") } }
            let hasOwnAddresses = Self.addresses(of: members).isDisjoint(with: Self.addresses(of: others))
            let hasOwnTag = members.allSatisfy(declares) && !others.contains(where: declares)
            return !tag.isEmpty && hasOwnAddresses && (members.count > 1 || hasOwnTag)
        }
    }

    private static func shareTag(_ one: ServerSettings, _ other: ServerSettings) -> Bool {
        one != other && one.knownTags.keys.contains { other.knownTags[$0] != nil }
    }

    private static func addresses(of servers: [ServerSettings]) -> Set<String> {
        Set(servers.flatMap(\.movableSockets).map(\.address))
    }
}

extension ObservedCluster {
    var sites: Sites { Sites(of: self) }
}
