#if SQLite
    package import BINMessages
    package import BINReplica
    import SQLiteFile
    import Synchronization

    extension SQLiteStore: MirrorStore {
        package var mayLackRecords: Bool { false }
        package var problem: String? { nil }
        package var warnings: [String] { rows.withLock { $0.form.warnings.values.sorted() } }

        package func claim(cluster: Int32) throws(StoreFailure) {
            try lockOutOthers()
            do {
                try mark(cluster: cluster)
            } catch {
                release()
                throw error
            }
        }

        package func release() { writerLock.withLock { $0 = nil } }

        private func mark(cluster: Int32) throws(StoreFailure) {
            try withFailure {
                try file.write { database in
                    guard let owner = try database.integer("cluster", of: "SELECT cluster FROM bin_mirror") else {
                        try database.run("INSERT INTO bin_mirror (cluster) VALUES (?)", cluster)
                        return
                    }
                    guard owner != cluster else { return }
                    // A mirror with a mistyped id has stored nothing.
                    let tables = ["location", "dialog", SweptRows.contacts, SweptRows.dialogs]
                    let rows = tables.map { "EXISTS (SELECT 1 FROM \($0))" }.joined(separator: " + ")
                    if try database.integer("number", of: "SELECT \(rows) AS number") == 0 {
                        try database.run("UPDATE bin_mirror SET cluster = ?", cluster)
                        return
                    }
                    throw StoreFailure("it mirrors cluster \(owner), not cluster \(cluster); name another file")
                }
            }
        }

        package func repair(_ changes: [RecordChange]) throws(StoreFailure) { try write(changes, sweeps: true) }

        package func recoverable(_ kind: RecordKind, at time: UInt64) throws(StoreFailure) -> RecoverableRecords {
            var found = RecoverableRecords()
            guard kind == .dialogs else {
                var contacts = try contacts(at: time)
                try forEach(SweptRows.contacts, LocationRow.select(from: SweptRows.contacts)) { row in
                    contacts.append(LocationRow.contact(row, row.text("table_name")))
                    return true
                }
                found.records = contacts.filter { $0.isValid(at: time) }.map { .contact($0) }
                return found
            }
            let form = rows.withLock { $0.form }
            for table in ["dialog", SweptRows.dialogs] {
                try forEach(table, "SELECT * FROM \(table)") { row in
                    let end = UInt64(clamping: row.integer("timeout") ?? 0)
                    guard end == 0 || end > time else { return true }
                    found.add(DialogRow.replicated(row, in: form))
                    return true
                }
            }
            return found
        }

        package func discardSwept(_ kind: RecordKind, at time: UInt64, oldestCall: UInt64) throws(StoreFailure) {
            try withRows { rows in
                rows.hasSwept = try file.write { database in
                    try SweptRows.discard(kind, at: time, oldestCall: oldestCall, database)
                    return try SweptRows.hasContacts(database)
                }
            }
        }

        /// Gives the table `dialog` the ids of the servers, and the version of the oldest one whose packets have shown it.
        package func adapt(to servers: [ReleaseSet], dialogBuckets: UInt32?) throws(StoreFailure) {
            try withRows { rows in
                guard let dialogBuckets, rows.form.names.dialogBuckets == nil, rows.form.foundBuckets != dialogBuckets
                else { return }
                rows.renumberDialogs(try file.write { try DialogIDs.renumber(for: dialogBuckets, $0) })
                rows.form.foundBuckets = dialogBuckets
            }
            let versions = servers.map { Set($0.releases.map(RowForm.dialogVersion)) }.filter { $0.count == 1 }
            guard let version = versions.joined().min() else { return }
            try withRows { rows in
                guard version != rows.form.dialogVersion else { return }
                rows.form = try file.write { [old = rows.form] database in
                    var (new, dialogs, unreadable) = (old, [Dialog](), [Int64]())
                    try database.forEachRow(of: "SELECT * FROM dialog") { row in
                        if let dialog = DialogRow.replicated(row, in: old) {
                            dialogs.append(dialog)
                        } else if let id = row.integer("dlg_id") {
                            unreadable.append(id)
                        }
                        return true
                    }
                    for id in unreadable { try SweptRows.add(dialog: id, database) }
                    try database.execute("DROP TABLE dialog")
                    try StoredTables.createDialogs(version: version, database)
                    new.dialogVersion = version
                    for dialog in dialogs { try database.run(DialogRow.insert, DialogRow(dialog, in: &new)) }
                    return new
                }
            }
        }
    }
#endif
