// Where the modules of a server keep their records in SQL.

extension ServerSettings {
    /// The keys that only the checks of databases read. An unknown value is ``unknownStorage``, and leaves the file fully read.
    static let storageKeys = Set(
        ["usrloc", "dialog", "b2b_entities", "presence", "pua", "clusterer"].map { "\($0).db_url" } + [
            defaultDatabase, "usrloc.sql_write_mode", "usrloc.skip_replicated_db_ops", "dialog.db_mode",
            "dialog.table_name", "b2b_entities.db_mode", "pua.update_period", "clusterer.db_table",
        ])
    package static let defaultDatabase = "core.db_default_url"
    private static let unknownStorage = "?"
    private static let localDatabase = "local"

    /// Returns the value to store for a storage key. A URL keeps only its host and database, never its login.
    static func stored(_ value: String?, for key: String) -> String {
        guard let value else { return unknownStorage }
        guard key.hasSuffix("_url") else { return value }
        guard let start = value.firstRange(of: "://")?.upperBound else { return unknownStorage }
        if ["sqlite", "text", "berkeley", "flatstore"].contains(where: value.hasPrefix) { return localDatabase }
        let place = value[start...].split(separator: "@", omittingEmptySubsequences: false).last ?? ""
        // A password can have any character, also among the options after the name.
        guard !value[..<place.startIndex].contains("?"), place.contains("/"), !place.contains("$") else {
            return unknownStorage
        }
        let isLocal = ["localhost", "127.", "[::1]", "unix(", "/"].contains(where: place.lowercased().hasPrefix)
        return isLocal ? localDatabase : String(place.prefix { $0 != "?" })
    }

    /// Returns the value of a storage key; nil if the file does not tell it.
    package func storage(_ key: String, default fallback: String = "") -> String? {
        word(key, default: fallback).flatMap { $0 == Self.unknownStorage ? nil : $0 }
    }

    /// Returns the database of a module, as `HOST/NAME`; nil unless it is known to be on another host.
    package func remoteDatabase(of module: String) -> String? {
        let own = storage("\(module).db_url")
        let database = own == "" && module != "presence" ? storage(Self.defaultDatabase) : own
        return database == "" || database == Self.localDatabase ? nil : database
    }

    /// The parameters of `usrloc` that its preset sets, with their values. Empty without a preset.
    package var presetValues: [String: String] {
        let former = [
            "single-instance-no-db", "single-instance-sql-write-through", "single-instance-sql-write-back", "sql-only",
        ]
        let number = values["usrloc.db_mode"]?.last.flatMap { Int($0) }.flatMap {
            former.indices.contains($0) ? $0 : nil
        }
        guard let written = word("usrloc.working_mode_preset"), let mode = locationMode,
            let preset = written.isEmpty ? number.map({ former[$0] }) : written
        else { return [:] }
        let writing = ["write-through", "write-back"].first(where: preset.hasSuffix)
        let isSynced = mode == "full-sharing" || mode == "federation-cachedb"
        return [
            "cluster_mode": mode, "sql_write_mode": writing ?? "none",
            "restart_persistency": writing != nil ? "load-from-sql" : isSynced ? "sync-from-cluster" : "none",
        ]
    }
}
