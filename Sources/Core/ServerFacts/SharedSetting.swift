import BINMessages
import BINWire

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
    /// Returns the value in a form that can be compared; nil if it is unknown.
    package let read: @Sendable (ServerSettings) -> String?

    private init(
        _ key: String, of module: String? = nil, _ effect: String, read: @escaping @Sendable (ServerSettings) -> String?
    ) {
        (self.key, self.effect, self.read) = (key, effect, read)
        self.module = module ?? String(key.prefix { $0 != "." })
    }

    private init(_ key: String, _ fallback: String, of module: String? = nil, _ effect: String) {
        let own = String(key.prefix { $0 != "." })
        self.init(key, of: module, effect) { settings in
            // Without an anycast socket, tm forwards nothing.
            let isUsed =
                settings.loads(own) && (own != "tm" || settings.listening?.contains(where: \.isAnycast) != false)
            return isUsed ? settings.value(key, default: fallback) : nil
        }
    }

    /// Creates a setting whose value is the items with a suffix, in any order.
    private init(_ key: String, suffix: String, _ effect: String) {
        self.init(key, effect) { $0.items(of: key, suffix: suffix)?.map { $0 + suffix }.joined(separator: "; ") }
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
            let fallback = settings.release.map { $0 < Release(4, 0, 0) ? "0" : "1" } ?? Self.byRelease
            return settings.value("usrloc.use_domain", default: fallback)
        }.vital,
        Self(ServerSettings.tables, of: "usrloc", "A node drops all phones of a table that its script does not name.") {
            $0.all(ServerSettings.tables).flatMap { $0.isEmpty ? nil : $0.sorted().joined(separator: ", ") }
        }.vital,
        Self("usrloc.matching_mode", "0", "After a phone reboots, some nodes keep its old contact, too."),
        Self("usrloc.cseq_delay", "20", "The nodes disagree on which REGISTER is a retransmission."),
        Self("usrloc.nat_bflag", "", "A node does not know which phones of the others are behind NAT."),
        Self("usrloc.pinging_mode", "", "Some phones get pings from several nodes, and others from none."),
        Self("usrloc.ha_shtag", "", "Both nodes of a pair write to the shared database, or neither does."),
        Self("registrar.case_sensitive", "1", of: "usrloc", "A node does not find users with capitals in their name."),
        Self("registrar.realm_prefix", "", of: "usrloc", "A node does not find users of a domain with that prefix."),
        Self("registrar.gruu_secret", "", of: "usrloc", "A node cannot read the GRUUs that another one has made.")
            .secret,
        Self("mid_registrar.mode", "0", of: "usrloc", "A node cannot continue the registrations of another one.").vital,
        Self("mid_registrar.contact_id_insertion", "ct-param", of: "usrloc", contactIDs).vital,
        Self("mid_registrar.contact_id_param", "ctid", of: "usrloc", contactIDs).vital,
        Self(
            "mid_registrar.case_sensitive", "1", of: "usrloc", "A node does not find users with capitals in their name."
        ),
    ]

    private static let calls: [SharedSetting] = [
        Self("dialog.hash_size", "4096", "A call has another id on each node, so requests within it may not match."),
        Self("dialog.rr_param", "did", "After a failover, a node does not find the id of a call in its Route header."),
        Self("topology_hiding.th_callid_prefix", "DLGCH_", of: "dialog", hiddenCalls).vital,
        Self("topology_hiding.th_callid_passwd", "", of: "dialog", hiddenCalls).vital.secret,
        Self("topology_hiding.th_contact_encode_passwd", "", of: "dialog", hiddenCalls).secret,
        Self("tm.cluster_param", "cid", "A node does not see whose reply it has got, so calls through anycast fail.")
            .vital,
        Self("tm.cluster_auto_cancel", "1", "A CANCEL that reaches the wrong node may not end its call."),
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
            settings.all(ServerSettings.pipes).flatMap {
                $0.isEmpty ? nil : $0.filter { $0.contains("/b") }.sorted().joined(separator: "; ")
            }
        },
        Self("ratelimit.timer_interval", "10", pipes),
        Self("ratelimit.limit_per_interval", "0", pipes),
        Self("ratelimit.default_algorithm", "TAILDROP", pipes),
        Self("ratelimit.window_size", "10", pipes),
        Self("ratelimit.slot_period", "200", pipes),
    ]

    private static let gateways: [SharedSetting] =
        ["dispatcher", "drouting"].map {
            Self("\($0).cluster_probing_mode", "all", "Some gateways are probed by several nodes, or by none.")
        } + tagKeys.map { Self($0, "", "The work of the module does not follow one sharing tag.") }

    private static let others: [SharedSetting] = [
        Self(
            "cachedb_local.cache_collections", suffix: "/r", "A node does not share a collection that the others share."
        ),
        Self("cachedb_local.cluster_persistency", "sync-from-cluster", "Some nodes start with an empty cache."),
        Self("presence.cluster_federation_mode", "disabled", states),
        Self("presence.cluster_pres_events", "", states),
        Self("uac_registrant.enable_clustering", "0", of: "clusterer", "A node ignores the sharing tags of trunks."),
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

    /// The parameters that are read from a file. None of the others is kept, since they may hold passwords.
    static let keys: Set<String> = {
        let clusters = SharedData.all.compactMap { data in data.clusterParameter.map { "\(data.module).\($0)" } }
        let nodes = [
            "my_node_id", "current_id", "db_mode", "my_node_info", "neighbor_node_info", "sharing_tag", "node_timeout",
        ]
        let further = [
            "usrloc.cluster_mode", "usrloc.restart_persistency", "proto_bin.bin_port", "proto_bins.bins_port",
            "nathelper.remove_on_timeout_bflag",
        ]
        let timers = counterTimers.flatMap { [$0.interval, $0.expiry] }
        return Set([all.map(\.key), clusters, nodes.map { "clusterer.\($0)" }, further, timers].joined())
    }()

    static let modules = Set(keys.map { String($0.prefix { $0 != "." }) })
}
