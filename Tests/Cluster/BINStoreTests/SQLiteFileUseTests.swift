#if SQLite
    import BINMessages
    import BINReplica
    import BINWire
    import Foundation
    import SQLiteFile
    import Testing

    @testable import BINStore

    /// A file that servers load, other mirrors open, and readers hold.
    @Suite struct SQLiteFileUseTests {
        private static let empty = Replica(ReplicaConfiguration(release: .newest, seed: 1))

        private static func phone(_ number: Int) -> Contact {
            Contact(AddressOfRecord("user\(number)"), uri: "sip:user\(number)@192.0.2.1", expires: 4_000_000_000)
        }

        /// Returns a call that OpenSIPS 3.6.8 lists in bucket 206 of 256, 462 of 4096, and 16846 of 32768.
        private static func call(bucket: UInt64 = 462, number: UInt64 = 9) throws -> Dialog {
            var (state, texts) = (DialogState(), TextArena())
            (state.callID, state.state) = (texts.add("a84b4c76e66710@pc33"), 4)
            return Dialog(state, texts: texts.bytes, id: bucket << 32 | number)
        }

        private func open(_ path: String, size: Int32?) throws -> SQLiteStore {
            let store = try SQLiteStore(path: path, .writing, names: ScriptNames(dialogHashSize: size))
            try store.beginResync()
            return store
        }

        private func ids(_ store: SQLiteStore, _ table: String = "dialog") throws -> [Int64?] {
            var ids: [Int64?] = []
            try store.forEach(table, "SELECT dlg_id FROM \(table)") { row in
                ids.append(row.integer("dlg_id"))
                return true
            }
            return ids
        }

        // MARK: Hash size

        @Test(arguments: [(1, 0), (256, 206), (300, 206), (4096, 462), (32768, 16846)] as [(Int32, Int64)])
        func `a call has the id of the servers' hash size`(size: Int32, bucket: Int64) throws {
            let file = TemporaryFile()
            let (store, call) = (try open(file.path, size: size), try Self.call())
            try store.write([.dialog(serial: 1, call)])
            #expect(try ids(store) == [bucket << 32 | 9] && store.warnings.isEmpty)
            try store.write([.dialog(serial: 1, Self.call(bucket: UInt64(bucket)))])
            #expect(try ids(store) == [bucket << 32 | 9] && store.warnings.isEmpty)
            try store.repair([.dialogRemoved(serial: 1, callID: call.callID, id: call.id)])
            #expect(try ids(store).isEmpty && ids(store, SweptRows.dialogs).count == 1)
            try store.write([.dialog(serial: 1, call)])
            #expect(try ids(store, SweptRows.dialogs).isEmpty)
        }

        @Test func `a new hash size corrects stored and swept ids, and sweeps nothing`() throws {
            let file = TemporaryFile()
            do {
                let store = try open(file.path, size: nil)
                try store.write([.dialog(serial: 1, Self.call()), .dialog(serial: 2, Self.call(number: 10))])
                try store.repair([.dialogRemoved(serial: 2, callID: "", id: 0)])
                #expect(store.warnings.first?.contains("'dialog-hash-size'") == true)
            }
            let store = try open(file.path, size: 32768)
            #expect(try ids(store) == [16846 << 32 | 9] && ids(store, SweptRows.dialogs) == [16846 << 32 | 10])
            try store.write([.dialog(serial: 1, Self.call())])
            #expect(try store.endResync(of: .dialogs, Self.empty) == 0)
        }

        // MARK: Writers

        @Test func `a second mirror is refused under any name of the file, until the first has ended`() throws {
            let file = TemporaryFile()
            let link = TemporaryFile()
            let first = try SQLiteStore(path: file.path, .writing)
            try first.claim(cluster: 1)
            try FileManager.default.createSymbolicLink(atPath: link.path, withDestinationPath: file.path)
            for path in [file.path, link.path] {
                let second = try SQLiteStore(path: path, .writing)
                let refusal = StoreFailure("\(path): another mirror writes it; stop that one, or name another file")
                #expect(throws: refusal) { try second.claim(cluster: 1) }
                #expect(throws: refusal) { try second.beginResync() }
            }
            try first.write([.contact(serial: 1, Self.phone(1))])
            first.release()
            try SQLiteStore(path: link.path, .writing).claim(cluster: 1)
            try first.claim(cluster: 1)
        }

        @Test func `a database in memory needs no lock`() throws {
            try SQLiteStore(path: ":memory:", .writing).claim(cluster: 1)
        }

        @Test func `the doubled rows of an earlier build are deleted, and cannot be restored`() throws {
            let file = TemporaryFile()
            try SQLiteStore(path: file.path, .writing).write([1, 2].map { .contact(serial: $0, Self.phone(1)) })
            let store = try open(file.path, size: nil)
            #expect(try store.count(of: .contacts, at: 0) == 2)
            try store.write([.contact(serial: 1, Self.phone(1))])
            #expect(try store.endResync(of: .contacts, Self.empty) == 0)
            #expect(try store.recoverable(.contacts, at: 0).records.count == 1)
        }

        // MARK: Log

        @Test func `the log of a small database stays small, and shrinks after a long reader`() throws {
            let file = TemporaryFile()
            let (path, store) = (file.path, try open(file.path, size: nil))
            func logSize() throws -> Int {
                try #require(FileManager.default.attributesOfItem(atPath: path + "-wal")[.size] as? Int)
            }
            /// Writes 16 MB in parts of 0.4 MB.
            func churn() throws {
                for round in 10..<50 {
                    var phone = Self.phone(1)
                    phone.userAgent = String(repeating: "\(round)", count: 200_000)
                    try store.write([.contact(serial: 1, phone)])
                }
            }
            try churn()
            #expect(try logSize() < 5 << 20)
            try SQLiteFile(path: path, .reading, patience: 0).read { database in
                _ = try database.hasTable("location")
                try churn()
            }
            #expect(try logSize() > 12 << 20)
            for _ in 0..<2 { try store.report(problem: nil) }
            #expect(try logSize() <= 4 << 20)
        }
    }
#endif
