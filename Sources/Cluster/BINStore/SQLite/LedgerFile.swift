#if SQLite
    import SQLiteFile
    import Synchronization
#endif

/// The log of an agent that heals, in an SQLite file (HE-11). Each write is complete or absent, also after a crash.
package final class LedgerFile: Sendable {
    package typealias Batch = (forgotten: [UInt8], entries: [UInt8])

    package struct Failure: Error, CustomStringConvertible {
        /// One sentence that names the file.
        package let description: String
        /// Whether the content of the file is the cause, so that no further attempt can succeed.
        package let isDamage: Bool

        package init(_ description: String, isDamage: Bool = false) {
            self.description = description
            self.isDamage = isDamage
        }
    }

    private let path: String
    #if SQLite
        private struct Form {
            /// Whether the file still has the table of version 1. The first write moves its rows.
            var isFormer: Bool
            /// The numbers of the rows, if the latest writer has given each a checksum. Earlier builds write none.
            var rows: (first: Int64, last: Int64)?
        }

        private struct Damage: Error {
            let reason: String
        }

        private let file: SQLiteFile
        private let lock: WriterLock?
        private let form: Mutex<Form>

        /// The version of the format, in `user_version`.
        private static let version = 2

        private static let createChanges = """
            CREATE TABLE changes (
                number INTEGER PRIMARY KEY, forgotten BLOB NOT NULL, entries BLOB NOT NULL, checksum INTEGER)
            """
    #endif

    /// Opens or creates the file. One that is foreign, damaged or of a later version stays as it is.
    package init(path: String) throws(Failure) {
        self.path = path
        #if SQLite
            do {
                let file = try SQLiteFile(path: path, .writing, patience: 1000)
                self.file = file
                try file.use { try $0.execute("PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON") }
                let found = try file.read(Self.version(of:))
                form = Mutex(Form(isFormer: found == 1))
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
                throw Self.failure(error, path)
            }
        #else
            throw Failure("\(path): this build does not support SQLite: build it with --traits SQLite")
        #endif
    }

    /// Returns the named values, and the repairs in their order. Call this before ``batch(after:)``.
    package func read() throws(Failure) -> (values: [String: String], repairs: [String]) {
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
                    let rows = try Self.checkedRows(in: values)
                    let table = form.withLock { $0.isFormer } ? "ledger" : "changes"
                    guard try !values.isEmpty || !database.hasRow("SELECT 1 FROM \(table)") else {
                        throw Damage(reason: "its values are missing")
                    }
                    form.withLock { $0.rows = rows }
                    return (values, repairs)
                }
            } catch {
                throw Self.failure(error, path)
            }
        #else
            ([:], [])
        #endif
    }

    /// Returns the next batch of changes; nil after the last one.
    /// - Parameter position: 0 at first. The call advances it.
    package func batch(after position: inout Int64) throws(Failure) -> Batch? {
        #if SQLite
            do {
                let form = form.withLock { $0 }
                let row = try file.use { [position] in
                    try Self.row(after: position, of: form.isFormer ? "ledger" : "changes", $0)
                }
                if let (first, last) = form.rows {
                    let expected = position >= last ? nil : max(position + 1, first)
                    guard row?.number == expected else { throw Damage(reason: "a row is missing") }
                }
                guard let row else { return nil }
                if row.checksum != nil || form.rows != nil, row.checksum != Self.checksum(row.number, row.batch) {
                    throw Damage(reason: "row \(row.number) has a wrong checksum")
                }
                position = row.number
                return row.batch
            } catch {
                throw Self.failure(error, path)
            }
        #else
            nil
        #endif
    }

    /// Appends repairs, and removes all but the latest `limit`.
    package func append(repairs: [String], keeping limit: Int) throws(Failure) {
        #if SQLite
            do {
                try file.write { database in
                    for repair in repairs { try database.run("INSERT INTO repairs (repair) VALUES (?)", repair) }
                    try database.run(
                        "DELETE FROM repairs WHERE number <= (SELECT max(number) FROM repairs) - ?", Int64(limit))
                }
            } catch {
                throw Self.failure(error, path)
            }
        #endif
    }

    /// Replaces all values, and appends a batch of changes.
    /// - Parameter keeps: the number of the latest batches that stay, including this one; nil for all.
    package func write(_ values: [String: String], batch: Batch?, keeps: Int?) throws(Failure) {
        #if SQLite
            do {
                let former = form.withLock { $0 }
                let rows = try file.write { database in
                    if former.isFormer { try Self.migrate(database) }
                    // Deleting first makes room on a full disk.
                    if batch != nil, let keeps {
                        try database.run(
                            "DELETE FROM changes WHERE number <= (SELECT max(number) FROM changes) - ?", keeps - 1)
                    }
                    if former.rows == nil { try Self.addChecksums(database) }
                    if let batch {
                        let number = try Self.rows(in: database).last &+ 1
                        try database.run(
                            "INSERT INTO changes (number, forgotten, entries, checksum) VALUES (?, ?, ?, ?)", number,
                            batch.forgotten, batch.entries, Self.checksum(number, batch))
                    }
                    let rows = try Self.rows(in: database)
                    var values = values
                    values[LedgerChecksums.rowsName] = "\(rows.first) \(rows.last)"
                    values[LedgerChecksums.ofValuesName] = LedgerChecksums.ofValues(values)
                    try database.run("DELETE FROM healer")
                    for (name, value) in values { try database.run("INSERT INTO healer VALUES (?, ?)", name, value) }
                    return rows
                }
                form.withLock { $0 = Form(isFormer: false, rows: rows) }
            } catch {
                throw Self.failure(error, path)
            }
        #endif
    }
}

#if SQLite
    extension LedgerFile {
        private static func failure(_ error: any Error, _ path: String) -> Failure {
            if let damage = error as? Damage { return Failure("\(path) is damaged: \(damage.reason)", isDamage: true) }
            let sentence = StoreFailure(error, path).description
            guard let error = error as? SQLiteError else { return Failure(sentence) }
            // The statements fit each sound file, so SQLITE_ERROR (1) and SQLITE_CONSTRAINT (19) show a changed schema.
            let isDamage = error.reason == .corrupt || error.reason == .notADatabase || [1, 19].contains(error.code)
            return Failure(sentence, isDamage: isDamage)
        }

        /// Checks the structure of the file, so that each later query ends. Returns 0 for an empty file.
        private static func version(of database: Database) throws -> Int64 {
            let found = try database.integer("user_version", of: "PRAGMA user_version") ?? 0
            guard (0...Int64(version)).contains(found) else {
                throw StoreFailure("the file", hasVersion: "\(found)", insteadOf: version)
            }
            let table = found == 1 ? "ledger" : "changes"
            guard try found == 0 ? !database.hasRow("SELECT 1 FROM sqlite_master") : database.hasTable(table) else {
                throw Damage(reason: "it has other tables than the log of an agent")
            }
            try database.forEachRow(of: "PRAGMA quick_check(1)") { row in
                guard row.text("quick_check") == "ok" else { throw Damage(reason: "its pages do not fit together") }
                return false
            }
            return found
        }

        /// Returns the numbers of the rows that some values name; nil if the values have no checksum.
        private static func checkedRows(in values: [String: String]) throws -> (first: Int64, last: Int64)? {
            let checksum = values[LedgerChecksums.ofValuesName]
            guard checksum != nil || values[LedgerChecksums.rowsName] != nil else { return nil }
            let numbers = values[LedgerChecksums.rowsName, default: ""].split(separator: " ").compactMap { Int64($0) }
            guard checksum == LedgerChecksums.ofValues(values), numbers.count == 2 else {
                throw Damage(reason: "its values have a wrong checksum")
            }
            return (numbers[0], numbers[1])
        }

        private static func checksum(_ number: Int64, _ batch: Batch) -> Int64 {
            LedgerChecksums.ofRow(number, forgotten: batch.forgotten, entries: batch.entries)
        }

        private static func row(after position: Int64, of table: String, _ database: Database) throws -> (
            number: Int64, batch: Batch, checksum: Int64?
        )? {
            var found: (number: Int64, batch: Batch, checksum: Int64?)?
            let sql = "SELECT rowid AS place, * FROM \(table) WHERE rowid > ? ORDER BY rowid LIMIT 1"
            try database.forEachRow(of: sql, position) { row in
                // A damaged page can have any number, and a reader would then return to the same rows without end.
                guard let number = row.integer("place"), number > position else {
                    throw Damage(reason: "its rows are out of order")
                }
                found = (number, (row.bytes("forgotten"), row.bytes("entries")), row.integer("checksum"))
                return false
            }
            return found
        }

        /// Returns zeros for an empty table.
        private static func rows(in database: Database) throws -> (first: Int64, last: Int64) {
            (
                try database.integer("number", of: "SELECT min(number) AS number FROM changes") ?? 0,
                try database.integer("number", of: "SELECT max(number) AS number FROM changes") ?? 0
            )
        }

        /// Gives the rows of earlier builds their checksums.
        private static func addChecksums(_ database: Database) throws {
            if try !database.columns(of: "changes").contains("checksum") {
                try database.execute("ALTER TABLE changes ADD COLUMN checksum INTEGER")
            }
            var position = Int64(0)
            while let row = try row(after: position, of: "changes", database) {
                position = row.number
                guard row.checksum == nil else { continue }
                try database.run(
                    "UPDATE changes SET checksum = ? WHERE number = ?", checksum(row.number, row.batch), row.number)
            }
        }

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
    }
#endif
