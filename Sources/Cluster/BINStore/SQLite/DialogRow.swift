#if SQLite
    import BINMessages
    import BINWire
    import BINReplica
    import SQLiteFile

    /// A row of the OpenSIPS table `dialog`.
    public struct StoredDialog: Hashable, Sendable {
        /// The dialog id: hash bucket × 2³² + number in the bucket (DL-4).
        public var id: UInt64
        public var callID: String
        public var fromURI: String
        public var fromTag: String
        public var toURI: String
        public var toTag: String
        /// The state of the dialog: 1 unconfirmed, 2 early, 3 confirmed without ACK, 4 confirmed, 5 deleted.
        public var state: Int32
        /// The start of the dialog, in seconds since 1970.
        public var startTime: Int32
        /// The time at which the dialog expires, in seconds since 1970.
        public var timeout: Int32
        /// The variables of the dialog in the format of OpenSIPS, such as `name#1#value|`.
        public var variables: String
        /// The profiles that count the dialog, in the format of ``variables``.
        public var profiles: String
    }

    /// A dialog as a row of the table `dialog`.
    struct DialogRow: SQLiteValue {
        let id: Int64
        private let dialog: Dialog
        private let scriptFlags: String
        private let textForm: DialogText.Form

        static let columns = StoredTables.names(in: StoredTables.dialogColumns)
        static let insert =
            "INSERT OR REPLACE INTO dialog (\(columns.joined(separator: ","))) "
            + "VALUES (\(columns.map { _ in "?" }.joined(separator: ",")))"

        init(_ dialog: Dialog, in form: inout RowForm) {
            self.dialog = dialog
            id = form.id(of: dialog)
            scriptFlags = form.scriptFlags(of: dialog)
            textForm = form.dialogVersion >= 12 ? .typed : .untyped
        }

        /// Appends the values of all ``columns``.
        func append(to row: inout Parameters) {
            let state = dialog.state
            func text(_ path: KeyPath<DialogState, Text>) { row.append(dialog.bytes(state[keyPath: path]).span.bytes) }
            func optional(_ path: KeyPath<DialogState, Text>) {
                if state[keyPath: path].isEmpty { row.appendNull() } else { text(path) }
            }
            row.append(id)
            text(\.callID)
            text(\.fromURI)
            text(\.fromTag)
            text(\.toURI)
            text(\.toTag)
            optional(\.mangledFromURI)
            optional(\.mangledToURI)
            text(\.caller.cseq)
            text(\.callee.cseq)
            row.append(Int64(state.caller.generatedCSeq))
            row.append(Int64(state.callee.generatedCSeq))
            optional(\.caller.routeSet)
            optional(\.callee.routeSet)
            text(\.caller.contact)
            text(\.callee.contact)
            text(\.caller.socket)
            text(\.callee.socket)
            row.append(Int64(state.state))
            row.append(Int64(state.startTime))
            row.append(Int64(state.timeout))
            // Modules keep binary values in variables, and trust them when they are loaded.
            (dialog.variables.isEmpty ? nil : DialogText.write(dialog.variables, textForm)).append(to: &row)
            let profiles = DialogText.write(dialog.profileRecords, textForm)
            row.append(unlessEmpty: profiles.span.bytes)
            row.append(unlessEmpty: scriptFlags)
            row.append(Int64(state.moduleFlags))
            row.append(Int64(state.flags))
            optional(\.onAnswerRoute)
            optional(\.onTimeoutRoute)
            optional(\.onHangupRoute)
        }

        /// Returns the dialog of a row as servers replicate it; nil if they must not get it.
        static func replicated(_ row: Row, in form: RowForm) -> Dialog? {
            // Earlier builds stored variables as text, and replaced invalid UTF-8. Such a value crashes the module acc.
            guard !row.isText("vars") || !row.wireText("vars").unicodeScalars.contains("\u{FFFD}"),
                let flags = form.mask(ofScriptFlags: row), let id = row.integer("dlg_id")
            else { return nil }
            var (state, texts) = (DialogState(), TextArena())
            let textColumns: [(String, WritableKeyPath<DialogState, Text>)] = [
                ("callid", \.callID), ("from_uri", \.fromURI), ("from_tag", \.fromTag), ("to_uri", \.toURI),
                ("to_tag", \.toTag), ("mangled_from_uri", \.mangledFromURI), ("mangled_to_uri", \.mangledToURI),
                ("caller_cseq", \.caller.cseq), ("callee_cseq", \.callee.cseq),
                ("caller_route_set", \.caller.routeSet), ("callee_route_set", \.callee.routeSet),
                ("caller_contact", \.caller.contact), ("callee_contact", \.callee.contact),
                ("caller_sock", \.caller.socket), ("callee_sock", \.callee.socket), ("vars", \.variables),
                ("profiles", \.profiles), ("rt_on_answer", \.onAnswerRoute), ("rt_on_timeout", \.onTimeoutRoute),
                ("rt_on_hangup", \.onHangupRoute),
            ]
            let numberColumns: [(String, WritableKeyPath<DialogState, Int32>)] = [
                ("caller_ping_cseq", \.caller.generatedCSeq), ("callee_ping_cseq", \.callee.generatedCSeq),
                ("state", \.state), ("start_time", \.startTime), ("timeout", \.timeout),
                ("module_flags", \.moduleFlags), ("flags", \.flags),
            ]
            for (name, path) in textColumns { state[keyPath: path] = texts.add(row.bytes(name)) }
            for (name, path) in numberColumns {
                state[keyPath: path] = Int32(truncatingIfNeeded: row.integer(name) ?? 0)
            }
            state.userFlags = flags
            return Dialog(state, texts: texts.bytes, id: UInt64(bitPattern: id))
        }

        static func dialog(_ row: Row) -> StoredDialog {
            func integer(_ name: String) -> Int64 { row.integer(name) ?? 0 }
            return StoredDialog(
                id: UInt64(bitPattern: integer("dlg_id")), callID: row.wireText("callid"),
                fromURI: row.wireText("from_uri"),
                fromTag: row.wireText("from_tag"), toURI: row.wireText("to_uri"), toTag: row.wireText("to_tag"),
                state: Int32(clamping: integer("state")), startTime: Int32(clamping: integer("start_time")),
                timeout: Int32(clamping: integer("timeout")), variables: row.wireText("vars"),
                profiles: row.wireText("profiles"))
        }
    }
#endif
