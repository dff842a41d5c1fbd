import Scheduling

#if Redis
    import BINMessages
    import BINReplica
    import BINWire
    import Testing

    @testable import BINStore

    /// Redis with settings that change how a client finds it, or what it keeps.
    @Suite(.serialized, .enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
    struct RedisSettingsTests {
        private static func phone(_ number: Int) -> Contact {
            Contact(AddressOfRecord("user\(number)"), uri: "sip:user\(number)@192.0.2.1", expires: 4_000_000_000)
        }

        private func store(_ url: String) throws -> RedisStore {
            try RedisStore(#require(RedisLocation(url: url)), name: "1-9")
        }

        private func failure(_ url: String) throws -> String {
            try #require(throws: StoreFailure.self) { try store(url) }.description
        }

        @Test(arguments: [
            ("requirepass s3ntinel", "sentinel-password=s3ntinel"),
            ("user default off\nuser watch on >s3ntinel +@all", "sentinel-user=watch&sentinel-password=s3ntinel"),
        ])
        func `the Sentinels can have a login of their own`(settings: String, options: String) async throws {
            var login = RedisLogin()
            login.password = "d4ta"
            let servers = try await RedisServers(1, cluster: false, login: login)
            let sentinel = try await servers.startSentinel("sentinel auth-pass main d4ta\n\(settings)")
            try await store("redis://d4ta@\(sentinel)/2?\(options)").write([.contact(serial: 1, Self.phone(1))])
            // A URL with a Sentinel password also works for a plain server.
            #expect(
                try await store("redis://d4ta@\(servers.addresses[0])/2?\(options)").count(of: .contacts, at: 0) == 1)
            for url in ["\(sentinel)", "d4ta@\(sentinel)", "d4ta@\(sentinel)?sentinel-password=wr0ng"] {
                let text = try failure("redis://\(url)")
                #expect(text.contains("this Sentinel needs its own login"), "\(text)")
                #expect(!text.contains("d4ta") && !text.contains("wr0ng"))
            }
        }

        @Test func `a primary that refuses the password of its Sentinels is named`() async throws {
            var login = RedisLogin()
            login.password = "d4ta"
            let servers = try await RedisServers(1, cluster: false, login: login)
            let sentinel = try await servers.startSentinel("requirepass s3ntinel")
            #expect(try failure("redis://s3ntinel@\(sentinel)").contains("\(servers.addresses[0]): the primary needs"))
        }

        @Test(arguments: ["unknown-endpoint", "hostname"])
        func `the nodes of a cluster are found without their endpoints`(type: String) async throws {
            let servers = try await RedisServers(6, cluster: true)
            try await servers.join()
            for address in servers.addresses {
                let reply = try RedisServers.ask(address, "CONFIG SET cluster-preferred-endpoint-type \(type)")
                try #require(reply.string == "OK")
            }
            let store = try store("redis://\(servers.addresses[0])")
            try await store.write((0..<60).map { .contact(serial: UInt64($0), Self.phone($0)) })
            #expect(try await store.count(of: .contacts, at: 0) == 60)
        }

        @Test func `evicted records are written again, and the store has a problem until they stay`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let address = servers.addresses[0]
            _ = try RedisServers.ask(address, "CONFIG SET maxmemory 100mb maxmemory-policy volatile-ttl")
            var copy = ExactCopy(release: .newest)
            copy.insert(.contact(Self.phone(1)))
            let replica = copy.replica
            let store = try store("redis://\(address)")
            try await store.claim(cluster: 1)
            try await store.beginResync()
            #expect(await store.warnings.first?.contains("maxmemory-policy is volatile-ttl") == true)
            try await store.write([.contact(serial: 1, Self.phone(1))])
            _ = try RedisServers.ask(address, "CONFIG SET maxmemory 1")
            // The marks of the version and of the cluster have no lifetime.
            try await RedisServers.wait { try RedisServers.ask(address, "DBSIZE").integer == 2 }
            _ = try RedisServers.ask(address, "CONFIG SET maxmemory 100mb")
            #expect(try await store.count(of: .contacts, at: 0) == 0)
            let records = try await store.maintain { replica }
            #expect(await store.problem?.contains("evicts keys") == true)
            try await store.repair(records)
            _ = try await store.maintain { replica }
            #expect(await store.problem == nil)
            #expect(try await store.count(of: .contacts, at: 0) == 1)
        }

        @Test func `a server that keeps evicting gets one rewrite per pause, and stays in doubt`() {
            var evictions = RedisEvictions()
            let (server, start) = (HostAndPort("a", 1), TimePoint.now)
            let steps: [(second: Int, count: Int, isDue: Bool, hasProblem: Bool)] = [
                (0, 7, false, false), (1, 8, true, true), (2, 9, false, true), (10, 9, false, true),
                (11, 9, true, true), (12, 9, false, false),
            ]
            for step in steps {
                evictions.note(["evicted_keys": "\(step.count)"], of: server, isRestarted: false)
                let due = evictions.takeDue(at: start + .seconds(step.second))
                #expect(due == (step.isDue ? [server] : []) && (evictions.problem != nil) == step.hasProblem, "\(step)")
            }
            evictions.note(["evicted_keys": "0"], of: server, isRestarted: true)
            #expect(evictions.takeDue(at: start + .seconds(99)).isEmpty && evictions.warning == nil)
        }

        @Test func `a user who cannot see evictions is warned`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            _ = try RedisServers.ask(servers.addresses[0], "ACL SETUSER writer on >pw ~* +@all -info")
            for (login, count) in [("", 0), ("writer:pw@", 1)] {
                let store = try store("redis://\(login)\(servers.addresses[0])")
                try await store.beginResync()
                #expect(await store.warnings.filter { $0.contains("+info") }.count == count)
                #expect(await store.warnings.count == count)
            }
        }
    }
#endif
