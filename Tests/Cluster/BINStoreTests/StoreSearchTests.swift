import BINFormats
import BINMessages
import BINReplica
import Testing

@testable import BINStore

#if SQLite || Redis
    @Suite struct StoreSearchTests {
        private static let now: UInt64 = 1_800_000_000

        /// Returns 300 contacts with a domain, one without, one that has expired, and 50 dialogs.
        private func changes() throws -> [RecordChange] {
            let source = try ReplicatedSource()
            let names = (0..<300).map { "user\($0)@lab.test" } + ["plain", "expired"]
            for name in names {
                var contact = Contact(
                    AddressOfRecord(name), uri: "sip:\(name)@192.0.2.1",
                    expires: name == "expired" ? Self.now - 1 : Self.now + 60)
                contact.callID = "call-of-\(name)"
                contact.lastModified = Self.now - 100
                try source.update(contact)
            }
            for number in 0..<50 { try source.confirm(Int32(number)) }
            return source.takeChanges()
        }

        private func check(_ store: StoreLocation) throws {
            func names(_ records: [ListedRecord]) -> [String] { records.map { $0.cell("aor") }.sorted() }
            func search(_ text: String) throws -> [String] {
                names(try store.page(of: .contacts, StoreQuery(text, limit: 1000, at: Self.now)).records)
            }
            var found: [String] = []
            var position: String?
            repeat {
                let page = try store.page(of: .contacts, StoreQuery(after: position, limit: 40, at: Self.now))
                found += names(page.records)
                position = page.next
            } while position != nil
            #expect(found.count == 301 && Set(found).count == 301 && !found.contains("expired"))
            #expect(try search("SER123") == ["user123@lab.test"])
            #expect(try search("call-of-PLAIN") == ["plain"])
            #expect(try search("%").isEmpty)
            func contacts(_ name: String) throws -> [String] {
                names(try store.contacts(of: EnteredUser(name), at: Self.now))
            }
            for name in ["user7", "user7@lab.test", "sip:User7@LAB.test", "USER7"] {
                #expect(try contacts(name) == ["user7@lab.test"])
            }
            for name in ["plain", "plain@lab.test", "sips:plain"] { #expect(try contacts(name) == ["plain"]) }
            for name in ["user7@other.test", "user", "expired", "*", ""] { #expect(try contacts(name).isEmpty) }
            let dialogs = try store.page(of: .dialogs, StoreQuery("dialog-49", limit: 10, at: Self.now))
            #expect(dialogs.records.map { $0.cell("callid") } == ["dialog-49"] && dialogs.next == nil)
        }

        #if SQLite
            @Test func `records are found in SQLite, in pages and by a part of their texts`() throws {
                let file = TemporaryFile()
                try SQLiteStore(path: file.path, .writing).write(changes())
                try check(.sqlite(path: file.path))
            }
        #endif

        #if Redis
            @Test(.enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
            func `records are found in Redis, in pages and by a part of their texts`() async throws {
                let servers = try await RedisServers(1, cluster: false)
                try await RedisStore(servers.location, name: "one").write(changes())
                try check(.redis(servers.location))
            }
        #endif
    }
#endif
