#if SQLite
    import SQLiteFile
    import Synchronization
#endif

/// The log of an agent that heals, in an SQLite file (HE-11). Each write is complete or absent, also after a crash.
package final class LedgerFile: Sendable {
    private let path: String
    #if SQLite
        private let file: SQLiteFile
        private let lock: WriterLock?

        /// The version of the format, in `user_version`.
        private static let version = 2
        /// Whether the file still has the table of version 1. The first write moves its rows.
        private let isFormer: Atomic<Bool>

        private static let createChanges =
            "CREATE TABLE changes (number INTEGER PRIMARY KEY, forgotten BLOB NOT NULL, entries BLOB NOT NULL)"
    #endif

    /// Opens or creates the file. One that is foreign, damaged or of a later version stays as it is.
    package init(path: String) throws(StoreFailure) {
        self.path = path
        #if SQLite
            do {
                file = try SQLiteFile(path: path, .writing, patience: 1000)
                let found = try file.read(Self.version(of:))
                isFormer = Atomic(found == 1)
                // Otherwise a power cut could take the removals and the gaps of the last half minute.
                try file.use { try $0.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL") }
                lock = try WriterLock(file, against: "agent")
                // The file only grows at its end, so a cache of 256 KiB is enough.
                try file.use { try $0.execute("PRAGMA journal_size_limit = \(8 << 20); PRAGMA cache_size = -256") }
                guard found == 0 else { return }
                try file.write { database in
                    try database.execute(
                        """
                        PRAGMA user_version = \(Self.version);
                        CREATE TABLE healer (name TEXT PRIMARY KEY, value TEXT NOT NULL);
                        \(Self.createChanges);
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

    #if SQLite
        /// Returns 0 for an empty file.
        private static func version(of database: Database) throws -> Int64 {
            let found = try database.integer("user_version", of: "PRAGMA user_version") ?? 0
            guard (0...Int64(version)).contains(found) else {
                throw StoreFailure("the file", hasVersion: "\(found)", insteadOf: version)
            }
            let table = found == 1 ? "ledger" : "changes"
            guard try found == 0 ? !database.hasRow("SELECT 1 FROM sqlite_master") : database.hasTable(table) else {
                throw StoreFailure("it has other tables, so it is not the log of an agent")
            }
            return found
        }
    #endif

    /// Returns the named values, and the repairs in their order.
    package func read() throws(StoreFailure) -> (values: [String: String], repairs: [String]) {
        #if SQLite
            do {
                return try file.read { database in
                    var (values, repairs) = ([String: String](), [String]())
                    try database.forEachRow(of: "SELECT name, value FROM healer") { row in
                        values[row.text("name")] = row.text("value")
                        return true
                    }
                    try database.forEachRow(of: "SELECT repair FROM repairs ORDER BY number") { row in
                        repairs.append(row.text("repair"))
                        return true
                    }
                    return (values, repairs)
                }
            } catch {
                throw StoreFailure(error, path)
            }
        #else
            ([:], [])
        #endif
    }

    /// Returns the next batch of changes; nil after the last one.
    /// - Parameter position: 0 at first. The call advances it.
    package func batch(after position: inout Int64) throws(StoreFailure) -> (forgotten: [UInt8], entries: [UInt8])? {
        #if SQLite
            let table = isFormer.load(ordering: .relaxed) ? "ledger" : "changes"
            let sql = "SELECT rowid AS place, * FROM \(table) WHERE rowid > ? ORDER BY rowid LIMIT 1"
            var batch: (forgotten: [UInt8], entries: [UInt8])?
            do {
                try file.use { database in
                    try database.forEachRow(of: sql, position) { row in
                        (position, batch) = (
                            row.integer("place") ?? .max, (row.bytes("forgotten"), row.bytes("entries"))
                        )
                        return false
                    }
                }
            } catch {
                throw StoreFailure(error, path)
            }
            return batch
        #else
            nil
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

    /// Replaces all values, and appends a batch of changes.
    /// - Parameter keeps: the number of the latest batches that stay, including this one; nil for all.
    package func write(_ values: [String: String], batch: (forgotten: [UInt8], entries: [UInt8])?, keeps: Int?)
        throws(StoreFailure)
    {
        #if SQLite
            do {
                try file.write { database in
                    if isFormer.load(ordering: .relaxed) { try Self.migrate(database) }
                    try database.run("DELETE FROM healer")
                    for (name, value) in values { try database.run("INSERT INTO healer VALUES (?, ?)", name, value) }
                    guard let (forgotten, entries) = batch else { return }
                    // Deleting first makes room on a full disk.
                    if let keeps {
                        try database.run(
                            "DELETE FROM changes WHERE number <= (SELECT max(number) FROM changes) - ?", keeps - 1)
                    }
                    try database.run("INSERT INTO changes (forgotten, entries) VALUES (?, ?)", forgotten, entries)
                }
                isFormer.store(false, ordering: .relaxed)
            } catch {
                throw StoreFailure(error, path)
            }
        #endif
    }

    #if SQLite
        /// Version 1 has the entries of one group in each row of the table `ledger`.
        private static func migrate(_ database: Database) throws {
            try database.execute(
                """
                PRAGMA user_version = \(version);
                \(createChanges);
                INSERT INTO changes (forgotten, entries) SELECT x'', entries FROM ledger ORDER BY rowid;
                DROP TABLE ledger
                """)
        }
    #endif
}
