import BINFormats
import BINMessages
import BINReplica
import BINStore
import BINWire

#if SQLite
    import SQLiteFile

    extension FuzzProperty {
        /// Whatever the cells of a store contain, its readers give valid JSON or an error, and its pages end.
        /// An input names the new values of cells, such as `{"location":{"q":"x"}}`.
        static let sqliteStore = FuzzProperty("sqlite-store", largestInput: 1000, inputs: JSONInputs(cellExamples)) {
            input throws(Violation) in
            guard case .object(let tables)? = try? JSONParser.parse(input.array) else { return }
            let store: SQLiteStore
            do {
                store = try SQLiteStore(path: ":memory:", .writing)
                try store.write(StoredExamples.changes)
                try store.report(problem: nil)
            } catch {
                throw Violation("\(error)")
            }
            for (table, cells) in tables { try? change(cells, of: table, in: store) }
            _ = (try? store.profiles(), try? store.pipes(), try? store.callCounts(), try? store.currency())
            _ = try? store.contacts(of: EnteredUser("alice"), at: 0)
            for kind in RecordKind.allCases {
                for record in (try? store.recoverable(kind, at: 0).records) ?? [] {
                    try requireJSON(record.object.text)
                }
                try requirePages(of: kind, in: store)
            }
        }

        private static func change(_ cells: JSONValue, of table: String, in store: SQLiteStore) throws {
            guard case .object(let cells) = cells else { return }
            for (column, value) in cells where (table + column).utf8.allSatisfy({ (0x5F...0x7A).contains($0) }) {
                let literal =
                    switch value {
                    case .number(let digits): digits
                    case .string(let text): "CAST(x'\(Array(text.utf8).hexadecimal)' AS TEXT)"
                    default: value.bytes.map { "x'\($0.hexadecimal)'" } ?? "NULL"
                    }
                try store.file.use { try $0.execute("UPDATE OR IGNORE \"\(table)\" SET \"\(column)\" = \(literal)") }
            }
        }

        private static func requirePages(of kind: RecordKind, in store: SQLiteStore) throws(Violation) {
            var all: [ListedRecord] = []
            try? store.forEachRecord(of: kind) { record in
                all.append(record)
                return true
            }
            for record in all { try requireListable(record) }
            var query = StoreQuery(limit: 1, at: 0)
            for _ in 0...all.count {
                guard let next = try? store.page(of: kind, query).next else { return }
                query.position = next
            }
            throw Violation("the pages of \(all.count) \(kind) do not end")
        }

        private static let cellExamples = [
            #"{"location":{"contact_id":5,"username":"bob","domain":"example.org","expires":9,"q":0.5,"cseq":1,"flags":1}}"#,
            #"{"location":{"last_modified":"2026-01-01 10:00:00","cflags":"0x5 NAT","methods":7,"kv_store":"{\"a\":1}"}}"#,
            #"{"location":{"contact":"sip:a","callid":"c","path":"p","socket":"s","user_agent":"u","attr":{"hex":"ff"}}}"#,
            #"{"dialog":{"dlg_id":7,"callid":"c","state":4,"start_time":1,"timeout":9,"script_flags":"A 0x4","flags":1}}"#,
            #"{"dialog":{"vars":"a#1#b|c#2#1|","profiles":"p#1#v|","from_uri":"f","caller_cseq":"1","module_flags":2}}"#,
            #"{"bin_profiles":{"has_value":1,"value":"v","count":1,"nodes":"{\"1\":2}","time":3},"bin_status":{"time":1,"problem":"p"}}"#,
            #"{"bin_pipes":{"pipe":"p","algorithm":2,"max_rate":1,"flags":1,"count":1,"nodes":"{}","time":3}}"#,
            #"{"version":{"table_name":"location","table_version":1013}}"#,
        ]
    }
#endif

#if Redis
    extension FuzzProperty {
        /// A value in Redis is refused, or yields records that can be listed. A contact that is stored again keeps its fields.
        static let redisStore = FuzzProperty("redis-store", largestInput: 1500, inputs: JSONInputs(valueExamples)) {
            input throws(Violation) in
            let value = RedisValue.normalised(String(decoding: input.array, as: UTF8.self))
            _ = RedisStore.isCurrent(value, at: 1_800_000_000)
            let json = String(value.dropFirst(RedisStore.sortKeyLength))
            if let record = ListedRecord(json: json) { try requireListable(record) }
            if let contact = Contact(stored: json, using: PacketComposer()) {
                let stored = ListedRecord(contact, node: nil).storedText
                try require(Contact(stored: stored, using: PacketComposer()) == contact, "\(stored) reads differently")
            }
            if let dialog = Dialog(stored: json, using: PacketComposer()) {
                try requireListable(ListedRecord(dialog, node: nil))
            }
            guard let object = try? JSONParser.parse(Array(json.utf8)) else { return }
            let counters = [
                RedisCounters.profile(object).map(ClusterRecord.profile), RedisCounters.pipe(object).map { .pipe($0) },
            ]
            for case let counter? in counters { try requireJSON(counter.object.text) }
        }

        private static let valueExamples: [String] = {
            let key = String(repeating: "0", count: RedisStore.sortKeyLength)
            let objects =
                StoredExamples.contacts.map { ListedRecord($0, node: nil).storedText }
                + StoredExamples.dialogs.map { ListedRecord($0, node: nil).storedText }
                + [
                    #"{"profile":"p","value":"v","pipe":"p","algorithm":2,"limit":5,"flags":1,"count":3,"nodes":{"1":3},"time":9}"#
                ]
            return objects.flatMap { object in
                [1, 2].map { RedisValue.text(sortKey: key, object: object, version: $0) }
            }
        }()
    }
#endif

extension FuzzProperty {
    fileprivate static func requireListable(_ record: ListedRecord) throws(Violation) {
        for field in record.fields { _ = record.cell(field.name.description) }
        try requireJSON(record.object.text)
    }

    fileprivate static func requireJSON(_ text: String) throws(Violation) {
        try require((try? JSONParser.parse(Array(text.utf8))) != nil, "invalid JSON: \(text.prefix(2000))")
    }
}

/// The records of a small store.
private enum StoredExamples {
    static let contacts = ["alice", "bob@example.org"].map { name in
        var contact = Contact(AddressOfRecord(name), uri: "sip:a@192.0.2.1", expires: 2_000_000_000)
        contact.branchFlags = name == "alice" ? BranchFlags(names: ["NAT"]) : BranchFlags(bits: 4, names: [])
        return contact
    }

    static let dialogs: [Dialog] = [1, 2].map { (number: Int32) in
        var state = DialogState()
        var texts = TextArena()
        state.hashID = number
        state.callID = texts.add("call\(number)")
        state.variables = texts.add("a#1#b|")
        state.profiles = texts.add("p#1#v|")
        return Dialog(state, texts: texts.bytes, id: UInt64(number))
    }

    static var changes: [RecordChange] {
        let time = ReplicaTime(seconds: 1)
        return zip(1..., contacts).map { .contact(serial: $0, $1) } + zip(1..., dialogs).map { .dialog(serial: $0, $1) }
            + [
                .profile(ProfileRecord(profile: "p", value: "v", total: 3, nodes: [1: 3], time: time)),
                .pipe(
                    PipeRecord(name: "p", algorithm: .red, limit: 5, flags: .bin, total: 1, nodes: [2: 1], time: time)),
            ]
    }
}
