import BINFormats
package import ServerFacts

/// A command of the management interface, with its names in all releases from 3.0 on (MI-1).
package struct ManagementRequest: Sendable {
    /// The name up to 3.6.
    package let name: String
    /// The name from 4.0 on.
    package let qualifiedName: String
    private let parameters: JSONValue?
    /// The name of the array that grows with the data of the server; nil if the answer is always short.
    package let list: String?

    private init(_ name: String, _ qualifiedName: String, _ parameters: JSONValue? = nil, list: String? = nil) {
        self.name = name
        self.qualifiedName = qualifiedName
        self.parameters = parameters
        self.list = list
    }

    /// Creates the command of a list. Its answer has the limit of a short one.
    /// - Parameter scope: a partition, collection or profile.
    package init(_ list: SharedList, in scope: String? = nil) {
        let parameters: JSONValue? =
            switch (list.scope, scope) {
            case (.collections, nil): ["glob": "*"]
            case (.collections, let name?): ["glob": "*", "collection": .string(name)]
            case (.partitions, let name?): ["partition_name": .string(name)]
            case (.profiles, let name?): ["profile": .string(name + "/b")]
            case (.reports(let group), _): ["group": .string(group)]
            default: nil
            }
        self.init(list.command.former, list.command.qualified, parameters, list: list.longArray)
    }

    /// Returns whether a server has the command, by the result of `which`.
    package func isAmong(_ commands: Set<String>) -> Bool {
        let names = [name, qualifiedName, String(qualifiedName.trimmingPrefix("core:"))]
        return !commands.isDisjoint(with: names)
    }

    /// The module that provides the command.
    package var module: Substring { qualifiedName.prefix { $0 != ":" } }

    /// Returns the request in JSON-RPC 2.0.
    package func request(id: Int32, isQualified: Bool) -> [UInt8] {
        var members: [(name: String, value: JSONValue)] = [
            ("jsonrpc", "2.0"), ("id", .of(id)), ("method", .string(isQualified ? qualifiedName : name)),
        ]
        if let parameters { members.append(("params", parameters)) }
        return Array(JSONValue.object(members).text.utf8)
    }

    package static let version = Self("version", "core:version")
    package static let uptime = Self("uptime", "core:uptime")
    package static let commands = Self("which", "core:which")
    package static let arguments = Self("arg", "core:arg")
    package static let processes = Self("ps", "core:ps")
    package static let memory = Self("get_statistics", "statistics:get", ["statistics": ["total_size", "free_size"]])
    package static let workerLoad = Self(
        "get_statistics", "statistics:get", ["statistics": ["load:", "rcv_requests", "rcv_replies"]])
    /// The server reads the list of all UDP sockets of its host for this (MI-23).
    package static let waitingBytes = Self("get_statistics", "statistics:get", ["statistics": ["waiting_udp"]])
    package static let syncReports = Self("sr_list_reports", "status_report:reports", ["group": "clusterer"])
    package static let partitions = Self("dr_reload_status", "drouting:reload_status")
    package static let connections = Self("list_tcp_conns", "tcp:list", list: "Connections")
    /// Without an argument, the command changes nothing.
    package static let pingState = Self("nh_enable_ping", "nathelper:enable_ping")
    package static let nodes = Self("clusterer_list", "clusterer:list")
    package static let topology = Self("clusterer_list_topology", "clusterer:list_topology")
    package static let capabilities = Self("clusterer_list_cap", "clusterer:list_cap")
    package static let tags = Self("clusterer_list_shtags", "clusterer:list_shtags")
    package static let statistics = Self(
        "get_statistics", "statistics:get", ["statistics": ["usrloc:", "dialog:", "registrar:"]])
    package static let storageStatistics = Self(
        "get_statistics", "statistics:get",
        ["statistics": ["usrloc:", "accepted_regs", "sql_total_queries", "cdb_total_queries"]])
    package static let contacts = Self("ul_dump", "usrloc:dump", list: "AORs")
    package static let addressesOfRecord = Self("ul_dump", "usrloc:dump", ["brief": 1], list: "AORs")
    package static let profiles = Self("list_all_profiles", "dialog:list_all_profiles")
    package static let pipes = Self("rl_list", "ratelimit:list", list: "Pipes")

    package static let load = Self(
        "get_statistics", "statistics:get", ["statistics": ["active_dialogs", "early_dialogs", "inuse_transactions"]])
    package static let trunks = Self("reg_list", "uac_registrant:list", list: "Records")
    package static let events = Self("events_list", "evi:list")
    /// A command that shows whether `cachedb_local` is loaded. It is never sent.
    package static let localCache = Self("cache_remove_chunk", "cachedb_local:remove_chunk")
    /// Restarts all links of the server (CL-87).
    package static let reloadNodes = Self("clusterer_reload", "clusterer:reload")

    /// Makes `db_text` read a file again.
    package static func reload(textTable name: String, in folder: String) -> Self {
        Self("dbt_reload", "db_text:reload", ["db_name": .string(folder), "table_name": .string(name)])
    }

    package enum TrunkVerb: String, Sendable { case enable, disable, reload }

    package static func trunk(_ verb: TrunkVerb, _ name: Trunk.Name) -> Self {
        Self(
            "reg_\(verb)", "uac_registrant:\(verb)",
            ["aor": .string(name.aor), "contact": .string(name.contact), "registrar": .string(name.registrar)])
    }

    /// - Parameter cache: the id of a cache, such as `local`.
    package init(_ command: CacheFeed.Command, cache: String, prefix: String) {
        let key = JSONValue.string(prefix + String(decoding: command.key, as: UTF8.self))
        switch command {
        case .store(_, let value, let seconds):
            let text = JSONValue.string(String(decoding: value, as: UTF8.self))
            self.init(
                "cache_store", "cache:store",
                ["system": .string(cache), "attr": key, "value": text, "expire": .of(seconds)])
        case .remove: self.init("cache_remove", "cache:remove", ["system": .string(cache), "attr": key])
        }
    }

    package static func subscribe(to event: String, at socket: String, seconds: Int) -> Self {
        Self(
            "event_subscribe", "evi:subscribe",
            ["event": .string(event), "socket": .string(socket), "expire": .of(seconds)])
    }

    package static func syncReports(of capability: String) -> Self {
        Self(
            "sr_list_reports", "status_report:reports",
            ["group": "clusterer", "identifier": .string("cap:" + capability)])
    }

    package static func activate(tag: String) -> Self {
        Self("clusterer_shtag_set_active", "clusterer:shtag_set_active", [.string(tag)])
    }

    package static func contacts(of aor: String, table: String) -> Self {
        Self("ul_show_contact", "usrloc:show_contact", ["table_name": .string(table), "aor": .string(aor)])
    }

    /// - Parameters:
    ///   - context: whether to list variables and profiles.
    ///   - page: the positions of the dialogs; nil for all.
    package static func dialogs(context: Bool, page: Range<Int>? = nil) -> Self {
        let suffix = context ? "_ctx" : ""
        let parameters = page.map { page -> JSONValue in ["index": .of(page.lowerBound), "counter": .of(page.count)] }
        return Self("dlg_list" + suffix, "dialog:list" + suffix, parameters, list: "Dialogs")
    }

    /// Asks for the oldest dialog with a Call-ID and a From tag (MI-14).
    package static func dialog(callID: String, fromTag: String) -> Self {
        Self("dlg_list", "dialog:list", ["callid": .string(callID), "from_tag": .string(fromTag)])
    }

    package static func size(ofProfile name: String) -> Self {
        Self("profile_get_size", "dialog:profile_get_size", ["profile": .string(name)])
    }

    package static func values(ofProfile name: String) -> Self {
        Self("profile_get_values", "dialog:profile_get_values", ["profile": .string(name)], list: "result")
    }

    package static func pipe(named name: String) -> Self { Self("rl_list", "ratelimit:list", ["pipe": .string(name)]) }
}
