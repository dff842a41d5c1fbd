import Phrases
import ServerFacts

/// Checks the declarations of sharing tags, and the places that name them.
struct TagCheck: SettingsCheck {
    let cluster: ObservedCluster

    var findings: [Finding] {
        owners + soleOwners + findings(of: misnamedTags) + files.reversed().lazy.compactMap(strayTag).prefix(1)
    }

    private var declared: [String] { Set(files.flatMap(\.knownTags.keys)).sorted() }

    /// The tags that several servers start with.
    private var owners: [Finding] {
        declared.compactMap { tag -> Finding? in
            guard case let owners = files.filter({ $0.knownTags[tag] == true }), owners.count > 1 else { return nil }
            return finding(
                .wrongSetting, .warning, owners.reversed().map { ($0, "sharing_tag \(tag)=active") },
                summary: "\(self.names(owners)) each start as the owner of the sharing tag \(tag).",
                effect:
                    "Each restart takes the tag away from a running node. If they start together, both may give it up.",
                remedy: "Let at most one node start with the tag active.")
        }
    }

    /// One finding for the tags that a single server starts with, and that another one can take over.
    private var soleOwners: [Finding] {
        let owners = declared.compactMap { tag -> (file: ServerSettings, tag: String)? in
            let active = files.filter { $0.knownTags[tag] == true }
            return active.count == 1 && (files.count == 1 || files.count { $0.knownTags[tag] != nil } > 1)
                ? (active[0], tag) : nil
        }
        guard !owners.isEmpty else { return [] }
        var result = finding(
            .declaredOwner, .notice, owners.map { ($0.file, "sharing_tag \($0.tag)=active") },
            summary: owners.map { "\(name($0.file)) starts as the owner of the sharing tag \($0.tag)" }.listed(
                atMost: 3) + ".",
            effect:
                "After a takeover, its next start takes the tag back at once, without the floating address. Its peer then "
                + "syncs from it, and deletes the running calls that it has not got yet.",
            remedy:
                "Declare the tag as backup on all nodes. Let the agents, or the program that moves the address, activate it."
        )
        result.place.node = nil
        return [result]
    }

    /// Returns the places that name a tag which is not declared, or is declared with another spelling or for another cluster.
    private func misnamedTags(in file: ServerSettings) -> [SettingsFault] {
        guard file.tags != nil else { return [] }
        let declared = declared
        let names = declared.map { String($0.prefix { $0 != "/" }) }
        let uses =
            SharedSetting.tagKeys.map { (key: $0, cluster: "\($0.prefix { $0 != "." }).cluster_id") } + [
                (ServerSettings.callTags, "dialog.dialog_replication_cluster"),
                (ServerSettings.phoneTags, "usrloc.location_cluster"),
            ]
        return uses.flatMap { key, clusterKey in
            (file.values[key] ?? []).suffix(8).compactMap { tag -> SettingsFault? in
                let place = key.hasPrefix("script.") ? "the script" : key
                let effect = "The module waits for a tag that no node activates, so its work is not done."
                if !names.contains(tag), let near = tag.nearest(in: names) {
                    return SettingsFault(
                        severity: .warning,
                        text: "\(place) names the sharing tag \(tag), but the declared one is \(near)",
                        effect: effect, remedy: "Spell both alike.")
                }
                if !names.contains(tag), isUndeclared(tag, in: file, clusterKey) {
                    return SettingsFault(
                        severity: .warning, text: "\(place) names the sharing tag \(tag), which no node declares",
                        effect:
                            "The server creates the tag as a backup. Its work is not done until something activates it.",
                        remedy:
                            "Declare the tag with sharing_tag of clusterer, and let something activate it on one node.")
                }
                guard let id = file.number(clusterKey, default: 0), id > 0, !declared.contains("\(tag)/\(id)"),
                    let other = declared.first(where: { $0.hasPrefix(tag + "/") }),
                    // A tag or a module in a cluster that the server lacks has a finding of its own.
                    file.clusters?.count != 1
                else { return nil }
                return SettingsFault(
                    severity: .warning,
                    text: "\(place) names the sharing tag \(tag) in cluster \(id), but the declared one is \(other)",
                    effect: effect, remedy: "Declare the tag for cluster \(id), too, and move both together.")
            }
        }
    }

    private func isUndeclared(_ tag: String, in file: ServerSettings, _ clusterKey: String) -> Bool {
        file.number(clusterKey, default: 0) ?? 0 > 0 && file.isBefore(3, 0) != true
            && files.allSatisfy { $0.tags != nil } && !isInUse(tag)
    }

    /// Returns whether the agents move a tag, or a server is seen to have it.
    private func isInUse(_ tag: String) -> Bool {
        let active = cluster.live.servers.values.flatMap { [$0.tags, $0.otherTags].joined() }.filter(\.value)
        return cluster.live.movedTags[tag] != nil
            || (active.map(\.key) + cluster.tags.keys).contains { $0.hasPrefix(tag + "/") }
    }

    /// Returns a finding if a server declares a tag for a cluster that it is not in, or spells one unlike the others.
    private func strayTag(in file: ServerSettings) -> Finding? {
        let own = file.knownTags.keys.sorted()
        let others = Set(files.filter { $0 != file }.flatMap(\.knownTags.keys))
        let clusters = file.clusters?.map { "/\($0)" }
        for tag in own {
            let near = others.contains(tag) ? nil : tag.nearest(in: others.subtracting(own).sorted())
            // Each node may declare only a tag of its own, such as host1 and host2.
            let isMisspelt =
                near.map {
                    $0.filter(\.isLetter) != tag.filter(\.isLetter) && !cluster.sites.isOutside(file, siteOf: $0)
                } == true
                && file.tags?[tag] == false && !isInUse(String(tag.prefix { $0 != "/" }))
            let isForeign = clusters?.isEmpty == false && clusters?.contains(where: tag.hasSuffix) == false
            guard isMisspelt || isForeign else { continue }
            return finding(
                .wrongSetting, .warning, [(file, "sharing_tag \(tag)")],
                summary: "\(name(file)) declares the sharing tag \(tag), but "
                    + (isForeign ? "is not in that cluster." : "the others declare \(near ?? "")."),
                effect: "If that is a mistake, the node cannot take the work of the tag over.",
                remedy: "Write the tag alike on all nodes.")
        }
        return nil
    }
}
