// What the modules of a server make of their parameters and of the routes.

extension ServerSettings {
    /// Something that the routes do. Reports have the raw values.
    package enum Use: String, Sendable {
        case anycastReplication = "t_anycast_replicate"
        case taggedCalls = "set_dlg_sharing_tag"
        case callPings = "create_dialog with pings"
        case byeOnTimeout = "create_dialog with BYE"
        case taggedPhones = "save with tag"
        case untaggedPhones = "save without tag"
        case limitedContacts = "save with a limit"
        case computedSaveFlags = "save with flags of a variable"
        case untaggedWatchers = "handle_subscribe without tag"
        case keepalives = "nat_keepalive"
        case sharedPipes = "rl_check with /b"
        case localPipes = "rl_check without /b"
        case computedPipes = "rl_check of a variable"
    }

    /// A line that the server refuses or ignores, which only the order of the file shows.
    package struct Fault: Equatable, Sendable {
        package enum Kind: String, Sendable {
            /// The subject is the module.
            case parameterBeforeModule, missingModule
            /// The subject is the parameter that stands above `db_mode`.
            case entryBeforeMode
            case entryBeforeID
            /// The subject is the URL of `my_node_info`.
            case entryBeforeSocket
        }

        package let kind: Kind
        package let subject: String

        var text: String { "\(kind.rawValue) \(subject)" }
    }

    package var orderFaults: [Fault] {
        (values[Self.faults] ?? []).compactMap { text in
            Fault.Kind(rawValue: String(text.prefix { $0 != " " })).map {
                Fault(kind: $0, subject: String(text.drop { $0 != " " }.dropFirst()))
            }
        }
    }

    /// Returns whether the routes do something; nil if that is unknown.
    package func uses(_ use: Use) -> Bool? {
        values[Self.functions]?.contains(use.rawValue) == true ? true : all(Self.functions).map { _ in false }
    }

    /// Returns the cluster in which a module shares its data: 0 for none, nil if that is unknown.
    package func cluster(of data: SharedData) -> Int32? {
        if data.module == "usrloc", locationMode == "sql-only" { return 0 }
        return data.clusterParameter.flatMap { number("\(data.module).\($0)", default: 0) }.map { max($0, 0) }
    }

    /// Returns whether a module takes part in a cluster. A placeholder for the id of the cluster says so, too.
    package func shares(_ module: String) -> Bool {
        module == "clusterer"
            || SharedData.all.contains { data in
                data.module == module
                    && cluster(of: data).map { $0 > 0 } ?? unknown.contains("\(module).\(data.clusterParameter ?? "")")
            }
    }

    /// Returns whether a module takes part in a cluster, or an unread part may make it do so.
    package func mayShare(_ module: String) -> Bool {
        shares(module)
            || SharedData.all.contains { $0.module == module && $0.clusterParameter != nil && cluster(of: $0) == nil }
    }

    /// Returns the names in a list such as `a/b; c` that have a suffix, without it.
    package func items(of key: String, suffix: String) -> [String]? {
        // Only the lists of collections add up.
        let lists = key == "cachedb_local.cache_collections" ? all(key) : value(key).map { [$0] }
        return lists.map { lists in
            lists.flatMap { $0.split(separator: ";") }.compactMap { item -> String? in
                let name = item.prefix { $0 != "=" }.filter { !$0.isWhitespace }
                return name.drop { $0 != "/" }.hasPrefix(suffix) ? String(name.prefix { $0 != "/" }) : nil
            }.sorted()
        }
    }

    /// The profiles of `dialog`, each with its suffix; nil unless all are known.
    package var declaredProfiles: [String]? {
        let lists = ["dialog.profiles_with_value", "dialog.profiles_no_value"].compactMap { value($0) }
        return lists.count < 2
            ? nil : lists.flatMap { $0.filter { !$0.isWhitespace }.split(separator: ";") }.map(String.init)
    }

    /// Returns whether the name of a pipe has the suffix that shares it with the cluster, from 3.3 on.
    static func isSharedPipe(_ name: String) -> Bool {
        guard let slash = name.lastIndex(of: "/") else { return false }
        return ["/b", "/br", "/rb"].contains(name[slash...])
    }

    /// Whether `cluster_auto_sync` is other than 0 in the running server; nil if that is unknown.
    package var syncsDialogsByItself: Bool? {
        isNewer ? nil : number("dialog.cluster_auto_sync", default: 1).map { $0 != 0 }
    }

    /// Whether the server is known to register no trunk that has a sharing tag.
    package var ignoresTagsOfTrunks: Bool {
        !isNewer && loads("uac_registrant") && number("uac_registrant.enable_clustering", default: 0) == 0
    }

    /// The collections of the cache that are shared. Up to 3.2, these are all, and none has the suffix.
    package var sharedCollections: [String]? {
        let key = "cachedb_local.cache_collections"
        guard isBefore(3, 3) == true else { return items(of: key, suffix: "/r") }
        guard let cluster = number("cachedb_local.cluster_id", default: 0) else { return nil }
        return cluster > 0 ? items(of: key, suffix: "").map { Set($0 + ["default"]).subtracting([""]).sorted() } : []
    }

    /// Whether `registrar` limits the contacts of an AoR, by its parameter or by a flag of `save`; nil if that is unknown.
    package var limitsContacts: Bool? {
        let limit = number("registrar.max_contacts", default: 0)
        if limit ?? 0 != 0 || uses(.limitedContacts) == true { return true }
        return limit == nil || uses(.computedSaveFlags) != false ? nil : false
    }

    /// The mode of `usrloc`, such as `full-sharing`, from its preset or its single parameters.
    package var locationMode: String? {
        guard let preset = word("usrloc.working_mode_preset") else { return nil }
        if preset.hasSuffix("-cluster") { return String(preset.dropLast("-cluster".count)) }
        // Up to 2.3, a cluster is enough.
        if isBefore(2, 4) == true, values["usrloc.db_mode"]?.last != "3", values["usrloc.location_cluster"] != nil {
            return "full-sharing"
        }
        if !preset.isEmpty { return preset.hasPrefix("single-instance") ? "none" : preset }
        // The former parameter db_mode selects a preset.
        if let mode = values["usrloc.db_mode"]?.last.flatMap({ Int32($0) }), (0...3).contains(mode) {
            return mode == 3 ? "sql-only" : "none"
        }
        return word("usrloc.cluster_mode", default: "none")
    }

    /// The way in which the nodes divide the pings of phones: `cooperation` or `ownership`. Only one mode has a choice.
    package var pingingMode: String? {
        guard isBefore(3, 0) != true else { return nil }
        switch locationMode {
        case "full-sharing": return word("usrloc.pinging_mode", default: "cooperation")
        case "full-sharing-cachedb", "sql-only": return "cooperation"
        case "none", "federation-cachedb": return "ownership"
        default: return nil
        }
    }

    /// Returns the sharing tag that a module follows: empty for none, nil if that is unknown.
    /// Without a cluster, a module ignores its tag.
    package func tag(of module: String) -> String? {
        if number("\(module).cluster_id", default: 0).map({ $0 <= 0 }) == true { return "" }
        return value("\(module).\(module == "presence" ? "cluster_be_active_shtag" : "cluster_sharing_tag")")
    }

    /// Returns the nodes that probe the gateways of a module: `all`, `by-shtag` or `distributed`.
    package func probingMode(of module: String) -> String? {
        if number("\(module).cluster_id", default: 0).map({ $0 <= 0 }) == true { return "all" }
        // Only two modules have got the choice, in 3.3. Otherwise a tag is enough.
        guard module == "load_balancer" || isBefore(3, 3) == true else {
            return word("\(module).cluster_probing_mode", default: "all")
        }
        return tag(of: module).map { $0.isEmpty ? "all" : "by-shtag" }
    }

    /// The mode of `presence`, which up to 3.0 is a number.
    package var federationMode: String? {
        word("presence.cluster_federation_mode", default: "disabled").map { mode in
            Int32(mode).map { $0 == 0 ? "disabled" : "on-demand-sharing" } ?? mode
        }
    }

    /// The tables of phones that the server has; nil unless those that it saves are known.
    package var namedTables: Set<String>? {
        guard let saved = all(Self.tables), !unknown.contains(Self.otherTables) else { return nil }
        return Set(saved + (values[Self.otherTables] ?? []))
    }
}
