import BINMessages
import BINReplica
import BINWire
import Testing

@testable import BINStore

#if SQLite
    import SQLiteFile
#endif

@Suite struct StoreCurrencyTests {
    private static let phone = Contact(AddressOfRecord("alice"), uri: "sip:alice@192.0.2.1", expires: 4_000_000_000)

    private func doubt(_ notes: [String: (age: Int64, problem: String?)], sharing: Set<String> = []) -> String? {
        let notes = notes.mapValues { MirrorNote(time: 1000 - $0.age, problem: $0.problem) }
        return StoreCurrency(notes, sharing: sharing, at: 1000)?.doubt
    }

    @Test func `only a recent note makes a store current`() {
        #expect(doubt(["a": (10, nil)]) == nil)
        #expect(doubt(["a": (0, "cut\u{1B}")]) == "cut\u{1B}".printable)
        #expect(doubt(["a": (11, nil)])?.hasPrefix("no mirror has reported since 1970-01-01") == true)
        #expect(doubt(["a": (-11, nil)])?.hasSuffix("a clock is wrong") == true)
        for time in [Int64.min, .max] {
            #expect(StoreCurrency(["a": MirrorNote(time: time)], at: 1000)?.doubt != nil)
        }
    }

    @Test func `of several mirrors, those with a share decide`() {
        #expect(doubt(["a": (1, nil), "b": (0, "cut")], sharing: ["a", "b"]) == "cut")
        #expect(doubt(["a": (1, nil), "b": (0, "cut")], sharing: ["a"]) == nil)
        #expect(doubt(["a": (99, nil), "b": (0, "cut")], sharing: ["a"]) == "cut")
    }

    /// Expects the note just written. On a busy machine, it may be too old by the time it is read.
    private func expectNotes(of store: any MirrorStore, at location: StoreLocation) async throws {
        for (problem, expected) in [
            ("node 2 is silent", StoreCurrency.stale(reason: "node 2 is silent")), (nil, .current),
        ] {
            var found: StoreCurrency?
            for _ in 0..<10 where found != expected {
                try await store.report(problem: problem)
                found = try location.currency()
            }
            #expect(found == expected)
        }
    }

    #if SQLite
        @Test func `a file tells who has written it`() async throws {
            let file = TemporaryFile()
            let (store, location) = (try SQLiteStore(path: file.path, .writing), StoreLocation.sqlite(path: file.path))
            #expect(try location.currency() == .neverWritten)
            try store.write([.contact(serial: 1, Self.phone)])
            #expect(try location.currency() == .unreported)
            try await expectNotes(of: store, at: location)
            try store.file.write { try $0.execute(StoredTables.ownTables.map { "DROP TABLE \($0);" }.joined()) }
            #expect(try location.currency() == .ofServer)
        }
    #endif

    #if Redis
        @Test(.enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
        func `a user who may only read learns who has written to Redis`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let address = servers.addresses[0]
            _ = try RedisServers.ask(address, "ACL SETUSER reader on >pw ~* +@read +@connection")
            _ = try RedisServers.ask(address, "ACL SETUSER narrow on >pw ~contacts:* +@read +@connection")
            let location = try StoreLocation(url: "redis://reader:pw@\(address)")
            #expect(try location.currency() == .neverWritten)
            let store = try RedisStore(servers.location, name: "1-9")
            try await store.write([.contact(serial: 1, Self.phone)])
            #expect(try location.currency() == .unreported)
            _ = try RedisServers.ask(address, #"HSET opensips-bin:status foreign {"time":"now"}"#)
            try await expectNotes(of: store, at: location)
            #expect(try StoreLocation(url: "redis://\(address)?prefix=typo:").currency() == .neverWritten)
            let narrow = try StoreLocation(url: "redis://narrow:pw@\(address)").currency()
            #expect(narrow.doubt?.hasPrefix("cannot read the key opensips-bin:status") == true)
        }
    #endif
}
