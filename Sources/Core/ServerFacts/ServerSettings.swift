package import BINMessages

/// The settings of one server that concern replication. Keys have the form `module.parameter`.
package struct ServerSettings: Equatable, Sendable {
    package static let modules = "core.loadmodule"
    package static let sockets = "core.socket"
    /// The tables of phones that the routes save.
    package static let tables = "script.table"
    /// The sharing tags that the routes give to calls.
    package static let callTags = "script.tag"
    /// The arguments of each `rl_check` that has only literal ones.
    static let pipes = "script.pipe"
    static let functions = "script.function"

    /// The largest number of keys, values per key, and characters per value.
    private static let limit = (keys: 200, values: 256, characters: 2000)

    package let file: String
    /// All values of each key, in the order of the file.
    package private(set) var values: [String: [String]] = [:]
    /// The keys of which a value is known only after preprocessing.
    package private(set) var unknown: Set<String> = []
    /// Why parts of the file were not read, as phrases after "because". A missing key then proves nothing.
    package private(set) var gaps: [String] = []
    /// Whether the file has changed since the start of its server.
    package var isNewer = false
    /// The release of the server, on which a few defaults depend.
    package var release: Release?

    package init(file: String) { self.file = file }

    /// - Parameter value: nil if it is unknown.
    package mutating func add(_ value: String?, to key: String) {
        guard values.count + unknown.count < Self.limit.keys else { return }
        guard let value, value.utf8.count <= Self.limit.characters, values[key, default: []].count < Self.limit.values
        else { return _ = unknown.insert(key) }
        values[key, default: []].removeAll { $0 == value }
        values[key]?.append(value)
    }

    package mutating func addGap(_ reason: String) { if gaps.count < 3, !gaps.contains(reason) { gaps.append(reason) } }

    /// Gives a node id to a file that does not tell its own.
    package mutating func name(_ node: Int32) {
        unknown.remove("clusterer.my_node_id")
        add("\(node)", to: "clusterer.my_node_id")
    }

    /// Why the file does not show all settings of its server, as a phrase after "because"; nil if it does.
    package var obstacle: String? {
        if isNewer { return "\(file) has changed since the server started" }
        // The secrets of another host are never known.
        let open = unknown.subtracting(SharedSetting.all.filter(\.isSecret).map(\.key))
        return gaps.first ?? open.min().map { "\($0) in \(file) is known only after preprocessing" }
    }

    /// The settings that may leave the host.
    package var withoutSecrets: ServerSettings {
        var result = self
        for setting in SharedSetting.all where setting.isSecret && result.values.removeValue(forKey: setting.key) != nil
        {
            result.unknown.insert(setting.key)
        }
        return result
    }

    /// Returns the value that the server uses; nil if the file does not tell it.
    package func value(_ key: String, default fallback: String? = "") -> String? {
        unknown.contains(key) ? nil : values[key]?.last ?? (gaps.isEmpty ? fallback : nil)
    }

    /// Returns the values of a key that can be repeated; nil unless all are known.
    package func all(_ key: String) -> [String]? { unknown.contains(key) || !gaps.isEmpty ? nil : values[key] ?? [] }

    package func loads(_ module: String) -> Bool { values[Self.modules]?.contains(module) == true }

    package var node: Int32? {
        (value("clusterer.my_node_id", default: nil) ?? value("clusterer.current_id", default: nil)).flatMap {
            Int32($0)
        }
    }

    /// Returns the cluster in which a module shares its data: 0 for none, nil if that is unknown.
    package func cluster(of data: SharedData) -> Int32? {
        data.clusterParameter.flatMap { value("\(data.module).\($0)", default: "0") }.flatMap { Int32($0) }
    }

    /// Returns whether a module is known to take part in a cluster.
    package func shares(_ module: String) -> Bool {
        module == "clusterer" || SharedData.all.contains { $0.module == module && cluster(of: $0) ?? 0 > 0 }
    }

    /// Returns whether a route calls `t_anycast_replicate` or `set_dlg_sharing_tag`; nil if that is unknown.
    package func calls(_ function: String) -> Bool? { all(Self.functions)?.contains(function) }

    /// Returns the items of a list such as `a/b; c`, which have a suffix, without it.
    package func items(of key: String, suffix: String) -> [String]? {
        all(key).map { lists in
            lists.flatMap { $0.split(separator: ";") }.map { $0.prefix { $0 != "=" }.filter { !$0.isWhitespace } }
                .filter { $0.hasSuffix(suffix) }.map { String($0.dropLast(suffix.count)) }.sorted()
        }
    }

    /// Whether the server is known to register no trunk that has a sharing tag.
    package var ignoresTagsOfTrunks: Bool {
        !isNewer && loads("uac_registrant") && value("uac_registrant.enable_clustering", default: "0") == "0"
    }

    /// The collections of the cache that are shared.
    package var sharedCollections: [String]? { items(of: "cachedb_local.cache_collections", suffix: "/r") }

    /// The mode of `usrloc`, such as `full-sharing`, from its preset or its own parameter.
    package var locationMode: String? {
        guard let preset = value("usrloc.working_mode_preset") else { return nil }
        if preset.isEmpty { return value("usrloc.cluster_mode", default: "none")?.lowercased() }
        return preset.hasSuffix("-cluster") ? String(preset.lowercased().dropLast("-cluster".count)) : "none"
    }
}
