#if Redis
    import BINMessages
    import BINReplica
    import Testing

    @testable import BINStore

    /// Two mirrors of one Redis store, while the records are divided between them.
    @Suite(.serialized, .enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
    struct RedisHandoverTests {
        private static let replica = ExactCopy(release: .newest).replica

        /// Returns a change for each of twenty phones.
        private func changes(cseq: Int32, removes: Bool = false) -> [RecordChange] {
            (0..<20).map { (number: UInt64) in
                var phone = Contact(AddressOfRecord("user\(number)"), uri: "sip:192.0.2.1", expires: 4_000_000_000)
                phone.cseq = cseq
                return removes ? .contactRemoved(serial: number, phone) : .contact(serial: number, phone)
            }
        }

        private func mirror(_ name: String, of servers: RedisServers) async throws -> RedisStore {
            let store = try RedisStore(#require(RedisLocation(url: "redis://\(servers.addresses[0])")), name: name)
            try await store.claim(cluster: 1)
            try await store.beginResync()
            _ = try await store.maintain { Self.replica }
            return store
        }

        @Test(arguments: [false, true])
        func `a late write of the former owner does not stay in the store`(removes: Bool) async throws {
            let servers = try await RedisServers(1, cluster: false)
            let former = try await mirror("1-9", of: servers)
            let later = changes(cseq: 2, removes: removes)
            try await mirror("1-10", of: servers).write(later)
            try await former.repair(changes(cseq: 1))
            _ = try await former.maintain { Self.replica }
            try await former.write(later)
            #expect(try await former.contacts(at: 0).map(\.cseq) == (removes ? [] : Array(repeating: 2, count: 20)))
        }

        @Test func `the former owner overwrites nothing newer, and then keeps to its share`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let former = try await mirror("1-9", of: servers)
            try await former.write(changes(cseq: 2))
            // This registration does not end, however slowly the test runs.
            _ = try RedisServers.ask(servers.addresses[0], "ZADD mirrors 99999999999 1-10")
            _ = try await former.maintain { Self.replica }
            try await former.repair(changes(cseq: 1))
            try await former.write(changes(cseq: 1))
            for _ in 0..<RedisStore.handoverRounds { _ = try await former.maintain { Self.replica } }
            try await former.write(changes(cseq: 3))
            let stored = try await former.contacts(at: 0)
            #expect(Set(stored.map(\.cseq)) == [2, 3])
            for phone in stored {
                #expect((phone.cseq == 3) == (RedisStore.owner(of: phone.aor.name, among: ["1-10", "1-9"]) == "1-9"))
            }
        }
    }
#endif
