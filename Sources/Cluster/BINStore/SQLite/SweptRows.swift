#if SQLite
    import SQLiteFile

    /// The rows that a sync has removed. Their tables have the columns of `location` and `dialog`.
    enum SweptRows {
        static let contacts = "bin_swept_contacts"
        static let dialogs = "bin_swept_dialogs"
        private static let contactColumns = LocationRow.columns.joined(separator: ",")
        private static let dialogColumns = DialogRow.columns.joined(separator: ",")

        static func create(_ database: Database) throws {
            // Columns without a type keep each value as it is.
            try database.execute(
                """
                CREATE TABLE IF NOT EXISTS \(contacts) (\(contactColumns), table_name);
                CREATE INDEX IF NOT EXISTS \(contacts)_contact ON \(contacts) (contact);
                CREATE TABLE IF NOT EXISTS \(dialogs) (\(dialogColumns), UNIQUE (dlg_id, callid))
                """)
        }

        static func hasContacts(_ database: Database) throws -> Bool {
            try database.hasRow("SELECT 1 FROM \(contacts)")
        }

        /// Copies a contact that is about to be deleted.
        static func add(contact id: Int64, of table: String, _ database: Database) throws {
            let sql = "INSERT INTO \(contacts) SELECT \(contactColumns), ? FROM \"\(table)\" WHERE contact_id = ?"
            try database.run(sql, table, id)
        }

        /// Copies a dialog that is about to be deleted.
        static func add(dialog id: Int64, _ database: Database) throws {
            try database.run(
                "INSERT OR REPLACE INTO \(dialogs) SELECT \(dialogColumns) FROM dialog WHERE dlg_id = ?", id)
        }

        /// Discards the swept forms of a stored contact. Otherwise, a restore could bring it back after it has left.
        static func remove(contact id: Int64, of table: String, _ database: Database) throws {
            let sql = """
                DELETE FROM \(contacts) WHERE rowid IN (SELECT swept.rowid FROM "\(table)" AS stored JOIN \(contacts) AS swept
                ON swept.contact = +stored.contact AND swept.username = stored.username AND swept.domain IS stored.domain
                WHERE stored.contact_id = ? AND swept.table_name = ?)
                """
            try database.run(sql, id, table)
        }

        static func remove(dialog id: Int64, _ database: Database) throws {
            try database.run("DELETE FROM \(dialogs) WHERE dlg_id = ?", id)
        }

        static func discard(_ kind: RecordKind, at time: UInt64, oldestCall: UInt64, _ database: Database) throws {
            let (time, start) = (Int64(clamping: time), Int64(clamping: oldestCall))
            // The end 0 means never.
            func hasEnded(_ column: String) -> String { "coalesce(nullif(\(column), 0), \(Int64.max)) <= ?" }
            switch kind {
            case .contacts: try database.run("DELETE FROM \(contacts) WHERE \(hasEnded("expires"))", time)
            case .dialogs:
                try database.run("DELETE FROM \(dialogs) WHERE \(hasEnded("timeout")) OR start_time >= ?", time, start)
            }
        }
    }
#endif
