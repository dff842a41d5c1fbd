#if SQLite
    import CSQLite
    import LibC
    import Synchronization

    // The unsafe pointers of SQLite stay in this file. Three rules make them safe:
    // * `Database` and `Statement` own their handles. SQLite keeps a closed database until its last statement is gone.
    // * SQLite reads the texts of a statement only inside `Parameters.withBoundTexts(_:)`, during which they do not move.
    // * `SQLiteFile` lets one thread at a time use the database.

    /// An SQLite database file. Threads take turns, and a call inside another call on the same file never returns.
    package final class SQLiteFile: Sendable {
        package enum Access: Sendable {
            case reading
            /// Creates the file if it is missing, for this user alone.
            case writing
        }

        private let turn = Mutex(())
        /// Safe, because only ``use(_:)`` reads it, during its turn.
        nonisolated(unsafe) private let database: Database

        /// - Parameter patience: how long a call waits, in milliseconds, while another process locks the file.
        package init(path: String, _ access: Access, patience: Int32) throws(SQLiteError) {
            // SQLite would let all users read it. Its further files get the same permissions.
            if access == .writing, path != ":memory:" { WholeFile(path).createPrivately() }
            database = try Database(path, access, patience)
        }

        /// Runs `body` without a transaction, which some pragmas need.
        package func use<Result: Sendable>(_ body: (Database) throws -> Result) throws -> Result {
            try turn.withLock { _ in try body(database) }
        }

        /// Runs `body`, which sees one state of the file even if another process writes.
        package func read<Result: Sendable>(_ body: (Database) throws -> Result) throws -> Result {
            try use { try $0.transaction("BEGIN", body) }
        }

        /// Runs `body`, and writes either all of its changes or none.
        package func write<Result: Sendable>(_ body: (Database) throws -> Result) throws -> Result {
            try use { try $0.transaction("BEGIN IMMEDIATE", body) }
        }
    }

    package struct SQLiteError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The result codes for which callers have their own messages.
        package enum Reason: Int32, Sendable {
            case busy = 5
            case locked = 6
            case readOnly = 8
            case corrupt = 11
            case full = 13
            case cannotOpen = 14
            case notADatabase = 26
        }

        /// The primary result code.
        package let code: Int32
        /// The explanation by SQLite. It may quote the schema of the file.
        package let message: String

        package var reason: Reason? { Reason(rawValue: code) }
        package var description: String { message }

        fileprivate init(_ code: Int32, _ database: OpaquePointer?) {
            self.code = code & 0xFF
            // Without a database, SQLite reports that the memory is exhausted.
            message = String(cString: sqlite3_errmsg(database))
        }
    }

    // MARK: Statements

    /// An open database. Each different SQL text is compiled once.
    package final class Database {
        private let handle: OpaquePointer
        private var statements: [String: Statement] = [:]
        /// The last statement, which is often the next one, too. Comparing a string with itself is much faster than hashing it.
        private var latest: (sql: String, statement: Statement)?
        /// Reused, so that a statement needs no new memory for its parameters.
        private var spare = Parameters()

        fileprivate init(_ path: String, _ access: SQLiteFile.Access, _ patience: Int32) throws(SQLiteError) {
            var handle: OpaquePointer?
            let mode = access == .reading ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
            let code = sqlite3_open_v2(path, &handle, mode | SQLITE_OPEN_NOMUTEX, nil)
            guard code == SQLITE_OK, let handle else {
                defer { sqlite3_close_v2(handle) }
                throw SQLiteError(code, handle)
            }
            self.handle = handle
            sqlite3_busy_timeout(handle, patience)
        }

        deinit { sqlite3_close_v2(handle) }

        /// The path of the write-ahead log, with links resolved; nil for a database in memory.
        package var logPath: String? {
            guard let path = sqlite3_db_filename(handle, "main"), path.pointee != 0 else { return nil }
            return String(cString: path) + "-wal"
        }

        /// Runs statements that have no parameters and return no rows.
        package func execute(_ script: String) throws(SQLiteError) {
            let code = sqlite3_exec(handle, script, nil, nil, nil)
            guard code == SQLITE_OK else { throw SQLiteError(code, handle) }
        }

        /// Runs a statement. After an `INSERT`, `UPDATE` or `DELETE`, returns the number of changed rows.
        @discardableResult
        package func run<each Value: SQLiteValue>(_ sql: String, _ values: repeat each Value) throws -> Int {
            try forEachRow(of: sql, repeat each values) { _ in true }
            return Int(sqlite3_changes(handle))
        }

        /// Calls `body` with each row of a query, until `body` returns false.
        package func forEachRow<each Value: SQLiteValue>(
            of sql: String, _ values: repeat each Value, body: (Row) throws -> Bool
        ) throws {
            let statement = try statement(sql)
            var parameters = Parameters()
            swap(&parameters, &spare)
            defer { swap(&parameters, &spare) }
            parameters.begin(statement.handle)
            for value in repeat each values { value.append(to: &parameters) }
            try parameters.withBoundTexts { failure in
                guard failure == SQLITE_OK else { throw SQLiteError(failure, handle) }
                defer { statement.reset() }
                while true {
                    let code = sqlite3_step(statement.handle)
                    switch code {
                    case SQLITE_ROW: guard try body(Row(statement: statement)) else { return }
                    case SQLITE_DONE: return
                    default: throw SQLiteError(code, handle)
                    }
                }
            }
        }

        /// Returns whether a query has a result.
        package func hasRow<each Value: SQLiteValue>(_ sql: String, _ values: repeat each Value) throws -> Bool {
            var isFound = false
            try forEachRow(of: sql, repeat each values) { _ in
                isFound = true
                return false
            }
            return isFound
        }

        package func hasTable(_ name: String) throws -> Bool {
            try hasRow("SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ? COLLATE NOCASE", name)
        }

        /// Returns the names of the columns of a table; none if there is no such table.
        package func columns(of table: String) throws -> Set<String> {
            var names: Set<String> = []
            try forEachRow(of: "SELECT name FROM pragma_table_info(?)", table) { row in
                names.insert(row.text("name"))
                return true
            }
            return names
        }

        fileprivate func transaction<Result>(_ begin: String, _ body: (Database) throws -> Result) throws -> Result {
            try run(begin)
            do {
                let result = try body(self)
                try run("COMMIT")
                return result
            } catch {
                // Some errors, such as a full disk, have already ended the transaction.
                if sqlite3_get_autocommit(handle) == 0 { try? execute("ROLLBACK") }
                throw error
            }
        }

        private func statement(_ sql: String) throws(SQLiteError) -> Statement {
            if let latest, latest.sql == sql { return latest.statement }
            if let known = statements[sql] {
                latest = (sql, known)
                return known
            }
            var handle: OpaquePointer?
            let code = sqlite3_prepare_v3(self.handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &handle, nil)
            guard code == SQLITE_OK, let handle else { throw SQLiteError(code, self.handle) }
            let statement = Statement(handle)
            statements[sql] = statement
            return statement
        }
    }

    private final class Statement {
        let handle: OpaquePointer
        /// The column of each name, in lower case. Another process can change them between two runs of the statement.
        private var columns: [String: Int32] = [:]

        init(_ handle: OpaquePointer) { self.handle = handle }

        deinit { sqlite3_finalize(handle) }

        /// Ends the run, and forgets the parameters.
        func reset() {
            sqlite3_reset(handle)
            sqlite3_clear_bindings(handle)
            columns.removeAll(keepingCapacity: true)
        }

        func column(_ name: String) -> Int32? {
            if columns.isEmpty {
                // There are no columns if the run has ended.
                for column in 0..<sqlite3_data_count(handle) {
                    guard let name = sqlite3_column_name(handle, column) else { continue }
                    columns[String(cString: name).lowercased()] = column
                }
            }
            return columns[name]
        }
    }

    /// The current row of a query. It has no values after `body` has returned.
    ///
    /// SQLite does not enforce the types of columns. A value of another type therefore counts as missing.
    package struct Row {
        fileprivate let statement: Statement

        /// Returns the text in a column, or an empty one if it is missing. Invalid UTF-8 is replaced.
        /// - Parameter name: the name in lower case.
        package func text(_ name: String) -> String {
            guard let column = position(of: name, where: { $0 == SQLITE_TEXT || $0 == SQLITE_BLOB }),
                let text = sqlite3_column_text(statement.handle, column)
            else { return "" }
            let count = Int(sqlite3_column_bytes(statement.handle, column))
            return String(decoding: UnsafeBufferPointer(start: text, count: count), as: UTF8.self)
        }

        /// Returns the bytes of a text or blob; none if it is missing.
        package func bytes(_ name: String) -> [UInt8] {
            guard let column = position(of: name, where: { $0 == SQLITE_TEXT || $0 == SQLITE_BLOB }),
                let start = sqlite3_column_blob(statement.handle, column)
            else { return [] }
            return Array(
                UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(statement.handle, column))))
        }

        package func isText(_ name: String) -> Bool { position(of: name, where: { $0 == SQLITE_TEXT }) != nil }

        package func integer(_ name: String) -> Int64? {
            if let column = position(of: name, where: { $0 == SQLITE_INTEGER }) {
                return sqlite3_column_int64(statement.handle, column)
            }
            return real(name).flatMap { Int64(exactly: $0.rounded(.towardZero)) }
        }

        package func real(_ name: String) -> Double? {
            position(of: name, where: { $0 == SQLITE_INTEGER || $0 == SQLITE_FLOAT }).map {
                sqlite3_column_double(statement.handle, $0)
            }
        }

        /// Returns the position of a column if the type of its value fits.
        private func position(of name: String, where fits: (Int32) -> Bool) -> Int32? {
            guard let column = statement.column(name), fits(sqlite3_column_type(statement.handle, column)) else {
                return nil
            }
            return column
        }
    }

    // MARK: Parameters

    /// A value for one or more parameters of a statement.
    package protocol SQLiteValue {
        func append(to parameters: inout Parameters)
    }

    /// Passes values to the parameters of a statement, from left to right.
    package struct Parameters {
        private var statement: OpaquePointer?
        private var count: Int32 = 0
        /// All texts one after the other. SQLite reads them here, so that it needs no copies.
        private var texts: [UInt8] = []
        private var places: [(parameter: Int32, bytes: Range<Int>, isText: Bool)] = []
        /// The first error, or `SQLITE_OK`.
        private var failure = SQLITE_OK

        fileprivate mutating func begin(_ statement: OpaquePointer) {
            self.statement = statement
            count = 0
            // One large blob must not hold its memory for good.
            texts.removeAll(keepingCapacity: texts.capacity <= 1 << 20)
            places.removeAll(keepingCapacity: true)
            failure = SQLITE_OK
        }

        package mutating func append(_ value: Int64) {
            count += 1
            note(sqlite3_bind_int64(statement, count, value))
        }

        package mutating func append(_ value: Double) {
            count += 1
            note(sqlite3_bind_double(statement, count, value))
        }

        package mutating func appendNull() {
            count += 1
            note(sqlite3_bind_null(statement, count))
        }

        /// Appends UTF-8 text, or other bytes.
        package mutating func append(_ text: RawSpan, isText: Bool = true) {
            count += 1
            let start = texts.count
            text.withUnsafeBytes { texts.append(contentsOf: $0) }
            places.append((count, start..<texts.count, isText))
        }

        private mutating func note(_ code: Int32) {
            if failure == SQLITE_OK { failure = code }
        }

        /// Calls `body` while the statement can read its texts.
        /// - Parameter body: receives the first error that occurred with a parameter, or `SQLITE_OK`.
        fileprivate mutating func withBoundTexts(_ body: (Int32) throws -> Void) throws {
            // An empty array may have no address, and SQLite would store NULL.
            texts.append(0)
            var failure = failure
            try texts.withUnsafeBytes { bytes in
                let start = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
                for (parameter, place, isText) in places {
                    let (value, count) = (start.map { $0 + place.lowerBound }, UInt64(place.count))
                    // Without a destructor, SQLite neither copies nor frees the text.
                    let code =
                        isText
                        ? sqlite3_bind_text64(statement, parameter, value, count, nil, UInt8(SQLITE_UTF8))
                        : sqlite3_bind_blob64(statement, parameter, value, count, nil)
                    if failure == SQLITE_OK { failure = code }
                }
                try body(failure)
            }
        }
    }

    extension Int64: SQLiteValue {
        package func append(to parameters: inout Parameters) { parameters.append(self) }
    }

    extension Int: SQLiteValue {
        package func append(to parameters: inout Parameters) { parameters.append(Int64(self)) }
    }

    extension Int32: SQLiteValue {
        package func append(to parameters: inout Parameters) { parameters.append(Int64(self)) }
    }

    extension Double: SQLiteValue {
        package func append(to parameters: inout Parameters) { parameters.append(self) }
    }

    extension String: SQLiteValue {
        package func append(to parameters: inout Parameters) { parameters.append(utf8.span.bytes) }
    }

    extension [UInt8]: SQLiteValue {
        package func append(to parameters: inout Parameters) { parameters.append(span.bytes, isText: false) }
    }

    extension Substring: SQLiteValue {
        package func append(to parameters: inout Parameters) { parameters.append(utf8.span.bytes) }
    }

    extension Optional: SQLiteValue where Wrapped: SQLiteValue {
        package func append(to parameters: inout Parameters) {
            if let self { self.append(to: &parameters) } else { parameters.appendNull() }
        }
    }
#endif
