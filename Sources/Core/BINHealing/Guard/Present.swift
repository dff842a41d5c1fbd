/// The facts on which the ``WriteGuard`` decides: the owners of the sharing tags, the disabled links, and the agents in reach.
struct Present {
    let node: Int32
    /// The servers that have each sharing tag of the cluster; nil until the own server has listed its tags.
    private let tags: [String: Set<Int32>]?
    /// Whether the cluster has one tag, and only the own host has the floating address. Phones then talk to this server.
    let hasOnlyAddress: Bool
    private let disabled: Set<Int32>
    /// The peers whose agents answer questions, each with the kinds of which its server gives snapshots.
    private let answering: [(node: Int32, kinds: Set<RecordVersion.Kind>)]

    init(_ evidence: Evidence) {
        let uptime = evidence.clock.uptime
        var tags = Dictionary(uniqueKeysWithValues: evidence.tags.all.map { ($0, Set<Int32>()) })
        var answering: [(node: Int32, kinds: Set<RecordVersion.Kind>)] = []
        for tag in evidence.tags.owned(at: uptime) { tags[tag, default: []].insert(evidence.node) }
        for peer in evidence.peers.all.keys.sorted() {
            guard let page = evidence.page(of: peer), let testimony = page.testimony else { continue }
            for tag in testimony.tenures.keys where page.owns(tag) { tags[tag, default: []].insert(peer) }
            if testimony.answers { answering.append((peer, Set(testimony.checks.keys))) }
        }
        node = evidence.node
        let peersHaveAddresses = Set(
            evidence.peers.all.keys.compactMap { evidence.page(of: $0)?.testimony?.hasAddresses })
        hasOnlyAddress = tags.count == 1 && evidence.traits.hasAddresses == true && peersHaveAddresses == [false]
        self.tags = evidence.tags.areKnown ? tags : nil
        self.answering = answering
        disabled = Set(evidence.peers.all.filter { $1.hasDisabledLink(at: uptime) }.keys)
    }

    var hasSeveralTags: Bool { tags?.count ?? 0 > 1 }

    /// Returns the servers that own a record; nil while that is unknown. Two own it if both have its tag.
    func owners(of kind: RecordVersion.Kind, withTag tag: String?) -> Set<Int32>? {
        guard kind == .contact || kind == .dialog else { return [] }
        guard let tags else { return nil }
        return tags.count == 1 ? tags.values.first : tag.flatMap { tags[$0] } ?? []
    }

    /// Returns the peers that can tell what their servers hold.
    func witnesses(of kind: RecordVersion.Kind) -> [Int32] { answering.filter { $0.kinds.contains(kind) }.map(\.node) }

    /// - Parameter peer: 0 for an unknown node, which may be behind any link.
    func hasDisabledLink(to peer: Int32) -> Bool { peer == 0 ? !disabled.isEmpty : disabled.contains(peer) }
}
