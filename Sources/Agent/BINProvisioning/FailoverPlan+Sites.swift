import BINGossip

// The servers of a site, or behind one edge, decide about their tags without the others (FO-14).

extension FailoverPlan {
    package struct Site: Hashable, Sendable {
        package var name: String
        /// The servers and witnesses, in ascending order.
        package var nodes: [Int32]

        package init(name: String, nodes: [Int32]) { (self.name, self.nodes) = (name, nodes.sorted()) }
    }

    /// Returns the site of a tag: the smallest one that has all its servers; nil if none has.
    package func site(of tag: Tag) -> Site? {
        sites.filter { Set(tag.preference).isSubset(of: $0.nodes) }.min {
            ($0.nodes.count, $0.name) < ($1.nodes.count, $1.name)
        }
    }

    package func voters(of tag: Tag) -> [Int32] { site(of: tag)?.nodes ?? nodes.map(\.id) }

    /// The settings that all nodes must share, for people.
    package var summary: String {
        func list(_ ids: [Int32]) -> String { ids.sorted().map(String.init).joined(separator: " ") }
        let parts = sites.sorted { $0.name < $1.name }.map { ", site \($0.name) of \(list($0.nodes))" }
        let available = tags.filter { $0.policy == .available }.map { ", \($0.name) available" }.sorted()
        return "voters \(list(nodes.map(\.id)))\((parts + available).joined()) and lease \(lease)"
    }

    /// Returns the further settings that a node must share with the others, by name. The interface and the text of commands may
    /// differ, and a node needs no details of a tag that it cannot have.
    package func commonSettings(of node: Int32) -> [String: String] {
        var settings = ["the list of tags": tags.map { "\($0.name)" }.sorted().joined(separator: ", ")]
        for tag in tags {
            func set(_ name: String, _ value: String?) { settings["\(name) of the tag \(tag.name)"] = value ?? "none" }
            set("the preference", "\(tag.preference)")
            guard tag.preference.contains(node) else { continue }
            set("the address", tag.address.map { "\($0)" })
            set("'back-after'", tag.handBack.map { "\($0)" })
            set("'started'", tag.started.map { _ in "a command" })
            set("'ended'", tag.ended.map { _ in "a command" })
        }
        return settings
    }

    /// The weaknesses that show without a server, as sentences.
    package var weaknesses: [String] {
        let weak = tags.filter { $0.policy == .quorum && voters(of: $0).count == 2 }.map { site(of: $0)?.name }
        return Set(weak).map { site in
            "two nodes\(site.map { " of the site \($0)" } ?? "") need a witness: "
                + "otherwise no server has the tags while one of them is down"
        }.sorted()
    }

    func validateSites() throws(ProvisioningError) {
        for site in sites {
            if let other = site.nodes.first(where: { id in !nodes.contains { $0.id == id } }) {
                throw ProvisioningError("the site \(site.name) names node \(other), which is not listed")
            }
        }
    }
}

extension YAMLValue {
    /// Reads the name of a site or a group.
    func label() throws(ProvisioningError) -> String { try Self.label(text(), in: self) }

    private static func label(_ text: String, in value: YAMLValue) throws(ProvisioningError) -> String {
        guard (1...32).contains(text.utf8.count), text.utf8.allSatisfy({ $0 > 0x20 }) else {
            throw value.error("the name of a site or group needs 1 to 32 bytes, without spaces")
        }
        return text
    }

    /// Reads lines such as `east: [1, 2, 5]`.
    func sites() throws(ProvisioningError) -> [FailoverPlan.Site] {
        if isNull { return [] }
        guard case .mapping(let entries) = content, entries.count <= FailoverPlan.mostNodes else {
            throw error(
                "sites needs up to \(FailoverPlan.mostNodes) lines with a name and nodes, such as east: [1, 2, 5]")
        }
        return try entries.map { (name, value) throws(ProvisioningError) in
            let nodes = try value.list { (item) throws(ProvisioningError) in try item.number(1...65_535) }
            guard !nodes.isEmpty, Set(nodes).count == nodes.count else {
                throw value.error("a site must name each of its nodes once")
            }
            return FailoverPlan.Site(name: try Self.label(name, in: value), nodes: nodes)
        }
    }
}
