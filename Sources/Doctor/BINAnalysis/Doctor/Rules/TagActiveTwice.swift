import BINCapture

extension DiagnosticRule {
    static let tagActiveTwice: Self = Self(
        "tag-active-twice", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [],
        consequences: [.missingAddress],
        explanation: """
            A node activated a sharing tag, but its announcement did not reach the previous owner.

            Both nodes do the tag's work: they both ping phones, and may both claim a shared address.

            Activate the tag on the node that shall own it. The other node then gives it up.
            """
    ) { cluster in
        twoOwners(in: cluster) + lostAnnouncements(in: cluster)
    }

    /// Returns findings for tags whose former owner never got the announcement of the next one.
    private static func lostAnnouncements(in cluster: ObservedCluster) -> [Finding] {
        cluster.tags.sorted { $0.key < $1.key }.compactMap { name, announcements in
            guard let owner = announcements.last?.link.from,
                let former = announcements.last(where: { $0.link.from != owner }),
                let lost = announcements.last(where: { $0.link == NodePair(owner, former.link.from) }),
                lost.isLost, lost.time > former.time,
                [owner, former.link.from].allSatisfy({ id in
                    cluster.nodes[id].map { $0.isRunning(at: cluster.end) && !$0.hasStarted(after: lost.time) } == true
                        && !cluster.coverage.hasHole(from: id, after: lost.time)
                })
            else { return nil }
            let evidence = [
                Finding.Evidence(former.time, former.link, "SHTAG_ACTIVE"),
                Finding.Evidence(
                    lost.time, lost.link, "SHTAG_ACTIVE, repeated by TCP until its connection was given up"),
            ]
            return finding(name, activeOn: [owner, former.link.from], since: lost.time, evidence, cluster)
        }
    }

    private static func twoOwners(in cluster: ObservedCluster) -> [Finding] {
        cluster.live.tagStates.sorted { $0.key < $1.key }.compactMap { name, states in
            let owners = states.filter(\.value).keys.sorted()
            guard owners.count > 1 else { return nil }
            return finding(
                name, activeOn: owners, since: nil, evidence(states, of: tag(in: name), in: cluster), cluster)
        }
    }

    private static func finding(
        _ name: String, activeOn owners: [Int32], since: CaptureTime?, _ evidence: [Finding.Evidence],
        _ cluster: ObservedCluster
    ) -> Finding {
        let remedy = cluster.remedy(forOwnerOf: name, holder: cluster.addressHolder)
        let fallback =
            " A server may leave out the announcement. If both nodes keep the tag, take it from them with "
            + "'opensips-bin tag activate', stop that command, and run this again:"
        var finding = Finding(
            .tagActiveTwice, .critical, Finding.Place(tag: tag(in: name)), since: since,
            summary: "The sharing tag \(tag(in: name)) is active on \(cluster.names(owners)).",
            effect: "These nodes do the work of the tag twice, such as pinging phones.", evidence: evidence,
            remedy: remedy.calls.isEmpty ? remedy.text : remedy.text.dropLast() + "." + fallback,
            commands: remedy.commands, calls: remedy.calls)
        finding.owners = owners
        return finding
    }

    /// Returns the tag of a name such as `vip/1`.
    static func tag(in name: String) -> String { String(name[..<(name.lastIndex(of: "/") ?? name.endIndex)]) }

    /// Returns the states of a tag in the words of the servers.
    static func evidence(_ states: [Int32: Bool], of tag: String, in cluster: ObservedCluster) -> [Finding.Evidence] {
        states.sorted { $0.key < $1.key }.map { node, isActive in
            Finding.Evidence(
                cluster.live.servers[node]?.time ?? cluster.end, nil,
                "node \(node) calls \(tag) \"\(isActive ? "active" : "backup")\"")
        }
    }
}

extension LiveObservations {
    /// The states of each sharing tag on the servers with a management interface, by `tag/cluster`.
    var tagStates: [String: [Int32: Bool]] {
        var states: [String: [Int32: Bool]] = [:]
        for (node, server) in servers {
            for (tag, isActive) in server.tags { states[tag, default: [:]][node] = isActive }
        }
        return states
    }
}
