import BINMessages
import BINWire
import Phrases

extension DiagnosticRule {
    package static let tagActiveNowhere: Self = Self(
        "tag-active-nowhere", drain: .explainsNothing, takeover: .unaffected, summary: .plain, traits: [.ofEachAgent],
        consequences: [.missingAddress],
        explanation: """
            A sharing tag has no owner. Either no node ever activated it, or two nodes did so simultaneously, and each \
            gave the tag up when it got the other's announcement.

            No node does the work of the tag: pinging phones, expiring calls, answering for a shared address.

            Activate the tag on the node that shall own it, and never on two nodes at a time.
            """
    ) { cluster in
        let found = crossedAnnouncements(in: cluster) + idleTags(in: cluster)
        return found + callsWithoutOwner(in: cluster).filter { new in !found.contains { $0.place == new.place } }
    }

    /// Returns findings for tags whose calls no node counts, although the owner of the tag would.
    private static func callsWithoutOwner(in cluster: ObservedCluster) -> [Finding] {
        cluster.calls.tagged.sorted { $0.key < $1.key }.compactMap { name, calls in
            // In 2.4, the module dialog announces tags by itself.
            guard !cluster.nodes.values.contains(where: { $0.releases.isSubset(of: ReleaseSet(.series(2, 4))) }),
                cluster.tags[name] == nil, let open = calls.open.values.min(),
                cluster.end.seconds(since: open) > 3, !cluster.live.tagStates.keys.contains(name),
                cluster.servers.allSatisfy({ !cluster.coverage.hasHole(from: $0, after: open) })
            else { return nil }
            let uncounted = calls.profiles.sorted().first { profile in
                guard let counts = cluster.calls.profiles[profile]?.counts else { return false }
                return counts.values.allSatisfy { $0.firstAboveZero == nil }
                    && cluster.servers.allSatisfy { counts[$0].map { $0.last.seconds(since: open) > 1 } == true }
            }
            // An owner announces its tag when its links come up. A node that has fallen silent can be the owner.
            let sawStarts = (cluster.silentDirections.map(\.pair.from) + cluster.servers).allSatisfy { id in
                cluster.nodes[id]?.latestStart.map { !cluster.coverage.hasHole(from: id, after: $0) } == true
            }
            guard uncounted != nil || (sawStarts && cluster.servers.count > 1 && !cluster.coverage.isOneSided)
            else { return nil }
            let sign = uncounted.map { "no node counts a call in the profile \($0)" } ?? "no node has announced the tag"
            return Finding(
                .tagActiveNowhere, .critical, Finding.Place(tag: tag(in: name)), since: open,
                summary: "Calls have the sharing tag \(tag(in: name)), which is active on no node.",
                effect: "No node counts these calls in profiles, or sends a BYE when they time out.",
                evidence: [Finding.Evidence(open, nil, "call with the tag"), Finding.Evidence(cluster.end, nil, sign)],
                remedy: activation, calls: [.activate(tag: name)])
        }
    }

    /// Returns findings for tags that no server calls active.
    private static func idleTags(in cluster: ObservedCluster) -> [Finding] {
        // The tag can be active on a running server without a known management interface.
        let servers = cluster.live.servers
        let linked = servers.values.flatMap { $0.linkedNodes.union($0.neighbours.keys) }
        let members = cluster.nodes.values.filter { !$0.capabilities.isEmpty && cluster.live.lostNodes[$0.id] == nil }
        // A single server that reaches no other may itself be cut off.
        guard servers.count > 1 || cluster.live.unreached.isEmpty else { return [] }
        // The agents never have a tag. Other guests can.
        let agents = cluster.guests.filter { id in
            cluster.live.url(of: id).flatMap { IPAddress($0.host) }.map(
                [IPAddress(127, 0, 0, 1), IPAddress("::1")].contains) == true
        }
        guard Set(linked).union(members.map(\.id)).subtracting(agents).allSatisfy({ servers[$0] != nil }) else {
            return []
        }
        return cluster.live.tagStates.sorted { $0.key < $1.key }.compactMap { name, states in
            guard !states.values.contains(true) else { return nil }
            let tag = tag(in: name)
            // A server without peers in a cluster has the tag only because a module names that cluster.
            let twins = states.keys.flatMap { servers[$0]?.otherTags ?? [:] }.filter { Self.tag(in: $0.key) == tag }
            if servers.values.allSatisfy(\.links.isEmpty), let twin = twins.map(\.key).min() {
                // Nodes that do not own the tag would be idle anyway.
                let isDormant = !twins.contains(where: \.value)
                return Finding(
                    .tagActiveNowhere, isDormant ? .warning : .critical, Finding.Place(tag: tag), since: nil,
                    summary: "The sharing tag \(name) is active on no node, and probably means \(twin).",
                    effect: isDormant ? "After a failover, no node does some of the work of the tag." : idleDuties,
                    evidence: evidence(states, of: name, in: cluster),
                    remedy:
                        "Correct the cluster id of the module that uses the tag on \(cluster.names(Set(states.keys))).")
            }
            let owned = cluster.live.tagStates.filter { $0.value.values.contains(true) }.keys.sorted().map(Self.tag)
            let hint = tag.nearest(in: owned).map {
                "If the name is a misspelling of \($0), correct it in the settings instead. "
            }
            let remedy = cluster.remedy(forOwnerOf: name, holder: cluster.addressHolder)
            return Finding(
                .tagActiveNowhere, .critical, Finding.Place(tag: tag), since: nil,
                summary: "The sharing tag \(tag) is active on no node.", effect: idleDuties,
                evidence: evidence(states, of: tag, in: cluster), remedy: (hint ?? "") + remedy.text,
                commands: remedy.commands, calls: remedy.calls)
        }
    }

    package static let idleDuties =
        "No node does the work of the tag, such as pinging phones and ending expired calls."
    static let activation = "Activate the tag on the one node that shall own it, never on two at a time:"

    private static func crossedAnnouncements(in cluster: ObservedCluster) -> [Finding] {
        cluster.tags.sorted { $0.key < $1.key }.compactMap { name, announcements in
            guard let last = announcements.last,
                !cluster.ids.contains(where: { cluster.coverage.hasHole(from: $0, after: last.time) })
            else { return nil }
            // Messages that cross within this time were sent before the other one was read.
            let latest = announcements.filter { last.time.seconds(since: $0.time) < 0.1 }
            guard let crossed = latest.first(where: { one in latest.contains { $0.link == one.link.reversed } }) else {
                return nil
            }
            let owners = Set([crossed.link.from, crossed.link.to])
            let tag = tag(in: name)
            return Finding(
                .tagActiveNowhere, .critical, Finding.Place(tag: tag), since: crossed.time,
                summary:
                    "The sharing tag \(tag) is active on no node: \(cluster.names(owners)) took it at "
                    + "once, and both gave it up.",
                effect: idleDuties,
                evidence: latest.map { Finding.Evidence($0.time, $0.link, "SHTAG_ACTIVE \(tag)") },
                remedy: activation,
                calls: [.activate(tag: name)])
        }
    }
}
