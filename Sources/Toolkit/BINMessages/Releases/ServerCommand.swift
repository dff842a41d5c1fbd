/// A command of the management interface, as people type it for `opensips-cli`. Release 4.0 renamed all of them.
package struct ServerCommand: Hashable, Sendable {
    private let formerName: String
    private let name: String
    private let arguments: [String]
    /// What the command costs a running cluster, as a sentence; nil if it is harmless.
    package let cost: String?

    private init(_ formerName: String, _ name: String, _ arguments: [String] = [], cost: String? = nil) {
        (self.formerName, self.name, self.arguments, self.cost) = (formerName, name, arguments, cost)
    }

    package static let listNodes = Self("clusterer_list", "clusterer:list")
    package static let listCapabilities = Self("clusterer_list_cap", "clusterer:list_cap")
    package static let countPhones = Self("get_statistics", "statistics:get", ["usrloc:"])
    package static let listPhones = Self(
        "ul_dump", "usrloc:dump", ["brief=1"], cost: "A list of many phones delays SIP requests.")
    package static let listCalls = Self("dlg_list", "dialog:list", cost: "A list of many calls delays SIP requests.")
    package static let reloadNodes = Self(
        "clusterer_reload", "clusterer:reload",
        cost: "A reload restarts all links, and loses the changes of that moment.")
    package static let syncPhones = Self(
        "ul_cluster_sync", "usrloc:cluster_sync",
        cost: "A sync of phones removes none, and brings back those whose removal its sender has missed. "
            + "'opensips-bin repair' avoids that. "
            + "It is a burst of traffic: choose a quiet time.")
    package static let syncCalls = Self(
        "dlg_cluster_sync", "dialog:cluster_sync",
        cost: "A sync of calls deletes those that its sender lacks: choose a quiet time.")

    /// Returns the sync of a capability: that of calls or, for any other, that of phones.
    package static func sync(_ capability: String) -> Self {
        capability == CapabilityName.dialogs ? syncCalls : syncPhones
    }

    /// - Parameter tag: the name and the cluster, such as `vip/1`.
    package static func activate(tag: String) -> Self {
        // opensips-cli would take these for an option and for a named parameter.
        let needsName = tag.hasPrefix("-") || tag.contains("=")
        return Self("clusterer_shtag_set_active", "clusterer:shtag_set_active", [needsName ? "tag=\(tag)" : tag])
    }

    /// - Parameter node: the peer to enable or disable; nil for the server itself.
    package static func setStatus(of node: Int32? = nil, cluster: Int32, isEnabled: Bool) -> Self {
        let peer = node.map { ["node_id=\($0)"] } ?? []
        return Self(
            "clusterer_set_status", "clusterer:set_status",
            ["cluster_id=\(cluster)"] + peer + ["status=\(isEnabled ? 1 : 0)"],
            cost: isEnabled
                ? "When a link comes up, a node with a backup tag syncs its calls, and deletes those that its sender lacks, "
                    + "unless it owns their tag."
                : "The node misses the changes in between.")
    }

    package static func enable(_ capability: String, cluster: Int32) -> Self {
        Self(
            "clusterer_set_cap_status", "clusterer:set_cap_status",
            ["cluster_id=\(cluster)", "capability=\(capability)", "status=1"])
    }

    /// Servers with a database refuse this.
    package static func removeNode(_ node: String, cluster: String) -> Self {
        Self(
            "clusterer_remove_node", "clusterer:remove_node", ["cluster_id=\(cluster)", "node_id=\(node)"],
            cost: "A removal deletes no phone or call. If that node runs, it gets no further changes.")
    }

    /// Returns the command line for a server.
    package func line(for release: Release) -> String {
        let words = [release < Release(4, 0, 0) ? formerName : name] + arguments.map(\.shellWord)
        return "opensips-cli -x mi " + words.joined(separator: " ")
    }

    /// Returns the command lines for a server that runs one of some releases: two, if its names are uncertain.
    package func lines(for releases: ReleaseSet) -> [String] {
        let known = (releases.isEmpty ? .all : releases).releases
        let lines = [known.first, known.last].compactMap { $0.map(line) }
        guard lines.count == 2, lines[0] != lines[1] else { return Array(lines.prefix(1)) }
        return ["\(lines[0])    # before 4.0", "\(lines[1])    # from 4.0 on"]
    }
}

extension String {
    /// The text as one word for a POSIX shell.
    package var shellWord: String {
        let isPlain = !isEmpty && allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./:=@,+".contains($0)) }
        return isPlain ? self : "'" + unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
}
