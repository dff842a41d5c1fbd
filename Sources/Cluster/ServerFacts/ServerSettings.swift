package import BINMessages

/// The settings of one server that concern replication, as its file writes them. Keys have the form `module.parameter`.
package struct ServerSettings: Equatable, Sendable {
    package static let modules = "core.loadmodule"
    package static let sockets = "core.socket"
    /// The sockets of which a preprocessor decides a part.
    static let openSockets = "core.open_socket"
    /// The parameters that the file sets under their names of 2.x.
    package static let formerNames = "core.former_name"
    /// The parameters that not all releases accept: see ``doubtfulParameters``.
    static let parameters = "core.parameter"
    static let faults = "core.fault"
    package static let ownEntries = "clusterer.my_node_info"
    package static let otherEntries = "clusterer.neighbor_node_info"

    /// The first part of the keys that come from the routes.
    static let script = "script"
    /// The tables of phones that the routes save.
    package static let tables = "script.table"
    /// The tables that the routes name in other functions, which creates them, too.
    static let otherTables = "script.other_table"
    /// The sharing tags that the routes give to calls.
    package static let callTags = "script.tag"
    /// The sharing tags that the routes give to phones.
    package static let phoneTags = "script.phone_tag"
    /// The profiles that the routes name, with their suffix.
    package static let usedProfiles = "script.profile"
    /// The sockets from which the routes choose to send.
    package static let chosenSockets = "script.socket"
    /// The arguments of each `rl_check` that has only literal ones.
    static let pipes = "script.pipe"
    static let functions = "script.function"

    /// The first parts of all keys.
    package static let scopes = SharedSetting.modules.union(["core", script])

    /// The keys whose values add up. Of any other key, the server uses the last value.
    private static let lists: Set = [
        modules, sockets, openSockets, formerNames, faults, ownEntries, otherEntries, "clusterer.sharing_tag",
        "cachedb_local.cache_collections", tables, otherTables, callTags, phoneTags, chosenSockets, pipes, functions,
        parameters, usedProfiles, "dialog.dlg_sharing_tag",
    ]
    /// The largest number of keys, values per key, and characters per value.
    private static let limit = (keys: 200, values: 256, characters: 2000)

    package let file: String
    /// The known values of each key, in the order of the file.
    package private(set) var values: [String: [String]] = [:]
    /// The keys of which a value is known only after preprocessing.
    package private(set) var unknown: Set<String> = []
    /// Why parts of the file were not read, as phrases after "because".
    package private(set) var gaps: [String] = []
    /// The keys, and the first parts of keys, whose absence proves nothing, because an unread part can set them.
    package private(set) var hidden: Set<String> = []
    /// The values of the keys that are unknown only because a template has them under a condition.
    private var conditional: [String: [String]] = [:]
    /// Whether the file has changed since the start of its server.
    package var isNewer = false
    /// The release of the server, on which a few defaults depend.
    package var release: Release?

    package init(file: String) { self.file = file }

    /// - Parameter value: nil if it is unknown.
    package mutating func add(_ value: String?, to key: String) {
        guard values.count + unknown.count < Self.limit.keys else { return }
        if !Self.lists.contains(key) {
            values[key] = nil
            unknown.remove(key)
            conditional[key] = nil
        }
        guard let value, Self.fits(value, beside: values[key]) else {
            conditional[key] = nil
            unknown.insert(key)
            return
        }
        values[key, default: []].removeAll { $0 == value }
        values[key]?.append(value)
    }

    /// Adds a value that a preprocessor may leave out.
    mutating func addConditional(_ value: String?, to key: String) {
        let earlier = !Self.lists.contains(key) ? [] : unknown.contains(key) ? conditional[key] : []
        add(nil, to: key)
        guard let value, let earlier, Self.fits(value, beside: earlier) else { return }
        conditional[key] = earlier.filter { $0 != value } + [value]
    }

    /// Adds a value to a list that need not be complete. A full list stays known.
    mutating func addIfRoom(_ value: String, to key: String) {
        if Self.fits(value, beside: values[key]) { add(value, to: key) }
    }

    private static func fits(_ value: String, beside others: [String]?) -> Bool {
        value.utf8.count <= limit.characters && others?.count ?? 0 < limit.values
    }

    package mutating func addGap(_ reason: String, hiding keys: Set<String> = scopes) {
        if gaps.count < 3, !gaps.contains(reason) { gaps.append(reason) }
        hide(keys)
    }

    package mutating func hide(_ keys: Set<String>) { if hidden.count < Self.limit.keys { hidden.formUnion(keys) } }

    /// Notes that the gaps so far cannot have set a parameter of a module.
    mutating func reveal(_ module: String) { hidden = hidden.filter { Self.scope(of: $0) != module } }

    private static func scope(of key: String) -> String { String(key.prefix { $0 != "." }) }

    /// Returns whether an unread part of the file can set a key.
    package func hides(_ key: String) -> Bool {
        !hidden.isEmpty && (hidden.contains(key) || hidden.contains(Self.scope(of: key)))
    }

    /// Gives a node id to a file that does not tell its own.
    package mutating func name(_ node: Int32) { add("\(node)", to: "clusterer.my_node_id") }

    /// Why the file does not show all settings of its server, as a phrase after "because"; nil if it does.
    package var obstacle: String? {
        if isNewer { return "\(file) has changed since the server started" }
        // The secrets of another host are never known.
        let open = unknown.subtracting(SharedSetting.secretKeys)
        return gaps.first ?? open.min().map { "\($0) in \(file) is known only after preprocessing" }
    }

    /// The settings if the unread parts set no parameter, and all conditions of a template hold.
    package var asWritten: ServerSettings {
        var result = self
        // Includes mostly hold routes, or the node lists that differ between servers.
        let likely = [Self.functions, Self.modules, Self.sockets, Self.ownEntries].filter(hides)
        if !gaps.isEmpty { result.hidden = Set(likely) }
        for (key, values) in conditional {
            result.unknown.remove(key)
            for value in values { result.add(value, to: key) }
        }
        return result
    }

    /// The settings that may leave the host.
    package var withoutSecrets: ServerSettings {
        var result = self
        result.conditional = [:]
        for key in SharedSetting.secretKeys where result.values.removeValue(forKey: key) != nil {
            result.unknown.insert(key)
        }
        return result
    }

    /// Returns the last value of a key; nil if the file does not tell it.
    package func value(_ key: String, default fallback: String? = "") -> String? {
        unknown.contains(key) ? nil : values[key]?.last ?? (hides(key) ? nil : fallback)
    }

    /// Returns the value of a key in small letters, as the server compares the names of modes.
    package func word(_ key: String, default fallback: String = "") -> String? {
        value(key, default: fallback)?.lowercased()
    }

    package func number(_ key: String, default fallback: Int32) -> Int32? {
        value(key, default: "\(fallback)").flatMap { Int32($0) }
    }

    /// Returns the values of a key that can be repeated; nil unless all are known.
    package func all(_ key: String) -> [String]? { unknown.contains(key) || hides(key) ? nil : values[key] ?? [] }

    package func loads(_ module: String) -> Bool { values[Self.modules]?.contains(module) == true }

    package var node: Int32? {
        let id = value("clusterer.my_node_id", default: nil)
        return id.flatMap { Int32($0) } ?? values[Self.ownEntries]?.lazy.compactMap { NodeInfo($0)?.node }.first
    }

    /// Returns whether the release of the server is older than a series; nil if neither it nor the file tells.
    package func isBefore(_ major: UInt8, _ minor: UInt8) -> Bool? {
        (release ?? values[Self.formerNames]?.compactMap { SharedSetting.lastReleases[$0] }.min()).map {
            $0 < Release(major, minor, 0)
        }
    }
}
