#if SQLite
    import SQLiteFile
#endif

/// The log of an agent that heals, in an SQLite file (HE-11). Each write is complete or absent, also after a crash.
package final class LedgerFile: Sendable {
    private let path: String
    #if SQLite
        private let file: SQLiteFile
        private let lock: WriterLock?

        /// The version of the format, in `user_version`.
        private static let version = 1
    #endif

    /// Opens or creates the file. One that is foreign, damaged or of a later version stays as it is.
    package init(path: String) throws(StoreFailure) {
        self.path = path
        #if SQLite
            do {
                file = try SQLiteFile(path: path, .writing, patience: 1000)
                let isNew = try file.read { database in
                    let found = try database.integer("user_version", of: "PRAGMA user_version") ?? 0
                    guard found == 0 || found == Self.version else {
                        throw StoreFailure("the file", hasVersion: "\(found)", insteadOf: Self.version)
                    }
                    guard try found == 0 ? !database.hasRow("SELECT 1 FROM sqlite_master") : database.hasTable("ledger")
                    else { throw StoreFailure("it has other tables, so it is not the log of an agent") }
                    return found == 0
                }
                try file.use { try $0.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL") }
                lock = try WriterLock(file, against: "agent")
                try file.use { try $0.execute("PRAGMA journal_size_limit = \(8 << 20)") }
                guard isNew else { return }
                try file.write { database in
                    try database.execute(
                        """
                        PRAGMA user_version = \(Self.version);
                        CREATE TABLE healer (name TEXT PRIMARY KEY, value TEXT NOT NULL);
                        CREATE TABLE ledger (name BLOB PRIMARY KEY, entries BLOB NOT NULL);
                        CREATE TABLE repairs (number INTEGER PRIMARY KEY, repair TEXT NOT NULL)
                        """)
                }
            } catch {
                throw StoreFailure(error, path)
            }
        #else
            throw StoreFailure("\(path): this build does not support SQLite: build it with --traits SQLite")
        #endif
    }

    /// Returns the named values, the entries of each row, and the repairs in their order.
    package func read() throws(StoreFailure) -> (values: [String: String], rows: [[UInt8]], repairs: [String]) {
        #if SQLite
            do {
                return try file.read { database in
                    var (values, rows, repairs) = ([String: String](), [[UInt8]](), [String]())
                    try database.forEachRow(of: "SELECT name, value FROM healer") { row in
                        values[row.text("name")] = row.text("value")
                        return true
                    }
                    try database.forEachRow(of: "SELECT entries FROM ledger") { row in
                        rows.append(row.bytes("entries"))
                        return true
                    }
                    try database.forEachRow(of: "SELECT repair FROM repairs ORDER BY number") { row in
                        repairs.append(row.text("repair"))
                        return true
                    }
                    return (values, rows, repairs)
                }
            } catch {
                throw StoreFailure(error, path)
            }
        #else
            ([:], [], [])
        #endif
    }

    /// Appends repairs, and removes all but the latest `limit`.
    package func append(repairs: [String], keeping limit: Int) throws(StoreFailure) {
        #if SQLite
            do {
                try file.write { database in
                    for repair in repairs { try database.run("INSERT INTO repairs (repair) VALUES (?)", repair) }
                    try database.run(
                        "DELETE FROM repairs WHERE number <= (SELECT max(number) FROM repairs) - ?", Int64(limit))
                }
            } catch {
                throw StoreFailure(error, path)
            }
        #endif
    }

    /// Replaces all values, and some rows. A row without entries is removed.
    /// - Parameter clears: whether all other rows are removed.
    package func write(_ values: [String: String], rows: [(name: [UInt8], entries: [UInt8])], clears: Bool = false)
        throws(StoreFailure)
    {
        #if SQLite
            do {
                try file.write { database in
                    try database.run("DELETE FROM healer")
                    if clears { try database.run("DELETE FROM ledger") }
                    for (name, value) in values { try database.run("INSERT INTO healer VALUES (?, ?)", name, value) }
                    for (name, entries) in rows {
                        if entries.isEmpty {
                            try database.run("DELETE FROM ledger WHERE name = ?", name)
                        } else {
                            try database.run("INSERT OR REPLACE INTO ledger VALUES (?, ?)", name, entries)
                        }
                    }
                }
            } catch {
                throw StoreFailure(error, path)
            }
        #endif
    }
}
