#if SQLite
    import BINMessages
    import BINWire
    import SQLiteFile

    /// A contact as a row of a contact table, such as `location`.
    struct LocationRow {
        let contact: Contact
        /// The id of the row.
        let id: Int64

        static let columns = StoredTables.names(in: StoredTables.contactColumns)

        /// The last second of the year 9999, in seconds since 1970. SQLite cannot format later times.
        private static let latest: UInt64 = 253_402_300_799

        /// Returns the statement that inserts a row.
        /// - Parameter changesKnown: whether it changes a row that already has the `contact_id`. Otherwise, that row stays as it is.
        static func insert(into table: String, changesKnown: Bool) -> String {
            let values = columns.map { $0 == "last_modified" ? "datetime(?, 'unixepoch')" : "?" }
            let change = "UPDATE SET \(columns.dropFirst().map { "\($0)=excluded.\($0)" }.joined(separator: ","))"
            return """
                INSERT INTO "\(table)" (\(columns.joined(separator: ","))) VALUES (\(values.joined(separator: ",")))
                ON CONFLICT (contact_id) DO \(changesKnown ? change : "NOTHING")
                """
        }

        static func select(from table: String) -> String {
            "SELECT *, CAST(strftime('%s', last_modified) AS INTEGER) AS modified FROM \"\(table)\""
        }

        /// Reads the column `cflags`: the names of the branch flags, separated by spaces. Flags of OpenSIPS up to 3.5 have no names,
        /// and are a bit mask such as `0x5`, which servers ignore.
        private static func branchFlags(_ text: String) -> BranchFlags {
            var flags = BranchFlags()
            for word in text.split(separator: " ") {
                if word.hasPrefix("0x"), let bits = UInt32(word.dropFirst(2), radix: 16) {
                    flags.bits |= Int32(bitPattern: bits)
                } else {
                    flags.names.append(String(word))
                }
            }
            return flags
        }

        static func contact(_ row: Row, _ table: String) -> Contact {
            let domain = row.wireText("domain")
            let aor = domain.isEmpty ? row.wireText("username") : "\(row.wireText("username"))@\(domain)"
            let expires = UInt64(clamping: row.integer("expires") ?? 0)
            var contact = Contact(AddressOfRecord(aor, domain: table), uri: row.wireText("contact"), expires: expires)
            contact.id = row.integer("contact_id").map { ContactID(UInt64(bitPattern: $0)) }
            contact.received = row.wireText("received")
            contact.path = row.wireText("path")
            let q = row.real("q") ?? -1
            contact.q = q >= 0 && q <= 1 ? Int32((q * 1000).rounded()) : -1
            contact.callID = row.wireText("callid")
            contact.cseq = Int32(clamping: row.integer("cseq") ?? 0)
            contact.lastModified = UInt64(clamping: row.integer("modified") ?? 0)
            contact.flags = ContactFlags(rawValue: Int32(clamping: row.integer("flags") ?? 0))
            contact.branchFlags = branchFlags(row.wireText("cflags"))
            contact.userAgent = row.wireText("user_agent")
            contact.socket = row.wireText("socket")
            contact.methods =
                row.integer("methods").map { SIPMethods(rawValue: Int32(truncatingIfNeeded: $0)) } ?? .notStated
            contact.instance = row.wireText("sip_instance")
            contact.keyValues = KeyValues(received: row.bytes("kv_store").span.bytes)
            contact.attributes = row.wireText("attr")
            return contact
        }
    }

    extension LocationRow: SQLiteValue {
        /// Appends the values of all ``columns``.
        func append(to row: inout Parameters) {
            let (record, texts) = (contact.record, contact.texts)
            row.append(id)
            let aor = texts.bytes(of: record.aor)
            let at = (0..<aor.byteCount).first { aor.uint8(uncheckedAt: $0) == UInt8(ascii: "@") }
            row.append(aor.extracting(0..<(at ?? aor.byteCount)))
            if let at { row.append(aor.extracting((at + 1)...)) } else { row.appendNull() }
            row.append(texts.bytes(of: record.contact))
            row.append(unlessEmpty: texts.bytes(of: record.received))
            row.append(unlessEmpty: texts.bytes(of: record.path))
            row.append(Int64(clamping: record.expires))
            // OpenSIPS writes -1 for a missing preference (`q`), and NULL for missing methods.
            row.append(record.q < 0 ? -1 : Double(record.q) / 1000)
            row.append(texts.bytes(of: record.callID))
            row.append(Int64(record.cseq))
            row.append(Int64(min(record.lastModified, LocationRow.latest)))
            row.append(Int64(record.flags))
            appendBranchFlags(to: &row)
            row.append(texts.bytes(of: record.userAgent))
            row.append(unlessEmpty: texts.bytes(of: record.socket))
            if contact.methods == .notStated { row.appendNull() } else { row.append(Int64(record.methods)) }
            row.append(unlessEmpty: texts.bytes(of: record.instance))
            row.append(unlessEmpty: texts.bytes(of: record.keyValues))
            row.append(unlessEmpty: texts.bytes(of: record.attributes))
        }

        private func appendBranchFlags(to row: inout Parameters) {
            let flags = contact.record.branchFlags
            guard flags != 0 else { return row.append(contact.texts.bytes(of: contact.record.branchFlagNames)) }
            let bits = "0x" + String(UInt32(bitPattern: flags), radix: 16)
            row.append(([bits] + contact.branchFlags.names).joined(separator: " ").wireBytes.span.bytes)
        }
    }

    extension Parameters {
        /// Appends a text, or NULL for an empty one.
        mutating func append(unlessEmpty text: RawSpan) {
            if text.isEmpty { appendNull() } else { append(text) }
        }

        mutating func append(unlessEmpty text: String) { append(unlessEmpty: text.utf8.span.bytes) }
    }
#endif
