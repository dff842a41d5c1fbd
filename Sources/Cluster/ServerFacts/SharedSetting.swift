import BINMessages

/// A setting that must be equal on all servers on which its module takes part in a cluster.
package struct SharedSetting: Sendable {
    /// The setting as `module.parameter`.
    package let key: String
    /// The effect of a difference, as a sentence.
    package let effect: String
    /// Whether a difference makes phones unreachable, or fails calls.
    package private(set) var isVital = false
    /// Whether the value must neither be printed nor leave its host.
    package private(set) var isSecret = false
    /// The module that must take part in a cluster.
    package let module: String
    /// Returns the value that the server uses, in a form that can be compared; nil if it is unknown.
    private let read: @Sendable (ServerSettings) -> String?

    private init(
        _ key: String, of module: String? = nil, _ effect: String, read: @escaping @Sendable (ServerSettings) -> String?
    ) {
        self.key = key
        self.effect = effect
        self.read = read
        self.module = module ?? String(key.prefix { $0 != "." })
    }

    /// What a server makes of the text of a value.
    private enum Form {
        case exact, anyCase, capitals
        /// Each number but 0 means yes.
        case flag
        /// A size, which is rounded down to a power of two.
        case tableSize
        /// Names between commas, in any order and case.
        case names

        func normalised(_ text: String) -> String {
            switch self {
            case .exact: text
            case .anyCase: text.lowercased()
            case .capitals: text.uppercased()
            case .flag: text == "0" ? "0" : "1"
            case .tableSize: Int32(text).map { "\(1 << (Int32.bitWidth - 1 - max($0, 1).leadingZeroBitCount))" } ?? text
            case .names:
                Set(text.lowercased().filter { !$0.isWhitespace }.split(separator: ",")).sorted().joined(
                    separator: ", ")
            }
        }
    }

    private init(_ key: String, _ fallback: String, as form: Form = .exact, of module: String? = nil, _ effect: String)
    {
        let own = String(key.prefix { $0 != "." })
        self.init(key, of: module, effect) { settings in
            // Without an anycast socket, tm forwards nothing.
            let isUsed =
                (settings.loads(own) || settings.values[key] != nil || own == module ?? own)
                && (own != "tm" || settings.listening?.contains(where: \.isAnycast) != false)
            return isUsed ? settings.value(key, default: fallback).map(form.normalised) : nil
        }
    }

    /// Creates a setting whose value is the items with a suffix, in any order.
    private init(_ key: String, suffix: String, _ effect: String) {
        self.init(key, effect) { $0.items(of: key, suffix: suffix)?.map { $0 + suffix }.joined(separator: "; ") }
    }

    /// Returns the value of each file that has a known one.
    package func values(in files: [ServerSettings]) -> [(file: ServerSettings, value: String)] {
        guard key == ServerSettings.tables else { return files.compactMap { file in read(file).map { (file, $0) } } }
        // A table that no node saves to has no phones to share.
        let saved = Set(files.flatMap { $0.values[key] ?? [] })
        return files.compactMap { file in
            guard let named = file.namedTables, !named.isEmpty else { return nil }
            return (file, named.intersection(saved).sorted().joined(separator: ", "))
        }
    }

    private var vital: Self {
        var setting = self
        setting.isVital = true
        return setting
    }

    private var secret: Self {
        var setting = self
        setting.isSecret = true
        return setting
    }

    /// The name of the setting in a sentence.
    package var name: String {
        switch key {
        case ServerSettings.tables: "table in save()"
        case ServerSettings.pipes: "use of rl_check() with /b"
        case "usrloc.working_mode_preset": "mode of usrloc"
        case "dialog.profiles_with_value", "dialog.profiles_no_value", "cachedb_local.cache_collections":
            "shared part of \(key.split(separator: ".").last ?? "")"
        default: "setting " + key.split(separator: ".").reversed().joined(separator: " of ")
        }
    }

    package static let all: [SharedSetting] = phones + calls + counters + gateways + others

    private static let phones: [SharedSetting] = [
        Self("usrloc.working_mode_preset", "The nodes keep phones in different places, and do not find each other's.") {
            $0.locationMode
        }.vital,
        Self("usrloc.use_domain", "A node looks phones up under another name than the others store.") { settings in
            // 4.0 has changed the default.
            let fallback = settings.isBefore(4, 0).map { $0 ? "0" : "1" } ?? Self.byRelease
            return settings.value("usrloc.use_domain", default: fallback).map {
                $0 == fallback ? $0 : Form.flag.normalised($0)
            }
        }.vital,
        Self(ServerSettings.tables, of: "usrloc", "A node drops all phones of a table that its script does not name.") {
            $0.namedTables?.sorted().joined(separator: ", ")
        }.vital,
        Self("usrloc.matching_mode", "0", "After a phone reboots, some nodes keep its old contact, too."),
        Self("usrloc.cseq_delay", "20", "The nodes disagree on which REGISTER is a retransmission."),
        Self("usrloc.nat_bflag", "", "A node does not know which phones of the others are behind NAT."),
        Self("usrloc.pinging_mode", "Some phones get pings from several nodes, and others from none.") {
            $0.locationMode == "full-sharing" ? $0.pingingMode : nil
        },
        Self("usrloc.ha_shtag", "", "Both nodes of a pair write to the shared database, or neither does."),
        Self(
            "registrar.case_sensitive", "1", as: .flag, of: "usrloc",
            "A node does not find users with capitals in their name."),
        Self("registrar.realm_prefix", "", of: "usrloc", "A node does not find users of a domain with that prefix."),
        Self(
            "registrar.gruu_secret", "0p3nS1pS", of: "usrloc", "A node cannot read the GRUUs that another one has made."
        )
        .secret,
        Self("mid_registrar.mode", "0", of: "usrloc", "A node cannot continue the registrations of another one.").vital,
        Self("mid_registrar.contact_id_insertion", "ct-param", as: .anyCase, of: "usrloc", contactIDs).vital,
        Self("mid_registrar.contact_id_param", "ctid", of: "usrloc", contactIDs).vital,
        Self(
            "mid_registrar.case_sensitive", "1", as: .flag, of: "usrloc",
            "A node does not find users with capitals in their name."
        ),
    ]

    private static let calls: [SharedSetting] = [
        Self(
            "dialog.hash_size", "4096", as: .tableSize,
            "A call has another id on each node, so requests within it may not match."),
        Self("dialog.rr_param", "did", "After a failover, a node does not find the id of a call in its Route header."),
        Self("topology_hiding.th_callid_prefix", "DLGCH_", of: "dialog", hiddenCalls).vital,
        Self("topology_hiding.th_callid_passwd", "OpenSIPS", of: "dialog", hiddenCalls).vital.secret,
        Self("topology_hiding.th_contact_encode_passwd", "ToPoCtPaSS", of: "dialog", hiddenCalls).secret,
        Self("topology_hiding.th_contact_encode_param", "thinfo", of: "dialog", hiddenCalls),
        Self("topology_hiding.th_contact_encode_scheme", "base64", of: "dialog", hiddenCalls),
        Self("tm.cluster_param", "cid", "A node does not see whose reply it has got, so calls through anycast fail.")
            .vital,
        Self("tm.cluster_auto_cancel", "1", as: .flag, "A CANCEL that reaches the wrong node may not end its call."),
        Self("b2b_entities.b2b_key_prefix", "B2B", entities).vital,
        Self("b2b_entities.server_hsize", "9", entityTables).vital,
        Self("b2b_entities.client_hsize", "9", entityTables).vital,
    ]

    private static let counters: [SharedSetting] = [
        Self("dialog.profiles_with_value", suffix: "/b", profiles),
        Self("dialog.profiles_no_value", suffix: "/b", profiles),
        Self(ServerSettings.pipes, of: "ratelimit", "The limit of a pipe depends on the node, or a node counts alone.")
        { settings in
            // A node whose script checks no pipe only stores the counts.
            guard let calls = settings.all(ServerSettings.pipes), !calls.isEmpty else { return nil }
            let fallback = settings.value("ratelimit.default_algorithm", default: "TAILDROP")?.uppercased()
            let pipes = calls.compactMap { call -> String? in
                var words = call.split(separator: " ").map(String.init)
                guard let name = words.first else { return nil }
                if words.count == 3 { words[2] = words[2].uppercased() }
                if words.count == 3, words[2] == fallback { words.removeLast() }
                // Up to 3.2, all pipes are shared, and none has the suffix.
                if settings.isBefore(3, 3) == true {
                    words[0] += "/b"
                } else if !ServerSettings.isSharedPipe(name) {
                    return nil
                }
                return words.joined(separator: " ")
            }
            return Set(pipes).sorted().joined(separator: "; ")
        },
        Self("ratelimit.timer_interval", "10", pipes),
        Self("ratelimit.limit_per_interval", "0", as: .flag, pipes),
        Self("ratelimit.default_algorithm", "TAILDROP", as: .capitals, pipes),
        Self("ratelimit.window_size", "10", pipes),
        Self("ratelimit.slot_period", "200", pipes),
    ]

    private static let gateways: [SharedSetting] =
        ["dispatcher", "drouting"].map { module in
            Self("\(module).cluster_probing_mode", "Some gateways are probed by several nodes, or by none.") {
                $0.probingMode(of: module)
            }
        } + tagKeys.map { Self($0, "", "The work of the module does not follow one sharing tag.") }

    private static let others: [SharedSetting] = [
        Self("cachedb_local.cache_collections", "A node does not share a collection that the others share.") {
            // Up to 3.2, a node shares all collections, whether the others use them or not.
            $0.isBefore(3, 3) == true ? nil : $0.sharedCollections?.map { $0 + "/r" }.joined(separator: "; ")
        },
        Self(
            "cachedb_local.cluster_persistency", "sync-from-cluster", as: .anyCase,
            "Some nodes start with an empty cache."),
        Self("presence.cluster_federation_mode", states) { $0.federationMode },
        Self("presence.cluster_pres_events", "", as: .names, states),
        Self(
            "uac_registrant.enable_clustering", "0", as: .flag, of: "clusterer",
            "A node ignores the sharing tags of trunks."),
    ]

    /// Stands for a default that depends on an unknown release.
    package static let byRelease = "the default of its release"

    /// The parameters that name a sharing tag.
    package static let tagKeys =
        ["dispatcher", "drouting", "load_balancer", "nathelper", "nat_traversal", "pua"].map {
            "\($0).cluster_sharing_tag"
        }
        + ["presence.cluster_be_active_shtag"]

    /// The timers of counters: the interval in milliseconds, and the lifetime in seconds, which must be longer.
    package static let counterTimers = [
        (module: "dialog", interval: "dialog.replicate_profiles_timer", expiry: "dialog.replicate_profiles_expire"),
        (module: "ratelimit", interval: "ratelimit.repl_timer_interval", expiry: "ratelimit.repl_timer_expire"),
    ]

    private static let contactIDs = "A node does not find the phone in a request of the main registrar."
    private static let hiddenCalls = "After a failover, a node cannot read the requests within a call."
    private static let entities =
        "A node refuses the B2BUA calls of the others, or does not find them after a failover."
    private static let entityTables = "The node with the smaller table loses the B2BUA calls of the others, or crashes."
    private static let profiles = "A node does not count the calls of the others in some profile."
    private static let pipes = "The nodes add up counts of different periods, so the limit is wrong."
    private static let states = "Watchers miss states that were published on another node."

    static let secretKeys = Set(all.filter(\.isSecret).map(\.key))

    /// The parameters that are read from a file. None of the others is kept, since they may hold passwords.
    private static let keys: Set<String> = {
        let clusters = SharedData.all.compactMap { data in data.clusterParameter.map { "\(data.module).\($0)" } }
        let nodes = ["my_node_id", "db_mode", "my_node_info", "neighbor_node_info", "sharing_tag", "node_timeout"]
        let further =
            [
                "usrloc.cluster_mode", "usrloc.restart_persistency",
                "nathelper.remove_on_timeout_bflag", "registrar.max_contacts", "dialog.dlg_sharing_tag",
                "dialog.cluster_auto_sync", "usrloc.db_mode", "topology_hiding.th_contact_encode_param",
                "topology_hiding.th_contact_encode_scheme", "nathelper.natping_interval",
                "nat_traversal.keepalive_interval", "dispatcher.ds_ping_interval", "dispatcher.ds_probing_mode",
                "dispatcher.ds_probing_sock", "drouting.probing_interval", "drouting.probing_socket",
                "load_balancer.probing_interval", "presence.fallback2db", "presence.clean_period", "core.mhomed",
            ] + acceptKeys.keys + ServerSettings.storageKeys
        let ports = ServerSettings.Socket.defaultPorts.keys.map { "proto_\($0).\($0)_port" }
        let timers = counterTimers.flatMap { [$0.interval, $0.expiry] }
        return Set([all.map(\.key), clusters, nodes.map { "clusterer.\($0)" }, further, ports, timers].joined())
    }()

    /// The parameters with which a module of 2.2 or 2.3 accepts packets, each with the present key of its cluster.
    package static let acceptKeys = Dictionary(
        ModuleParameter.byModule.values.joined().filter { $0.name.hasPrefix("accept_") }.compactMap { parameter in
            parameter.successor.map { (parameter.key, $0) }
        }
    ) { first, _ in first }

    /// The parameters of 2.x that were renamed, and that name a node or a cluster. The values are their present keys.
    package static let formerKeys: [String: String] = {
        let clusters = SharedData.all.compactMap { data in data.clusterParameter.map { "\(data.module).\($0)" } }
        let present = clusters + ["clusterer.my_node_id", ServerSettings.ownEntries, ServerSettings.otherEntries]
        var result: [String: String] = [:]
        for parameter in ModuleParameter.byModule.values.joined() where acceptKeys[parameter.key] == nil {
            if let successor = parameter.successor, present.contains(successor) { result[parameter.key] = successor }
        }
        return result
    }()

    /// The last release that has each of the ``formerKeys`` and ``acceptKeys``.
    static let lastReleases = formerKeys.merging(acceptKeys) { first, _ in first }.reduce(into: [String: Release]()) {
        $0[$1.key] = ModuleParameter.named($1.key).compactMap(\.lastRelease).max()
    }

    /// For the name of each parameter that is read, its present key in each module that has it.
    static let keysByParameter: [String: [String: String]] = {
        var result: [String: [String: String]] = [:]
        for written in keys.union(formerKeys.keys) where !written.hasPrefix("core.") && !written.hasPrefix("script.") {
            let module = written.prefix { $0 != "." }
            result[String(written.dropFirst(module.count + 1)), default: [:]][String(module)] =
                formerKeys[written] ?? written
        }
        return result
    }()

    static let modules = Set(keysByParameter.values.flatMap(\.keys))
}
