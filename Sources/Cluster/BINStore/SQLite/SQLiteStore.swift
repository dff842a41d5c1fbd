#if SQLite
    public import BINReplica
    public import BINMessages
    import LibC
    package import SQLiteFile
    import Synchronization

    /// Stores a replica in an SQLite file that OpenSIPS servers and their tools can read.
    ///
    /// The file has the tables `location` (OpenSIPS 2.4 and later), `dialog`, and some whose names begin with `bin_`.
    /// Only one mirror may write it. The first one locks out others when it starts.
    public final class SQLiteStore: RecordSink {
        /// How a file is opened.
        public enum Access: Sendable {
            /// Another process may write the file at the same time.
            case reading
            /// Creates the file if it is missing.
            case writing
        }

        public let path: String
        package let file: SQLiteFile
        let rows: Mutex<StoredRows>
        let writerLock = Mutex<WriterLock?>(nil)

        /// - Throws: ``StoreFailure`` if the file cannot be opened or is not an OpenSIPS database.
        public convenience init(path: String, _ access: Access) throws(StoreFailure) {
            try self.init(path: path, access, names: ScriptNames())
        }

        package init(path: String, _ access: Access, names: ScriptNames) throws(StoreFailure) {
            self.path = path
            var empty = StoredRows()
            empty.form.names = names
            rows = Mutex(empty)
            do {
                file = try SQLiteFile(path: path, access == .reading ? .reading : .writing, patience: 5000)
                try file.use { database in
                    // Prevents code in the schema of the file from running, and detects damage early.
                    try database.execute("PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON")
                    try database.execute("PRAGMA cache_size = -65536")
                    guard access == .writing else { return }
                    // Even the change of the journal mode writes to the file.
                    if try database.hasRow("SELECT 1 FROM sqlite_master") {
                        try StoredTables.check(database)
                        try StoredTables.checkOwner(database)
                    }
                    // With synchronous = FULL, each commit waits for the disk.
                    try database.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL")
                    try database.limitLog()
                }
                if access == .writing { try file.write { try StoredTables.create($0) } }
                let version = try file.read { database in
                    try StoredTables.check(database)
                    let sql = "SELECT table_version FROM version WHERE table_name = 'dialog'"
                    return try database.integer("table_version", of: sql)
                }
                if let version { rows.withLock { $0.form.dialogVersion = Int(version) } }
            } catch {
                throw StoreFailure(error, path)
            }
        }

        // The log must still exist when its lock ends.
        deinit { writerLock.withLock { $0 = nil } }

        // MARK: Writing

        /// Makes this the only mirror of the file. Two would each add a row for the same contact.
        func lockOutOthers() throws(StoreFailure) {
            try withFailure {
                try writerLock.withLock { if $0 == nil { $0 = try WriterLock(file, against: "mirror") } }
            }
        }

        /// Writes either all changes to disk or none. Failed writes can be repeated.
        public func write(_ changes: [RecordChange]) throws(StoreFailure) { try write(changes, sweeps: false) }

        func write(_ changes: [RecordChange], sweeps: Bool) throws(StoreFailure) {
            guard !changes.isEmpty else { return }
            try withRows { rows in
                do {
                    try file.write { database in
                        for index in SQLiteStore.inIndexOrder(changes) {
                            try rows.apply(changes[index], sweeps: sweeps, to: database)
                        }
                        try database.limitLog()
                    }
                    rows.commit()
                } catch {
                    rows.rollBack()
                    throw error
                }
            }
        }

        /// Returns the indexes of the changes, sorted by contact id, so that SQLite visits each page of the table's index once.
        /// - Parameter changes: at most one for each record.
        private static func inIndexOrder(_ changes: [RecordChange]) -> [Int] {
            let rows = changes.indices.map { index -> (id: UInt64, index: Int) in
                switch changes[index] {
                case .contact(_, let contact), .contactRemoved(_, let contact): (contact.id?.value ?? 0, index)
                default: (.max, index)
                }
            }
            return rows.sorted { $0 < $1 }.map(\.index)
        }

        /// Prepares the file for the first sync. Contacts and dialogs of an earlier run remain until
        /// ``endResync(of:_:)``. Profile counters and pipes are deleted, because nodes send them again within seconds.
        /// - Throws: ``StoreFailure`` if another mirror writes the file.
        public func beginResync() throws(StoreFailure) {
            try lockOutOthers()
            try withRows { rows in
                rows = try file.write { [form = rows.form] database in
                    try CounterRows.clear(database)
                    var form = form
                    if let buckets = form.names.dialogBuckets {
                        try DialogIDs.renumber(for: buckets, database)
                    } else {
                        form.storedBuckets = try DialogIDs.buckets(in: database)
                    }
                    return try StoredRows(waitingIn: database, form: form)
                }
            }
        }

        public func count(of kind: RecordKind, at time: UInt64) throws(StoreFailure) -> Int {
            try withDatabase { database in
                let (tables, end) = try StoredTables.tables(of: kind, database)
                var count = 0
                for table in tables {
                    let sql = "SELECT count(*) AS count FROM \"\(table)\" WHERE \(end) = 0 OR \(end) > ?"
                    count += Int(try database.integer("count", of: sql, Int64(clamping: time)) ?? 0)
                }
                return count
            }
        }

        public func endResync(of kind: RecordKind, _ replica: Replica) throws(StoreFailure) -> Int {
            try withRows { rows in
                let count = try file.write { try rows.removeWaiting(kind, from: $0) }
                rows.forgetWaiting(kind)
                return count
            }
        }

        /// Frees the pages that SQLite has cached. They speed up a large write, but would otherwise be a second copy of the records.
        public func maintain(_ replica: @Sendable () -> Replica) async throws(StoreFailure) -> [RecordChange] {
            try withFailure { try file.use { try $0.execute("PRAGMA shrink_memory") } }
            return []
        }

        // MARK: Reading

        public func contacts(at time: UInt64) throws(StoreFailure) -> [Contact] {
            var contacts: [Contact] = []
            try forEachContact { contact in
                if contact.isValid(at: time) { contacts.append(contact) }
                return true
            }
            return contacts
        }

        /// Calls `body` with each contact of all tables, until `body` returns false.
        public func forEachContact(_ body: (Contact) -> Bool) throws(StoreFailure) {
            try withDatabase { database in
                var isWanted = true
                for table in try StoredTables.contactTables(database) where isWanted {
                    try database.forEachRow(of: LocationRow.select(from: table)) { row in
                        isWanted = body(LocationRow.contact(row, table))
                        return isWanted
                    }
                }
            }
        }

        /// Calls `body` with each dialog, until `body` returns false.
        public func forEachDialog(_ body: (StoredDialog) -> Bool) throws(StoreFailure) {
            try forEach("dialog", "SELECT * FROM dialog") { body(DialogRow.dialog($0)) }
        }

        /// Calls `body` in a transaction that only reads.
        func withDatabase<Result: Sendable>(_ body: (Database) throws -> Result) throws(StoreFailure) -> Result {
            try withFailure { try file.read(body) }
        }

        func withRows<Result: Sendable>(_ body: (inout StoredRows) throws -> Result) throws(StoreFailure) -> Result {
            try withFailure { try rows.withLock { try body(&$0) } }
        }

        func withFailure<Result>(_ body: () throws -> Result) throws(StoreFailure) -> Result {
            do { return try body() } catch { throw StoreFailure(error, path) }
        }
    }

    extension StoreFailure {
        /// Describes an SQLite error in one line that includes the path of the file.
        init(_ error: any Error, _ path: String) {
            guard let error = error as? SQLiteError else {
                let failure = error as? StoreFailure
                self.init(
                    "\(path): \(StoreFailure.line("\(error)"))", concernsRecord: failure?.concernsRecord ?? false)
                return
            }
            let message = StoreFailure.line(error.message)
            switch error.reason {
            case .notADatabase: self.init("\(path) is not an SQLite file")
            case .corrupt: self.init("\(path) is damaged: \(message)")
            case .cannotOpen: self.init("cannot open \(path): it does not exist or is not readable")
            case .busy, .locked: self.init("\(path) is locked by another process")
            case .full: self.init("\(path): the disk is full")
            case .readOnly: self.init("cannot write \(path)")
            // SQLite reports SQLITE_IOERR (10) if it has no room for the index of its write-ahead log.
            case nil where error.code == 10 && StoreFailure.isDiskFull(at: path): self.init("\(path): the disk is full")
            case nil: self.init("\(path): \(message)")
            }
        }

        private static func isDiskFull(at path: String) -> Bool {
            var disk = statvfs()
            return statvfs(path, &disk) == 0 && disk.f_blocks > 0 && disk.f_bavail == 0
        }

        /// Shortens an error message to one line of at most 160 characters, because it may quote data from the file.
        private static func line(_ message: String) -> String {
            String(message.prefix { !$0.isNewline }.prefix(160))
        }
    }
#endif
