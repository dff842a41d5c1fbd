#if SQLite
    import BINMessages
    package import BINReplica
    package import BINFormats
    import SQLiteFile

    extension SQLiteStore: StoreReader {
        package func forEachRecord(of kind: RecordKind, _ body: (ListedRecord) -> Bool) throws(StoreFailure) {
            switch kind {
            case .contacts: try forEachContact { body(ListedRecord($0, node: nil)) }
            case .dialogs: try forEachDialog { body(ListedRecord($0)) }
            }
        }

        package func contacts(of user: EnteredUser, at time: UInt64) throws(StoreFailure) -> [ListedRecord] {
            let condition = "username = ? COLLATE NOCASE AND (expires = 0 OR expires > ?)"
            return try withDatabase { database in
                var records: [ListedRecord] = []
                for table in try StoredTables.contactTables(database) {
                    let sql = "\(LocationRow.select(from: table)) WHERE \(condition) ORDER BY contact_id"
                    try database.forEachRow(of: sql, user.user, Int64(clamping: time)) { row in
                        let contact = LocationRow.contact(row, table)
                        if user.has(contact.aor.name) { records.append(ListedRecord(contact, node: nil)) }
                        return records.count < 1000
                    }
                }
                return records
            }
        }

        /// Returns a page of the records, ordered by their table and id.
        package func page(of kind: RecordKind, _ query: StoreQuery) throws(StoreFailure) -> StoredPage {
            try withDatabase { database in
                let (tables, end) = try StoredTables.tables(of: kind, database)
                let (id, texts) =
                    switch kind {
                    case .contacts: ("contact_id", ["username || '@' || ifnull(domain, '')", "contact", "callid"])
                    case .dialogs: ("dlg_id", ["callid", "from_uri", "to_uri"])
                    }
                let matches = texts.map { "instr(lower(\($0)), lower(?)) > 0" }.joined(separator: " OR ")
                // The position is the table and the id of the next record, such as `location 17`.
                let place = query.position?.split(separator: " ").map(String.init) ?? []
                var first = place.count == 2 ? Int64(place[1]) ?? .min : .min
                var page = StoredPage()
                for table in tables.drop(while: { !place.isEmpty && $0 != place[0] }) where page.next == nil {
                    let select = kind == .contacts ? LocationRow.select(from: table) : "SELECT * FROM dialog"
                    let sql = """
                        \(select) WHERE \(id) >= ? AND (\(end) = 0 OR \(end) > ?) AND (\(matches)) ORDER BY \(id) LIMIT ?
                        """
                    try database.forEachRow(
                        of: sql, first, Int64(clamping: query.time), query.text, query.text, query.text,
                        query.limit - page.records.count + 1
                    ) { row in
                        guard page.records.count < query.limit else {
                            // A rounded id would lead back to an earlier page.
                            guard let next = row.integer(id), row.real(id) == Double(next) else {
                                throw StoreFailure("the table '\(table)' has a \(id) that is not a whole number")
                            }
                            page.next = "\(table) \(next)"
                            return false
                        }
                        page.records.append(
                            kind == .contacts
                                ? ListedRecord(LocationRow.contact(row, table), node: nil)
                                : ListedRecord(DialogRow.dialog(row)))
                        return true
                    }
                    first = .min
                }
                return page
            }
        }
    }
#endif
