import BINMessages
import ServerFacts

/// A kind of state that a module keeps in memory, and what a takeover does to it.
struct ModuleState: Sendable {
    /// The way in which the state reaches a backup.
    enum Sharing: Sendable {
        /// No setting shares it.
        case never
        /// The packets of a capability carry it.
        case replication(String)
        /// The closure returns whether the backup's settings share it; nil if the files do not tell. It also gets all files.
        case settings(@Sendable (ServerSettings, [ServerSettings]) -> Bool?)
        /// Each server loads it from a database. A ``SharedList`` with the same name compares the sizes, if there is one.
        case table
    }

    let module: String
    /// The state in a sentence.
    let noun: String
    let sharing: Sharing
    /// The settings that share the state.
    var setting: String?
    /// What users notice if the backup lacks the state, as a clause; nil if they hardly do.
    var loss: String?
    /// Returns whether a server with the module has this state; nil if its file does not tell.
    var exists: (@Sendable (ServerSettings) -> Bool?)?

    /// Creates the entry for data that a module replicates itself.
    private init(
        _ capability: String, setting: String? = nil, loss: String?,
        exists: (@Sendable (ServerSettings) -> Bool?)? = nil
    ) {
        let data = SharedData.named(capability)
        self.init(
            data?.module ?? "", data?.noun ?? "", .replication(capability),
            setting: setting ?? "\(data?.clusterParameter ?? "") of \(data?.module ?? "")", loss: loss, exists: exists)
    }

    private init(
        _ module: String, _ noun: String, _ sharing: Sharing, setting: String? = nil, loss: String? = nil,
        exists: (@Sendable (ServerSettings) -> Bool?)? = nil
    ) {
        (self.module, self.noun, self.sharing) = (module, noun, sharing)
        (self.setting, self.loss, self.exists) = (setting, loss, exists)
    }

    /// Creates the entry for state that a module restores from a replicated call.
    private static func ofCalls(_ module: String, _ noun: String, loss: String?) -> Self {
        Self(
            module, noun, .replication(CapabilityName.dialogs), setting: "dialog_replication_cluster of dialog",
            loss: loss)
    }

    /// Returns true if all servers name one database for a module. Other databases may replicate each other, so the rest is unknown.
    private static func isCommon(_ module: String, _ file: ServerSettings, _ files: [ServerSettings]) -> Bool? {
        guard let database = file.remoteDatabase(of: module), files.count > 1 else { return nil }
        return files.allSatisfy { $0.remoteDatabase(of: module) == database } ? true : nil
    }

    private static func readsPresenceFromSQL(_ file: ServerSettings, _ files: [ServerSettings]) -> Bool? {
        file.number("presence.fallback2db", default: 0).flatMap { $0 == 0 ? false : isCommon("presence", file, files) }
    }

    private static func sharesLamps(_ file: ServerSettings, _ files: [ServerSettings]) -> Bool? {
        guard let pua = file.number("pua.cluster_id", default: 0),
            let calls = file.number("dialog.dialog_replication_cluster", default: 0)
        else { return nil }
        return pua > 0 && calls > 0 ? isCommon("pua", file, files) : false
    }

    private static func keepsPhonesOutside(_ file: ServerSettings) -> Bool? {
        file.locationMode.map { $0 == "sql-only" || $0 == "full-sharing-cachedb" }
    }

    private static let gatewayLoss = "calls try failed or disabled gateways again"

    /// In the order in which their loss harms users. ``TakeoverOutlook`` adds the connections of phones, which no module has.
    static let all: [ModuleState] = phones + calls + presence + routing + minor

    private static let phones = [
        Self(
            CapabilityName.contacts, setting: "working_mode_preset and location_cluster of usrloc",
            loss: "they cannot be called until they register again"
        ) { keepsPhonesOutside($0).map { !$0 } },
        Self("usrloc", "phones in a database", .settings { isCommon("usrloc", $0, $1) }, exists: keepsPhonesOutside),
        Self(
            "nat_traversal", "the keepalives of nat_traversal", .never, loss: "phones behind NAT can become unreachable"
        ) { $0.uses(.keepalives) },
        Self(
            "uac_registrant", "the registrations of trunks",
            .settings { file, _ in file.number("uac_registrant.enable_clustering", default: 0).map { $0 != 0 } },
            setting: "enable_clustering of uac_registrant", loss: "they wait for the backup's next attempt"),
    ]

    private static let calls = [
        Self(CapabilityName.dialogs, loss: "they go on only if the script routes their requests without a dialog"),
        Self("tm", "ringing calls", .never, loss: "they can fail, or go on without a dialog and a CDR"),
        Self(SharedData.b2bua, loss: "their BYEs and re-INVITEs fail"),
        ofCalls("topology_hiding", "calls with topology hiding", loss: "their BYEs and re-INVITEs can fail"),
        ofCalls("acc", "the CDRs of running calls", loss: "these calls are not billed"),
        ofCalls("cgrates", "the sessions of CGRateS", loss: "these calls are not billed"),
        ofCalls("rtp_relay", "the sessions of media relays", loss: "they are neither updated nor ended"),
        ofCalls("sst", "session timers", loss: nil),
        Self(
            "siprec", "recordings", .replication(SharedData.b2bua), setting: "cluster_id of b2b_entities",
            loss: "they are neither updated nor ended"),
        Self(
            "media_exchange", "media forks", .replication(SharedData.b2bua), setting: "cluster_id of b2b_entities",
            loss: "they are neither updated nor ended"),
        Self("call_center", "the queues of call_center", .never, loss: "waiting callers are not served"),
        Self("event_routing", "calls that wait for an event", .never, loss: "a phone that wakes up does not get them"),
    ]

    private static let presence = [
        Self(
            "presence", "presence states",
            .settings {
                $0.shares("presence") && $0.federationMode == "full-sharing" ? true : readsPresenceFromSQL($0, $1)
            },
            setting: "cluster_id and cluster_federation_mode full-sharing of presence",
            loss: "they are blank until they are published again"),
        Self(
            "presence", "presence subscriptions", .settings(readsPresenceFromSQL),
            setting: "fallback2db of presence, with a common database",
            loss: "lamps and buddy lists freeze until their phones subscribe again"),
        Self(
            "pua", "the publications of pua", .settings(sharesLamps),
            setting: "cluster_id of pua, with a common database and shared calls",
            loss: "the busy lamps of running calls stay on"),
        Self("pua", "publications younger than the update_period of pua", .never, loss: "their busy lamps can stay on")
        { $0.shares("pua") },
        Self(
            "rls", "the list subscriptions of rls", .never,
            loss: "these lists freeze until their phones subscribe again"),
    ]

    private static let routing =
        ["drouting-status-repl", "dispatcher-status-repl", "load_balancer-status-repl"].map {
            Self($0, loss: gatewayLoss)
        }
        + SharedData.all.filter { $0.lists.first?.form == .loadedRows }.map {
            Self($0.module, $0.noun, .table, loss: $0.loss)
        }
        + ["permissions", "domain", "carrierroute", "sql_cacher"].map { Self($0, "the table of \($0)", .table) } + [
            Self(
                "dialog", "call counts", .replication(CapabilityName.dialogs),
                setting: "dialog_replication_cluster of dialog", loss: "limits ignore the running calls"
            ) {
                $0.declaredProfiles.map { !$0.isEmpty }
            },
            Self(CapabilityName.pipes, loss: "they start at zero"),
            Self(
                "ratelimit", "rate limits without /b", .settings { _, _ in false }, setting: "the suffix /b",
                loss: "they start at zero"
            ) {
                $0.shares("ratelimit") && $0.isBefore(3, 3) != true ? $0.uses(.localPipes) : false
            },
            Self(
                SharedData.cache, setting: "cluster_id of cachedb_local, and /r for each collection",
                loss: "the script does not find them"),
            Self(
                "cachedb_local", "collections of the cache without /r", .settings { _, _ in false },
                setting: "the suffix /r", loss: "the script does not find their keys"
            ) { file in
                let all = file.items(of: "cachedb_local.cache_collections", suffix: "") ?? []
                return file.shares("cachedb_local") && !Set(all).isSubset(of: file.sharedCollections ?? all)
            },
        ]

    private static let minor =
        [
            ("auth", "the nonces of auth"), ("pike", "the counts of pike"),
            ("fraud_detection", "the counts of fraud_detection"),
            ("qrouting", "the statistics of qrouting"), ("cfgutils", "the variables of cfgutils"),
            ("gflags", "the flags of gflags"),
            ("rtpproxy", "the states of RTP proxies"), ("rtpengine", "the states of RTP engines"),
            ("mqueue", "the queues of mqueue"),
            ("imc", "the rooms of imc"), ("b2b_sca", "the shared lines of b2b_sca"),
            ("presence_callinfo", "the lines of presence_callinfo"),
        ].map { Self($0, $1, .never) }
}
