import BINMessages
import Phrases
import ServerFacts

/// Finds the settings with which a server does not start, and the lines that it ignores because of their order.
struct StartCheck: SettingsCheck {
    /// The parameters that take one of a few words, in any case.
    private static let choices = [
        "usrloc.working_mode_preset": [
            "single-instance-no-db", "single-instance-sql-write-through", "single-instance-sql-write-back", "sql-only",
            "full-sharing-cluster", "full-sharing-cachedb-cluster", "federation-cachedb-cluster",
        ],
        "usrloc.cluster_mode": ["none", "full-sharing", "full-sharing-cachedb", "federation-cachedb", "sql-only"],
        "usrloc.restart_persistency": ["none", "load-from-sql", "sync-from-cluster"],
        "usrloc.pinging_mode": ["cooperation", "ownership"],
        "dispatcher.cluster_probing_mode": ["all", "by-shtag", "distributed"],
        "drouting.cluster_probing_mode": ["all", "by-shtag", "distributed"],
        "presence.cluster_federation_mode": ["disabled", "on-demand-sharing", "full-sharing"],
    ]

    let cluster: ObservedCluster

    var findings: [Finding] {
        findings { file in
            let order = file.orderFaults.map(fault)
            guard !runs(file) else { return order.filter { $0.effect != SettingsFault.refusalEffect } }
            return order + words(in: file) + entries(in: file) + phones(in: file) + databases(in: file) + tags(in: file)
        }
    }

    private func fault(_ fault: ServerSettings.Fault) -> SettingsFault {
        switch fault.kind {
        case .parameterBeforeModule:
            return SettingsFault.refusal(
                "a modparam of \(fault.subject) stands before the loadmodule of that module",
                "Move the loadmodule above it.")
        case .missingModule:
            return SettingsFault.refusal(
                "the settings need the module \(fault.subject), but no loadmodule names it", "Load the module.")
        case .entryBeforeID:
            return SettingsFault.refusal(
                "my_node_info has no node_id, and no my_node_id stands before it", "Set my_node_id above it.")
        case .entryBeforeSocket:
            return SettingsFault.refusal(
                "the socket \(fault.subject) stands after my_node_info, which needs it",
                "Move the socket above my_node_info. The server's message about an unknown parameter is misleading.")
        case .entryBeforeMode:
            return SettingsFault(
                severity: .critical,
                text: "\(fault.subject) stands before db_mode 0 of clusterer, so the server ignores it",
                effect: "The server does not start, or does not know those nodes.",
                remedy: "Move db_mode above my_node_info and neighbor_node_info.")
        }
    }

    private func words(in file: ServerSettings) -> [SettingsFault] {
        let hasPreset = file.value("usrloc.working_mode_preset") != ""
        return Self.choices.sorted { $0.key < $1.key }.compactMap { key, words in
            let isRead =
                switch key {
                case "usrloc.cluster_mode", "usrloc.restart_persistency": !hasPreset
                case "usrloc.pinging_mode": file.locationMode == "full-sharing"
                case "dispatcher.cluster_probing_mode", "drouting.cluster_probing_mode":
                    file.shares(String(key.prefix { $0 != "." }))
                default: true
                }
            guard isRead, let word = file.word(key), !word.isEmpty, Int32(word) == nil, !words.contains(word) else {
                return nil
            }
            return SettingsFault.refusal(
                "\(key) has the unknown value \(word.prefix(60))", "Use one of these: \(words.joined(separator: ", "))."
            )
        }
    }

    /// Returns the faults of the list of nodes within a file.
    private func entries(in file: ServerSettings) -> [SettingsFault] {
        guard file.listsNodes == true else { return [] }
        let own = file.knownEntries(ServerSettings.ownEntries)
        let sockets = (file.possibleSockets ?? []).filter(\.isBIN)
        // A server without any BIN socket has a finding of its own.
        var found = own.filter { !sockets.isEmpty && file.owns($0) == false }.compactMap(\.url).map { url in
            SettingsFault.refusal(
                "my_node_info has the URL \(url), but no socket is written like that, only \(sockets.map(\.text).listed(atMost: 4))",
                "Write the same host and port in both, or name the URL after 'as' in the socket.")
        }
        if let node = file.node, let other = own.compactMap(\.node).first(where: { $0 != node }) {
            found.append(
                SettingsFault.refusal("my_node_id is \(node), but my_node_info has the node_id \(other)", "Use one id.")
            )
        }
        if let url = file.ownNeighbours.first(where: { file.owns($0) == false })?.url {
            found.append(
                SettingsFault.refusal(
                    "a neighbor_node_info has the server's own node id, with the foreign URL \(url)",
                    "Correct that node_id."))
        }
        guard let clusters = file.clusters else { return found }
        let neighbours = Set(file.knownEntries(ServerSettings.otherEntries).map(\.cluster)).subtracting(clusters)
        // Modules without a capability only look their tag up.
        let modules = SharedData.all.filter {
            $0.capability != nil && ($0.module != "presence" || file.federationMode != "disabled")
        }
        .compactMap { data in file.cluster(of: data).map { (data: data, id: $0) } }
        .filter { $0.id > 0 && !clusters.contains($0.id) }
        for id in neighbours.union(modules.map(\.id)).sorted() {
            let users =
                modules.filter { $0.id == id }.map { "\($0.data.clusterParameter ?? "") of \($0.data.module)" }
                + (neighbours.contains(id) ? ["neighbor_node_info"] : [])
            found.append(
                SettingsFault.refusal(
                    "no my_node_info puts the server into cluster \(id), which is named by \(users.listed)",
                    "Correct the id of the cluster, or add a my_node_info for it."))
        }
        return found
    }

    private func phones(in file: ServerSettings) -> [SettingsFault] {
        guard let mode = file.locationMode, let id = file.number("usrloc.location_cluster", default: 0) else {
            return []
        }
        var found: [(text: String, remedy: String)] = []
        if file.value("usrloc.working_mode_preset")?.isEmpty == false,
            (0...3).contains(file.number("usrloc.db_mode", default: -1) ?? -1)
        {
            found.append(("usrloc has both a db_mode and a working_mode_preset", "Remove db_mode."))
        }
        if mode == "none", id != 0 {
            found.append(
                (
                    "usrloc has a location_cluster, but the mode of a single server",
                    "Set working_mode_preset to full-sharing-cluster, or remove location_cluster."
                ))
        }
        if ["full-sharing", "full-sharing-cachedb", "federation-cachedb"].contains(mode), id == 0 {
            found.append(("usrloc has the mode \(mode), but no location_cluster", "Set location_cluster."))
        }
        if mode == "federation-cachedb",
            file.value("usrloc.use_domain", default: file.isBefore(4, 0) == true ? "0" : nil) == "0"
        {
            found.append(("usrloc has the mode \(mode), but use_domain is 0", "Set use_domain to 1."))
        }
        if file.uses(.taggedPhones) == true, file.pingingMode == "cooperation" {
            found.append(
                (
                    "save() names a sharing tag, but the pinging_mode of usrloc is cooperation",
                    "Set pinging_mode to ownership."
                ))
        }
        return found.map { SettingsFault.refusal($0.text, $0.remedy, capability: CapabilityName.contacts) }
    }

    private func tags(in file: ServerSettings) -> [SettingsFault] {
        let malformed = (file.values["clusterer.sharing_tag"] ?? []).filter { ServerSettings.Tag($0) == nil }.map {
            SettingsFault.refusal(
                "the sharing_tag \($0.prefix(60)) is malformed", "Write NAME/CLUSTER=active or NAME/CLUSTER=backup.")
        }
        let needy = ["dispatcher", "drouting", "pua"].filter { module in
            file.shares(module) && file.value("\(module).cluster_sharing_tag") == ""
                && (module == "pua" || file.word("\(module).cluster_probing_mode") == "by-shtag")
        }
        return malformed
            + needy.map { module in
                SettingsFault.refusal(
                    "\(module) has \(module == "pua" ? "a cluster_id" : "the cluster_probing_mode by-shtag"), but no cluster_sharing_tag",
                    "Name the sharing tag.")
            }
    }
}
