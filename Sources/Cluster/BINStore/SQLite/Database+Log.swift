#if SQLite
    import SQLiteFile

    extension Database {
        /// Keeps the write-ahead log near the size of the database, between 4 and 256 MB.
        ///
        /// Each copy of the log to the main file writes many scattered pages, so a large database needs a long log. A
        /// long reader lets the log grow further. The second commit after that reader shrinks it again.
        func limitLog() throws {
            let pageSize = max(512, try integer("page_size", of: "PRAGMA page_size") ?? 0)
            let pages = try integer("page_count", of: "PRAGMA page_count") ?? 0
            let bytes = min(max(pages * pageSize, 4 << 20), 256 << 20)
            try execute("PRAGMA wal_autocheckpoint = \(bytes / pageSize); PRAGMA journal_size_limit = \(bytes)")
        }
    }
#endif
