#if SQLite
    import BINMessages
    import BINReplica
    import SQLiteFile

    /// The database row of each record in a replica.
    ///
    /// The key of a row is the id of its contact, from which servers derive a hash. Up to OpenSIPS 2.4.2, contacts of
    /// different nodes may have the same id. The later contact then gets another free id.
    struct StoredRows: Sendable {
        /// The fields by which a contact is recognised after a restart of the mirror.
        private struct Identity: Hashable {
            var aor: AddressOfRecord
            var uri: String
            var callID: String
        }

        private struct Place {
            var table: String
            var id: Int64
        }

        /// The SQL statements for one contact table. They are kept, because building one takes longer than running it.
        private struct Statements {
            let update: String
            let insert: String
            let exists: String
            let delete: String

            init(_ table: String) {
                update = LocationRow.insert(into: table, changesKnown: true)
                insert = LocationRow.insert(into: table, changesKnown: false)
                exists = "SELECT 1 FROM \"\(table)\" WHERE contact_id = ?"
                delete = "DELETE FROM \"\(table)\" WHERE contact_id = ?"
            }
        }

        var form = RowForm()
        /// Whether there may be swept contacts. Without them, a new contact needs no second statement.
        var hasSwept = true
        /// The statements for each contact table that is known to exist.
        private var statements: [String: Statements] = [:]
        private var contacts: [UInt64: Place] = [:]
        private var dialogs: [UInt64: Int64] = [:]
        /// Rows of an earlier run that the first sync has not confirmed yet.
        private var waiting: [Identity: [Place]] = [:]
        private var waitingDialogs: Set<Int64> = []
        /// Further rows of confirmed contacts. Two mirrors of earlier builds could write them to one file.
        private var duplicates: [Place] = []

        /// Rows that the current transaction deletes. If it fails, ``rollBack()`` puts them back into ``contacts``.
        private var removed: [(serial: UInt64, place: Place)] = []
        private var removedDialogs: [(serial: UInt64, id: Int64)] = []

        init() {}

        mutating func commit() {
            removed = []
            removedDialogs = []
        }

        mutating func rollBack() {
            for (serial, place) in removed { contacts[serial] = place }
            for (serial, id) in removedDialogs { dialogs[serial] = id }
            // The rollback has also removed tables that the transaction had created.
            statements = [:]
            commit()
        }

        /// Reads the rows that an earlier run left in the file.
        init(waitingIn database: Database, form: RowForm) throws {
            self.form = form
            hasSwept = try SweptRows.hasContacts(database)
            for table in try StoredTables.contactTables(database) {
                let sql = "SELECT contact_id, username, domain, contact, callid FROM \"\(table)\""
                try database.forEachRow(of: sql) { row in
                    let contact = LocationRow.contact(row, table)
                    let place = Place(table: table, id: Int64(bitPattern: contact.id?.value ?? 0))
                    let identity = Identity(aor: contact.aor, uri: contact.uri, callID: contact.callID)
                    waiting[identity, default: []].append(place)
                    return true
                }
            }
            guard try database.hasTable("dialog") else { return }
            try database.forEachRow(of: "SELECT dlg_id FROM dialog") { row in
                if let id = row.integer("dlg_id") { waitingDialogs.insert(id) }
                return true
            }
        }

        /// - Parameter ids: the new ids by the former ones.
        mutating func renumberDialogs(_ ids: [Int64: Int64]) {
            dialogs = dialogs.mapValues { ids[$0] ?? $0 }
            waitingDialogs = Set(waitingDialogs.map { ids[$0] ?? $0 })
        }

        /// - Parameter sweeps: whether to set removed records aside.
        mutating func apply(_ change: RecordChange, sweeps: Bool, to database: Database) throws {
            switch change {
            case .contact(let serial, let contact):
                try put(serial, form.loadable(contact), database)
                guard hasSwept, let place = contacts[serial] else { return }
                try SweptRows.remove(contact: place.id, of: place.table, database)
            case .contactRemoved(let serial, _):
                guard let place = contacts.removeValue(forKey: serial) else { return }
                removed.append((serial, place))
                try delete(place, sweeps: sweeps, database)
            case .dialog(let serial, let dialog):
                let row = DialogRow(dialog, in: &form)
                let id = row.id
                if let old = dialogs[serial], old != id { try deleteDialog(old, sweeps: false, database) }
                dialogs[serial] = id
                waitingDialogs.remove(id)
                try database.run(DialogRow.insert, row)
                try SweptRows.remove(dialog: id, database)
            case .dialogRemoved(let serial, _, _):
                guard let id = dialogs.removeValue(forKey: serial) else { return }
                removedDialogs.append((serial, id))
                try deleteDialog(id, sweeps: sweeps, database)
            case .profile(let record): try CounterRows.put(record, database)
            case .profileRemoved(let name, let value, let time):
                try CounterRows.removeProfile(name, value, time, database)
            case .pipe(let record): try CounterRows.put(record, database)
            case .pipeRemoved(let name, let time): try CounterRows.removePipe(name, time, database)
            }
        }

        private mutating func put(_ serial: UInt64, _ contact: Contact, _ database: Database) throws {
            let known = contacts[serial]
            if let place = known ?? takeWaiting(contact) {
                if known == nil { contacts[serial] = place }
                let sql = try statements(of: place.table, database).update
                try database.run(sql, LocationRow(contact: contact, id: place.id))
                return
            }
            let table = contact.aor.domain
            let sql = try statements(of: table, database)
            let wanted = Int64(bitPattern: contact.sentID.value)
            var place = Place(table: table, id: wanted)
            if try database.run(sql.insert, LocationRow(contact: contact, id: wanted)) == 0 {
                place.id = try StoredRows.freeID(near: contact, sql.exists, database)
                try database.run(sql.insert, LocationRow(contact: contact, id: place.id))
            }
            contacts[serial] = place
        }

        private mutating func statements(of table: String, _ database: Database) throws -> Statements {
            if let known = statements[table] { return known }
            try StoredTables.createContacts(table, database)
            let made = Statements(table)
            statements[table] = made
            return made
        }

        private mutating func takeWaiting(_ contact: Contact) -> Place? {
            guard !waiting.isEmpty else { return nil }
            let identity = Identity(aor: contact.aor, uri: contact.uri, callID: contact.callID)
            guard let places = waiting.removeValue(forKey: identity) else { return nil }
            duplicates += places.dropLast()
            return places.last
        }

        /// Sweeps the rows of an earlier run that the first sync did not contain, and returns their number.
        mutating func removeWaiting(_ kind: RecordKind, from database: Database) throws -> Int {
            switch kind {
            case .contacts:
                let places = Array(waiting.values.joined())
                for place in places { try delete(place, sweeps: true, database) }
                for place in duplicates { try delete(place, sweeps: false, database) }
                return places.count
            case .dialogs:
                for id in waitingDialogs { try deleteDialog(id, sweeps: true, database) }
                return waitingDialogs.count
            }
        }

        /// Call this after the transaction of ``removeWaiting(_:from:)``, so that a failed one can be repeated.
        mutating func forgetWaiting(_ kind: RecordKind) {
            switch kind {
            case .contacts: (waiting, duplicates) = ([:], [])
            case .dialogs: waitingDialogs = []
            }
        }

        // MARK: Rows

        /// Returns an unused `contact_id`. It contains the hash of the address of record, because servers need this hash.
        private static func freeID(near contact: Contact, _ exists: String, _ database: Database) throws -> Int64 {
            var id = ContactID(of: contact.uri, in: contact.aor.name)
            for _ in 0...0x3FFF {
                let number = Int64(bitPattern: id.value)
                if try !database.hasRow(exists, number) { return number }
                id.contactLabel = (id.contactLabel + 1) & 0x3FFF
            }
            throw StoreFailure("too many contacts of '\(contact.aor.name)'", concernsRecord: true)
        }

        private mutating func delete(_ place: Place, sweeps: Bool, _ database: Database) throws {
            if sweeps {
                try SweptRows.add(contact: place.id, of: place.table, database)
                hasSwept = true
            }
            let sql = try statements(of: place.table, database).delete
            try database.run(sql, place.id)
        }

        private func deleteDialog(_ id: Int64, sweeps: Bool, _ database: Database) throws {
            if sweeps { try SweptRows.add(dialog: id, database) }
            try database.run("DELETE FROM dialog WHERE dlg_id = ?", id)
        }
    }
#endif
