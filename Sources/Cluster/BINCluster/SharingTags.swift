import BINMessages

/// The sharing tags of the cluster as this node knows them (Spec/clusterer.md, sharing tags).
struct SharingTags: Sendable {
    struct Tag: Sendable {
        let name: WireName
        var isActive: Bool
        /// Whether the configuration activated the tag. Such a tag is announced to each node that becomes reachable.
        var isConfigured: Bool
        /// The other node that last announced the tag as active.
        var holder: Int32?
        /// When this node last announced the tag to each other node, in nanoseconds.
        var told: [Int32: Int64] = [:]
        /// The nodes that have not yet confirmed the announcement of the tag.
        var unconfirmed = SortedIDs()
        var glareLimit = RateLimit(interval: .seconds(1), burst: 2)
        /// When to repeat the announcement, in nanoseconds; `Int64.max` for never. A repetition is needed after two
        /// nodes activated the tag at the same time.
        var repeatAt = Int64.max
    }

    private(set) var tags: [Tag] = []

    var count: Int { tags.count }
    var indices: Range<Int> { tags.indices }

    subscript(index: Int) -> Tag {
        get { tags[index] }
        set { tags[index] = newValue }
    }

    var repeatAt: Int64 { tags.lazy.map(\.repeatAt).min() ?? .max }

    func index(of name: WireName) -> Int? { tags.firstIndex { $0.name == name } }

    func isActive(_ name: WireName) -> Bool { tags.contains { $0.name == name && $0.isActive } }

    mutating func add(_ name: WireName, isActive: Bool) {
        guard index(of: name) == nil else { return }
        tags.append(Tag(name: name, isActive: isActive, isConfigured: isActive))
    }

    mutating func forget(node: Int32) {
        for index in tags.indices {
            tags[index].told[node] = nil
            if tags[index].holder == node { tags[index].holder = nil }
            tags[index].unconfirmed.remove(node)
        }
    }

    mutating func stepDown(_ index: Int) {
        tags[index].isActive = false
        tags[index].repeatAt = .max
        tags[index].told = [:]
        tags[index].unconfirmed = SortedIDs()
    }
}
