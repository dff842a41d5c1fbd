#if SQLite
    import SQLiteFile

    /// The OpenSIPS tables in an SQLite file, including `version`, which OpenSIPS modules check.
    enum StoredTables {
        /// The table version of `location` in OpenSIPS 2.4 to 4.0.
        static let locationVersion = 1013
        /// The table version of `dialog` since OpenSIPS 3.4.
        static let dialogVersion = 12
        /// The version of ``ownTables``.
        static let ownVersion = 1
        /// The tables that OpenSIPS does not know.
        static let ownTables = CounterRows.tables.union([SweptRows.contacts, SweptRows.dialogs, "bin_mirror", status])
        static let status = "bin_status"
        static let tableLimit = 16

        static func create(_ database: Database) throws {
            try database.execute(
                """
                CREATE TABLE IF NOT EXISTS version (
                    table_name CHAR(32) NOT NULL,
                    table_version INTEGER DEFAULT 0 NOT NULL,
                    CONSTRAINT version_t_name_idx UNIQUE (table_name))
                """)
            try createContacts("location", database)
            try CounterRows.create(database)
            try SweptRows.create(database)
            try database.execute("CREATE TABLE IF NOT EXISTS bin_mirror (cluster INTEGER NOT NULL)")
            try database.execute("CREATE TABLE IF NOT EXISTS \(status) (time INTEGER NOT NULL, problem TEXT)")
            for name in ownTables.sorted() { try note(name, ownVersion, database) }
            if try !database.hasTable("dialog") { try createDialogs(version: dialogVersion, database) }
        }

        static func createDialogs(version: Int, _ database: Database) throws {
            // Servers read a column by its declared type, and ignore the columns of later versions.
            let flags = version < 12 ? "script_flags INTEGER DEFAULT 0 NOT NULL" : "script_flags CHAR(255) DEFAULT NULL"
            let columns = dialogColumns.replacing("script_flags CHAR(255) DEFAULT NULL", with: flags)
            try database.execute("CREATE TABLE dialog (\(columns))")
            try note("dialog", version, database)
        }

        static func createContacts(_ name: String, _ database: Database) throws {
            let isThere = try database.hasTable(name)
            // An existing table of this name may have another purpose, for example if a server uses the same file.
            let isPossible =
                try isName(name)
                && (isThere
                    ? missingColumn(of: name, contactColumns, database) == nil
                    : contactTables(database).count < tableLimit)
            guard isPossible else {
                throw StoreFailure("cannot create a table of contacts named '\(name)'", concernsRecord: true)
            }
            guard !isThere else { return }
            try database.execute("CREATE TABLE \"\(name)\" (\(contactColumns))")
            try note(name, locationVersion, database)
        }

        private static func note(_ name: String, _ version: Int, _ database: Database) throws {
            try database.run("INSERT OR REPLACE INTO version (table_name, table_version) VALUES (?, ?)", name, version)
        }

        /// Returns whether a contact table may be named `name`. Peers can send any name. Valid names need no escapes in SQL.
        private static func isName(_ name: String) -> Bool {
            // SQLite ignores the case of table names.
            let lower = name.lowercased()
            guard (1...32).contains(name.utf8.count), lower != "version", lower != "dialog",
                !lower.hasPrefix("sqlite_"), !ownTables.contains(lower)
            else {
                return false
            }
            return name.utf8.allSatisfy {
                switch $0 {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
                    true
                default: false
                }
            }
        }

        static func contactTables(_ database: Database) throws -> [String] {
            var names: [String] = []
            let sql = "SELECT table_name FROM version WHERE table_version = ? ORDER BY rowid LIMIT 64"
            try database.forEachRow(of: sql, locationVersion) { row in
                names.append(row.text("table_name"))
                return true
            }
            // ``check(_:)`` has refused a `location` of another version, so this one has none.
            if !names.contains("location") { names.insert("location", at: 0) }
            return try names.filter { try isName($0) && database.hasTable($0) }
        }

        /// Returns the tables with the records of a kind, and the column in which they have the time of expiry.
        static func tables(of kind: RecordKind, _ database: Database) throws -> (names: [String], end: String) {
            switch kind {
            case .contacts: (try contactTables(database), "expires")
            case .dialogs: (try database.hasTable("dialog") ? ["dialog"] : [], "timeout")
            }
        }

        /// Throws if the table `version` or a required column is missing, or if a table has an unknown version.
        static func check(_ database: Database) throws {
            guard try database.hasTable("version") else {
                throw StoreFailure("there is no table 'version', so it is not an OpenSIPS database")
            }
            guard try database.columns(of: "version").isSuperset(of: ["table_name", "table_version"]) else {
                throw StoreFailure("the table 'version' has other columns, so it is not an OpenSIPS database")
            }
            try checkVersions(database)
            let counters = CounterRows.tables.sorted().map { ($0, "count,\nnodes,\ntime") }
            for (name, columns) in [("location", contactColumns), ("dialog", dialogColumns)] + counters
            where try database.hasTable(name) {
                if let missing = try missingColumn(of: name, columns, database) {
                    throw StoreFailure("the table '\(name)' has no column '\(missing)'")
                }
            }
        }

        /// Throws if the file has rows, but no mirror has written it. A mirror removes each record that its cluster lacks.
        static func checkOwner(_ database: Database) throws {
            guard try !database.hasTable("bin_profiles") else { return }
            var names: [String] = []
            let sql = "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT GLOB 'sqlite_*' LIMIT 1024"
            try database.forEachRow(of: sql) { row in
                names.append(row.text("name"))
                return true
            }
            for name in names where name != "version" {
                guard try database.hasRow("SELECT 1 FROM \"\(name.replacing("\"", with: "\"\""))\"") else { continue }
                throw StoreFailure(
                    "it has rows that no mirror has written, so it may be the database of a server: name another file")
            }
        }

        private static func checkVersions(_ database: Database) throws {
            var versions: [(name: String, version: Int64)] = []
            try database.forEachRow(of: "SELECT table_name, table_version FROM version LIMIT 1024") { row in
                versions.append((row.text("table_name"), row.integer("table_version") ?? 0))
                return true
            }
            for (name, version) in versions {
                let known: Int
                if name == "dialog" {
                    // Earlier versions can be read if they have all columns.
                    guard version > dialogVersion else { continue }
                    known = dialogVersion
                } else if ownTables.contains(name) {
                    known = ownVersion
                } else if try name == "location" || (isName(name) && database.columns(of: name).contains("contact_id"))
                {
                    known = locationVersion
                } else {
                    continue
                }
                guard version == known else {
                    throw StoreFailure("the table '\(name)'", hasVersion: "\(version)", insteadOf: known)
                }
            }
        }

        private static func missingColumn(
            of table: String, _ columns: String, _ database: Database
        ) throws -> String? {
            let known = try database.columns(of: table)
            return names(in: columns).first { !known.contains($0) }
        }

        /// Returns the column names in an SQL definition, such as ``contactColumns``.
        static func names(in columns: String) -> [String] {
            columns.split(separator: ",\n").compactMap { $0.split(separator: " ").first.map(String.init) }
        }

        /// New rows stand at the end of the table, which is faster than an order by `contact_id`. Servers that use the table as their
        /// only memory let the database make ids.
        static let contactColumns = """
            contact_id BIGINT(10) PRIMARY KEY DEFAULT (random() & 9223372036854775807) NOT NULL,
            username CHAR(64) DEFAULT '' NOT NULL,
            domain CHAR(64) DEFAULT NULL,
            contact TEXT NOT NULL,
            received CHAR(255) DEFAULT NULL,
            path CHAR(255) DEFAULT NULL,
            expires INTEGER NOT NULL,
            q FLOAT(10,2) DEFAULT 1.0 NOT NULL,
            callid CHAR(255) DEFAULT 'Default-Call-ID' NOT NULL,
            cseq INTEGER DEFAULT 13 NOT NULL,
            last_modified DATETIME DEFAULT '1900-01-01 00:00:01' NOT NULL,
            flags INTEGER DEFAULT 0 NOT NULL,
            cflags CHAR(255) DEFAULT NULL,
            user_agent CHAR(255) DEFAULT '' NOT NULL,
            socket CHAR(64) DEFAULT NULL,
            methods INTEGER DEFAULT NULL,
            sip_instance CHAR(255) DEFAULT NULL,
            kv_store TEXT(512) DEFAULT NULL,
            attr CHAR(255) DEFAULT NULL
            """

        static let dialogColumns = """
            dlg_id BIGINT(10) PRIMARY KEY NOT NULL,
            callid CHAR(255) NOT NULL,
            from_uri CHAR(255) NOT NULL,
            from_tag CHAR(64) NOT NULL,
            to_uri CHAR(255) NOT NULL,
            to_tag CHAR(64) NOT NULL,
            mangled_from_uri CHAR(255) DEFAULT NULL,
            mangled_to_uri CHAR(255) DEFAULT NULL,
            caller_cseq CHAR(11) NOT NULL,
            callee_cseq CHAR(11) NOT NULL,
            caller_ping_cseq INTEGER NOT NULL,
            callee_ping_cseq INTEGER NOT NULL,
            caller_route_set TEXT(512),
            callee_route_set TEXT(512),
            caller_contact CHAR(255),
            callee_contact CHAR(255),
            caller_sock CHAR(64) NOT NULL,
            callee_sock CHAR(64) NOT NULL,
            state INTEGER NOT NULL,
            start_time INTEGER NOT NULL,
            timeout INTEGER NOT NULL,
            vars BLOB(4096) DEFAULT NULL,
            profiles TEXT(512) DEFAULT NULL,
            script_flags CHAR(255) DEFAULT NULL,
            module_flags INTEGER DEFAULT 0 NOT NULL,
            flags INTEGER DEFAULT 0 NOT NULL,
            rt_on_answer CHAR(64) DEFAULT NULL,
            rt_on_timeout CHAR(64) DEFAULT NULL,
            rt_on_hangup CHAR(64) DEFAULT NULL
            """
    }

    extension Database {
        /// Returns a column of a query's first row; nil if the result is empty.
        func integer<each Value: SQLiteValue>(_ column: String, of sql: String, _ values: repeat each Value) throws
            -> Int64?
        {
            var number: Int64?
            try forEachRow(of: sql, repeat each values) { row in
                number = row.integer(column)
                return false
            }
            return number
        }
    }
#endif
