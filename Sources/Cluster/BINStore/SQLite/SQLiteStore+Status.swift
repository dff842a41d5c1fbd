#if SQLite
    import LibC
    import SQLiteFile

    // The table `bin_status` has one row: the latest note of the mirror.

    extension SQLiteStore {
        package func report(problem: String?) throws(StoreFailure) {
            try withFailure {
                try file.write { database in
                    try database.execute("DELETE FROM \(StoredTables.status)")
                    try database.run(
                        "INSERT INTO \(StoredTables.status) (time, problem) VALUES (?, ?)", Int64(time(nil)), problem)
                }
            }
        }

        package func currency() throws(StoreFailure) -> StoreCurrency {
            var notes: [String: MirrorNote] = [:]
            try forEach(StoredTables.status, "SELECT * FROM \(StoredTables.status)") { row in
                notes[""] = MirrorNote(
                    time: row.integer("time") ?? 0, problem: row.isText("problem") ? row.text("problem") : nil)
                return false
            }
            if let currency = StoreCurrency(notes, at: Int64(time(nil))) { return currency }
            return try withDatabase { database in
                let isOfMirror = try StoredTables.ownTables.contains(where: database.hasTable)
                let tables = try RecordKind.allCases.flatMap { try StoredTables.tables(of: $0, database).names }
                let isUsed = try (tables + StoredTables.ownTables.filter(database.hasTable)).contains {
                    try database.hasRow("SELECT 1 FROM \"\($0)\"")
                }
                return !isUsed ? .neverWritten : isOfMirror ? .unreported : .ofServer
            }
        }
    }
#endif
