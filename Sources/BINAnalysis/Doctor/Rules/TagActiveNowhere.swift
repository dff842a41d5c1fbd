import BINCapture

extension DiagnosticRule {
    static let tagActiveNowhere = DiagnosticRule(
        "tag-active-nowhere",
        explanation: """
            Two nodes took the same sharing tag at once. Each told the other, and each then gave the tag up. It is active on \
            no node.

            No node performs the duties of the tag: pinging phones, expiring calls, answering for a shared address.

            Activate the tag on the node that shall own it, and never on two nodes at a time.
            """
    ) { cluster in
        crossedAnnouncements(in: cluster) + idleTags(in: cluster)
    }

    /// Returns findings for tags that no server calls active.
    private static func idleTags(in cluster: ObservedCluster) -> [Finding] {
        // The tag can be active on a running server without a known management interface.
        let servers = cluster.live.servers
        let linked = servers.values.flatMap { Set($0.links.filter { $0.value == "Up" }.keys).union($0.neighbours.keys) }
        let members = cluster.nodes.values.filter { !$0.capabilities.isEmpty && cluster.live.lostNodes[$0.id] == nil }
        // A single server that reaches no other may itself be cut off.
        guard servers.count > 1 || cluster.live.unreached.isEmpty else { return [] }
        guard Set(linked).union(members.map(\.id)).allSatisfy({ servers[$0] != nil }) else { return [] }
        return cluster.live.tagStates.sorted { $0.key < $1.key }.compactMap { name, states in
            guard !states.values.contains(true) else { return nil }
            let tag = name.split(separator: "/").dropLast().joined(separator: "/")
            return Finding(
                "tag-active-nowhere", .critical, Finding.Place(tag: tag), since: nil,
                summary: "The sharing tag \(tag) is active on no node.", effect: idleDuties,
                evidence: evidence(states, of: tag, in: cluster), remedy: activation,
                commands: ["opensips-cli -x mi clusterer_shtag_set_active \(name)"])
        }
    }

    private static let idleDuties =
        "No node performs the duties of the tag, such as pinging phones and ending expired calls."
    private static let activation = "Activate the tag on the one node that shall own it, never on two at a time:"

    private static func crossedAnnouncements(in cluster: ObservedCluster) -> [Finding] {
        cluster.tags.sorted { $0.key < $1.key }.compactMap { name, announcements in
            guard let last = announcements.last else { return nil }
            // Messages that cross within this time were sent before the other one was read.
            let latest = announcements.filter { last.time.seconds(since: $0.time) < 0.1 }
            guard let crossed = latest.first(where: { one in latest.contains { $0.link == one.link.reversed } }) else {
                return nil
            }
            let owners = Set([crossed.link.from, crossed.link.to])
            let tag = name.split(separator: "/").dropLast().joined(separator: "/")
            return Finding(
                "tag-active-nowhere", .critical, Finding.Place(tag: tag), since: crossed.time,
                summary:
                    "The sharing tag \(tag) is active on no node: \(cluster.names(owners)) took it at "
                    + "once, and both gave it up.",
                effect: idleDuties,
                evidence: latest.map { Finding.Evidence($0.time, $0.link, "SHTAG_ACTIVE \(tag)") },
                remedy: activation,
                commands: ["opensips-cli -x mi clusterer_shtag_set_active \(name)"])
        }
    }
}
