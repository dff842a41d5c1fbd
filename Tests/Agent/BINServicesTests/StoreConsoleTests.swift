#if SQLite
    import BINWire
    import BINMessages
    import BINReplica
    import BINStore
    import BINFormats
    import Foundation
    import Testing

    @testable import BINServices
    @testable import BINWeb

    @Suite struct StoreConsoleTests {
        /// Creates a store with two contacts and a pipe, and calls `body` with its console.
        private func withStore(_ body: (ConsoleSite) async throws -> Void) async throws {
            let path = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).db").path
            defer { for suffix in ["", "-wal", "-shm"] { try? FileManager.default.removeItem(atPath: path + suffix) } }
            func contact(_ serial: UInt64, _ name: String) -> RecordChange {
                let contact = Contact(AddressOfRecord(name), uri: "sip:\(name)@192.0.2.1", expires: 4_000_000_000)
                return .contact(serial: serial, contact)
            }
            let pipe = PipeRecord(
                name: "gw", algorithm: .slidingWindow, limit: 5, flags: .bin, total: 3, nodes: [1: 3],
                time: ReplicaTime(seconds: 1_800_000_000))
            try SQLiteStore(path: path, .writing).write([contact(1, "alice"), contact(2, "bob"), .pipe(pipe)])
            try await body(ConsoleSite(StoreConsole(.sqlite(path: path))))
        }

        @Test func `the answers from a store have the form that openapi json describes`() async throws {
            try await withStore { site in
                let schemas = Schemas(document: try #require(try await site.get("/openapi.json").json))
                let expected = [
                    ("contacts", "Contacts"), ("contacts/alice", "Contacts"), ("dialogs", "Dialogs"),
                    ("profiles", "Profiles"), ("pipes", "Pipes"), ("pipes/gw", "Pipes"),
                ]
                for (path, schema) in expected {
                    let (status, json, text) = try await site.get("/v1/\(path)")
                    #expect(status == 200, "\(path): \(text)")
                    #expect(json?["stale"]?.string?.hasPrefix("no mirror has reported") == true, "\(path)")
                    let reference = JSONValue.object([("$ref", .string(schema))])
                    #expect(schemas.faults(try #require(json), reference) == [], "\(path)")
                }
                let page = try #require(try await site.get("/v1/contacts?limit=1").json)
                let next = try #require(page["next"]?.string)
                let last = try await site.get("/v1/contacts?limit=1&after=\(RequestTarget.encode(next))").json
                let found = [page, last].flatMap { $0?["contacts"]?.array ?? [] }.compactMap { $0["aor"]?.string }
                #expect(found.sorted() == ["alice", "bob"] && last?["next"] == .null)
            }
        }

        @Test func `a store says what it does not know, and its page hides these parts`() async throws {
            try await withStore { site in
                let targets: [(String, UInt)] = [
                    ("nodes", 404), ("findings", 404), ("counts", 404), ("story?aor=alice", 404),
                    ("contacts?at=0", 400),
                    ("contacts/carol", 404),
                ]
                for (target, status) in targets {
                    let answer = try await site.get("/v1/\(target)")
                    #expect(answer.status == status && answer.json?["error"]?.string?.isEmpty == false, "\(target)")
                }
                #expect(try await site.get("/v1/contacts/carol").text.contains("but the store may be stale"))
                let page = try await site.get("/").text
                #expect(page.contains("<body class=\"store\">"))
            }
        }
    }
#endif
