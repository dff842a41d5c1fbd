#if SQLite
    import BINMessages
    import BINReplica
    import BINWire
    import SQLiteFile

    /// The conversion of records to rows that servers can load. It collects a warning for each missing setting.
    struct RowForm: Sendable {
        var names = ScriptNames()
        var dialogVersion = StoredTables.dialogVersion
        /// The number of buckets for dialogs that a server has shown.
        var foundBuckets: UInt32?
        /// The number of buckets that fits the stored ids; nil for the default. It applies until a server shows its own.
        var storedBuckets: UInt32?
        /// What a server would lose, by the key of the configuration that prevents it.
        private(set) var warnings: [String: String] = [:]

        /// Returns the version of the table `dialog` in a release.
        static func dialogVersion(of release: Release) -> Int {
            release < Release(3, 1, 0) ? 10 : release < Release(3, 4, 0) ? 11 : 12
        }

        /// Returns a contact with the names of its flags, and the address of its socket.
        mutating func loadable(_ contact: Contact) -> Contact {
            var contact = contact
            if contact.record.branchFlags != 0, contact.record.branchFlagNames.isEmpty {
                let (known, rest) = ScriptNames.names(of: contact.record.branchFlags, in: names.branchFlags)
                if rest == 0 { contact.branchFlags.names = known } else { warn("branch flags of contacts", "flags") }
            }
            let socket = contact.socket
            // A tag has no port. Servers look up tags in packets and in dialogs, but not in the rows of contacts.
            guard socket.utf8.count(where: { $0 == UInt8(ascii: ":") }) == 1 else { return contact }
            guard let address = names.sockets[socket] else {
                warn("tagged sockets of contacts", "sockets")
                return contact
            }
            contact.socket = address
            return contact
        }

        /// Returns the column `dlg_id`.
        mutating func id(of dialog: Dialog) -> Int64 {
            let key = "dialog-hash-size"
            if names.dialogBuckets ?? foundBuckets == nil {
                warnings[key] =
                    "a server loads the calls in the file only if its 'hash_size' of dialog is \(storedBuckets ?? 4096): "
                    + "state the size as '\(key)' in the configuration file"
            }
            guard let buckets = names.dialogBuckets ?? foundBuckets ?? storedBuckets else {
                return Int64(bitPattern: dialog.id)
            }
            let callID = Array(dialog.bytes(dialog.state.callID))
            return Int64(bitPattern: DialogIDs.id(dialog.id, callID: callID, buckets: buckets))
        }

        /// Returns the column `script_flags`: names since version 12, and a number for the bits without a name.
        mutating func scriptFlags(of dialog: Dialog) -> String {
            let mask = dialog.state.userFlags
            guard dialogVersion >= 12 else { return "\(mask)" }
            if let listed = dialog.flagsWithoutBits { return listed }
            let (known, rest) = ScriptNames.names(of: mask, in: names.dialogFlags)
            guard rest != 0 else { return known.joined(separator: " ") }
            warn("flags of calls", "dialog-flags")
            return (known + ["\(rest)"]).joined(separator: " ")
        }

        /// Reads the column `script_flags`; nil if it has a name whose bit is unknown.
        func mask(ofScriptFlags row: Row) -> Int32? {
            if let number = row.integer("script_flags") { return Int32(truncatingIfNeeded: number) }
            let words = row.text("script_flags").split(separator: " ").map(String.init)
            let named = words.filter { Int32($0) == nil || names.dialogFlags.contains($0) }
            let numbers = words.filter { !named.contains($0) }.compactMap { Int32($0) }
            return ScriptNames.mask(of: named, in: names.dialogFlags).map { numbers.reduce($0, |) }
        }

        private mutating func warn(_ subject: String, _ key: String) {
            guard warnings[key] == nil else { return }
            warnings[key] =
                "a server that loads the file would lose the \(subject): list them under '\(key)' in the configuration file"
        }
    }

    extension Row {
        /// Returns a text of a record with all its bytes.
        func wireText(_ name: String) -> String { String(wire: bytes(name)) }
    }
#endif
