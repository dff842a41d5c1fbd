import Synchronization

#if SQLite
    import SQLiteFile
#endif

/// Parts of a long recording in an SQLite file. If there are too many, the oldest ones are removed.
package final class HistoryFile: Sendable {
    private let path: String
    private let limit: Int
    /// The beginning of the oldest part.
    private let first = Mutex<Int64?>(nil)
    #if SQLite
        private let file: SQLiteFile
        private let lock: WriterLock?
    #endif

    /// Creates the file, or empties that of an earlier run.
    /// - Parameter limit: the maximum number of parts.
    package init(path: String, limit: Int) throws(StoreFailure) {
        self.path = path
        self.limit = limit
        #if SQLite
            do {
                file = try SQLiteFile(path: path, .writing, patience: 5000)
                try file.read(HistoryFile.check)
                try file.use { try $0.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF") }
                lock = try WriterLock(file, against: "console")
                // One part is small, but a long reader lets the log grow.
                try file.use { try $0.execute("PRAGMA journal_size_limit = \(8 << 20)") }
                try file.write { database in
                    try database.execute(
                        """
                        PRAGMA user_version = \(HistoryFile.version);
                        DROP TABLE IF EXISTS history;
                        CREATE TABLE history (
                            id INTEGER PRIMARY KEY AUTOINCREMENT, start INTEGER NOT NULL, bytes BLOB NOT NULL)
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
        /// The version of the format, in `user_version`. Files without one have version 1.
        private static let version = 1

        /// Throws unless the file is empty or a history of a known version.
        private static func check(_ database: Database) throws {
            let others = "SELECT 1 FROM sqlite_master WHERE name NOT IN ('history', 'sqlite_sequence')"
            let found = try database.integer("user_version", of: "PRAGMA user_version") ?? 0
            guard found == 0 || found == version else {
                throw StoreFailure("the file", hasVersion: "\(found)", insteadOf: version)
            }
            guard try !database.hasRow(others),
                try [[], ["id", "start", "bytes"]].contains(database.columns(of: "history"))
            else {
                throw StoreFailure("it has other tables, so it is not the history of a console")
            }
        }
    #endif

    /// The beginning of the oldest part, in nanoseconds since 1970; nil without parts.
    package var start: Int64? { first.withLock { $0 } }

    /// Appends the next part.
    /// - Parameter start: its beginning, in nanoseconds since 1970.
    package func append(_ bytes: [UInt8], from start: Int64) throws(StoreFailure) {
        #if SQLite
            do {
                let oldest = try file.write { database in
                    try database.run("INSERT INTO history (start, bytes) VALUES (?, ?)", start, bytes)
                    try database.run("DELETE FROM history WHERE id <= (SELECT max(id) FROM history) - ?", limit)
                    return try database.integer("start", of: "SELECT start FROM history ORDER BY id LIMIT 1")
                }
                first.withLock { $0 = oldest }
            } catch {
                throw StoreFailure(error, path)
            }
        #endif
    }

    /// Calls `body` with each part of a period, oldest first.
    package func forEachPart(in period: ClosedRange<Int64>, _ body: ([UInt8]) -> Void) throws(StoreFailure) {
        #if SQLite
            let sql = """
                SELECT bytes FROM history
                WHERE id >= ifnull((SELECT max(id) FROM history WHERE start <= ?), 0) AND start <= ? ORDER BY id
                """
            do {
                // A connection of its own does not delay the next part.
                try SQLiteFile(path: path, .reading, patience: 5000).read { database in
                    try database.forEachRow(of: sql, period.lowerBound, period.upperBound) { row in
                        body(row.bytes("bytes"))
                        return true
                    }
                }
            } catch {
                throw StoreFailure(error, path)
            }
        #endif
    }
}
