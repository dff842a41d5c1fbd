#if SQLite
    public import BINReplica
    import SQLiteFile

    extension SQLiteStore {
        /// Returns the profile counters, ordered by profile and value.
        public func profiles() throws(StoreFailure) -> [ProfileRecord] {
            try records("bin_profiles", orderedBy: "profile, has_value, value", CounterRows.profile)
        }

        /// Returns the rate-limit pipes, ordered by name.
        public func pipes() throws(StoreFailure) -> [PipeRecord] {
            try records("bin_pipes", orderedBy: "pipe", CounterRows.pipe)
        }

        private func records<Record>(
            _ table: String, orderedBy columns: String, _ read: (Row) -> Record
        ) throws(StoreFailure) -> [Record] {
            var records: [Record] = []
            try forEach(table, "SELECT * FROM \(table) ORDER BY \(columns)") { row in
                records.append(read(row))
                return true
            }
            return records
        }

        /// Returns the number of current calls per profile and value. Profiles without values have an empty value.
        /// - Throws: also if the profiles of a call cannot be read, because the counts would be too low.
        public func callCounts() throws(StoreFailure) -> [ProfileLink: Int] {
            var counts: [ProfileLink: Int] = [:]
            var unreadable: String?
            try forEach("dialog", "SELECT callid, profiles FROM dialog WHERE state < 5 AND profiles IS NOT NULL") {
                row in
                guard let links = ProfileLink.links(in: row.bytes("profiles")) else {
                    unreadable = row.text("callid")
                    return false
                }
                for link in links { counts[link, default: 0] += 1 }
                return true
            }
            if let unreadable { throw StoreFailure(unreadableProfilesOf: unreadable) }
            return counts
        }

        /// Calls `body` with each row of a query, until `body` returns false. Does nothing if `table` does not exist.
        func forEach(_ table: String, _ sql: String, _ body: (Row) -> Bool) throws(StoreFailure) {
            try withDatabase { database in
                guard try database.hasTable(table) else { return }
                try database.forEachRow(of: sql, body: body)
            }
        }
    }
#endif
