#if SQLite && Redis
    import BINMessages
    import BINReplica
    import BINFormats
    import BINWire
    import Foundation
    import SQLiteFile
    import TestSupport
    import Testing

    @testable import BINStore

    /// What both stores do for a follower.
    @Suite(.serialized, .enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
    struct MirrorStoreTests {
        private static let now: UInt64 = 1_700_000_000
        private static let binary: [UInt8] = [0xFF, 0, 0xC3, 0x7C, 0x23, 0x80]
        private static let empty = Replica(ReplicaConfiguration(release: .newest, seed: 1))

        private static func phone(_ name: String = "alice", cseq: Int32 = 5) -> Contact {
            var contact = Contact(AddressOfRecord(name), uri: "sip:\(name)@192.0.2.1", expires: 2_000_000_000)
            (contact.callID, contact.cseq, contact.lastModified) = ("call", cseq, now)
            contact.id = contact.sentID
            return contact
        }

        private static func call(flags: Int32 = 0, variables: String = "", profiles: String = "") throws -> Dialog {
            var (state, texts) = (DialogState(), TextArena())
            (state.callID, state.fromURI) = (texts.add("call"), texts.add([0x73, 0xE9]))
            (state.state, state.startTime, state.timeout, state.userFlags) = (4, 1_600_000_000, 2_000_000_000, flags)
            state.variables = texts.add(DialogText.write([.init(name: [0x61], value: binary)], .typed) + variables.utf8)
            state.profiles = texts.add("tenant/b#1#acme|" + profiles)
            return Dialog(state, texts: texts.bytes, id: DialogIDs.id(9, callID: Array("call".utf8), buckets: 4096))
        }

        /// Calls `body` with a function that opens the same store each time.
        private func withStore(_ isRedis: Bool, _ body: (() throws -> any MirrorStore) async throws -> Void)
            async throws
        {
            let file = TemporaryFile()
            let servers = try await RedisServers(isRedis ? 1 : 0, cluster: false)
            let path = file.path
            try await body {
                if isRedis {
                    try RedisStore(servers.location, name: "1-9")
                } else {
                    try SQLiteStore(path: path, .writing)
                }
            }
            _ = consume file
        }

        private func started(_ store: any MirrorStore) async throws -> any MirrorStore {
            try await store.claim(cluster: 1)
            try await store.beginResync()
            _ = try await store.maintain { Self.empty }
            return store
        }

        private func recoverable(_ store: any MirrorStore) async throws -> [ClusterRecord] {
            try await store.recoverable(.contacts, at: Self.now).records
                + store.recoverable(.dialogs, at: Self.now).records
        }

        @Test(arguments: [false, true])
        func `swept records keep all their bytes until they expire`(isRedis: Bool) async throws {
            try await withStore(isRedis) { open in
                var phone = Self.phone(String(wire: [0x61, 0xE9]))
                phone.userAgent = String(wire: [0xFF, 0x41])
                let call = try Self.call(flags: 5)
                try await started(open()).write([.contact(serial: 1, phone), .dialog(serial: 2, call)])
                let store = try await started(open())
                for kind in RecordKind.allCases {
                    #expect(try await store.endResync(of: kind, Self.empty) == 1)
                    #expect(try await store.count(of: kind, at: 0) == 0)
                }
                #expect(try await recoverable(store) == [.contact(phone), .dialog(call)])
                try await store.discardSwept(.dialogs, at: Self.now, oldestCall: 1_600_000_000)
                try await store.discardSwept(.contacts, at: Self.now, oldestCall: 0)
                #expect(try await recoverable(store) == [.contact(phone)])
                try await store.discardSwept(.contacts, at: 2_000_000_000, oldestCall: 0)
                #expect(try await recoverable(store).isEmpty)
            }
        }

        @Test(arguments: [false, true])
        func `Booleans, unknown types and unreadable key-values are stored unchanged`(isRedis: Bool) async throws {
            for variables in ["b#3#1|", "b#3#1|c#4#new|d#1#x|"] {
                try await withStore(isRedis) { open in
                    var phone = Self.phone()
                    phone.keyValues = KeyValues(received: Array(#"{"a":[1],"_st":"vip"}"#.utf8).span.bytes)
                    let call = try Self.call(variables: variables)
                    let store = try await started(open())
                    try await store.write([.contact(serial: 1, phone), .dialog(serial: 2, call)])
                    #expect(try await recoverable(store) == [.contact(phone), .dialog(call)])
                }
            }
        }

        @Test(arguments: [false, true])
        func `a call with damaged texts is stored and counted, but not restored`(isRedis: Bool) async throws {
            try await withStore(isRedis) { open in
                let store = try await started(open())
                let call = try Self.call(variables: "b#1#cut", profiles: "p#4#x|")
                try await store.write([.dialog(serial: 1, call)])
                #expect(try await store.count(of: .dialogs, at: 0) == 1)
                let found = try await store.recoverable(.dialogs, at: Self.now)
                #expect(found.records.isEmpty && found.damaged == 1)
                let stored = ListedRecord(call, node: nil).storedText
                #expect(Dialog(stored: stored, using: PacketComposer()) == call)
                #expect(ListedRecord(json: stored)?.hasUnreadableText == true)
            }
        }

        @Test(arguments: [false, true])
        func `a swept phone that returns and leaves cannot be restored`(isRedis: Bool) async throws {
            try await withStore(isRedis) { open in
                let store = try await started(open())
                try await store.write([.contact(serial: 1, Self.phone())])
                try await store.repair([.contactRemoved(serial: 1, Self.phone())])
                #expect(try await recoverable(store).count == 1)
                var again = Self.phone()
                again.callID = "other"
                try await store.write([.contact(serial: 2, again)])
                try await store.write([.contactRemoved(serial: 2, again)])
                #expect(try await recoverable(store).isEmpty)
            }
        }

        @Test(arguments: [false, true])
        func `a repair stores the version of the servers, even an older or a removed one`(isRedis: Bool) async throws {
            try await withStore(isRedis) { open in
                let store = try await started(open())
                try await store.write([.contact(serial: 1, Self.phone()), .contact(serial: 2, Self.phone("bob"))])
                try await store.write([.contactRemoved(serial: 2, Self.phone("bob"))])
                _ = try await store.maintain { Self.empty }
                try await store.repair([
                    .contact(serial: 1, Self.phone(cseq: 2)), .contact(serial: 2, Self.phone("bob")),
                ])
                #expect(try await Set(store.contacts(at: Self.now)) == [Self.phone(cseq: 2), Self.phone("bob")])
            }
        }

        @Test(arguments: [false, true])
        func `the store of another cluster is refused`(isRedis: Bool) async throws {
            try await withStore(isRedis) { open in
                try await started(open()).write([.contact(serial: 1, Self.phone())])
                let failure = await #expect(throws: StoreFailure.self) { try await open().claim(cluster: 2) }
                #expect(failure?.description.contains("mirrors cluster 1, not cluster 2") == true)
                try await open().claim(cluster: 1)
            }
        }

        @Test func `a restored call has the tag of its socket`() throws {
            var call = try Self.call()
            call.replace(\.caller.socket, by: "udp:192.0.2.9:5060")
            let restored = ScriptNames(sockets: ["udp:phones": "udp:192.0.2.9:5060"]).replicated(call)
            #expect([restored.text(\.caller.socket), restored.callID] == ["udp:phones", "call"])
        }

        // MARK: SQLite

        @Test func `a file without records goes to the next cluster`() async throws {
            try await withStore(false) { open in
                try await open().claim(cluster: 2)
                try await started(open()).write([.contact(serial: 1, Self.phone())])
                await #expect(throws: StoreFailure.self) { try await open().claim(cluster: 2) }
            }
        }

        private func text(_ sql: String, in store: SQLiteStore) throws -> String {
            var text = ""
            try store.forEach("version", "SELECT (\(sql)) || '' AS text") { row in
                text = row.text("text")
                return false
            }
            return text
        }

        @Test func `rows have the names that servers load, and a missing name is reported`() throws {
            var phone = Self.phone()
            (phone.branchFlags, phone.socket) = (BranchFlags(bits: 5), "udp:phones")
            let changes: [RecordChange] = [.contact(serial: 1, phone), .dialog(serial: 2, try Self.call(flags: 2))]
            let names = ScriptNames(
                branchFlags: ["NAT", "PING", "OPEN"], dialogFlags: ["FREE", "BILLED"],
                sockets: ["udp:phones": "udp:192.0.2.9:5060"], dialogHashSize: 4096)
            let file = TemporaryFile()
            let other = TemporaryFile()
            let store = try SQLiteStore(path: file.path, .writing, names: names)
            try store.write(changes)
            #expect(
                try text("SELECT cflags || '/' || socket FROM location", in: store) == "0x5 NAT OPEN/udp:192.0.2.9:5060"
            )
            #expect(try text("SELECT script_flags || typeof(vars) FROM dialog", in: store) == "BILLEDblob")
            #expect(store.warnings.isEmpty)
            #expect(try store.contacts(at: 0).map(names.replicated).map(\.socket) == ["udp:phones"])
            #expect(try store.recoverable(.dialogs, at: 0).records == [.dialog(Self.call(flags: 2))])
            let unnamed = try SQLiteStore(path: other.path, .writing)
            try unnamed.write(changes)
            #expect(unnamed.warnings.count == 4)
        }

        @Test(arguments: [
            (Release(3, 0, 0), "10 integer tenant/b#acme|"), (Release(3, 3, 0), "11 integer tenant/b#acme|"),
        ])
        func `the table of dialogs has the form of the oldest server`(release: Release, form: String) throws {
            let file = TemporaryFile()
            let store = try SQLiteStore(path: file.path, .writing)
            let sql = """
                SELECT table_version || ' ' || typeof(script_flags) || ' ' || profiles FROM version, dialog
                WHERE table_name = 'dialog'
                """
            try store.write([.dialog(serial: 1, Self.call(flags: 2))])
            try store.adapt(to: [.all, ReleaseSet(release), ReleaseSet(.newest)], dialogBuckets: nil)
            #expect(try text(sql, in: store) == form)
            try SQLiteStore(path: file.path, .writing).adapt(to: [ReleaseSet(.newest)], dialogBuckets: nil)
            #expect(try text(sql, in: store) == "12 text tenant/b#1#acme|")
            #expect(try store.recoverable(.dialogs, at: 0).records == [.dialog(Self.call(flags: 2))])
        }

        @Test func `calls get the ids of the size that a server has shown, and keep them after a restart`() throws {
            let file = TemporaryFile()
            let call = try Self.call()
            let callID = Array(call.bytes(call.state.callID))
            let sql = "SELECT group_concat(dlg_id >> 32) FROM dialog"
            let bucket = "\(KeyHash.hash(callID.span.bytes) & (1 << 20 - 1))"
            do {
                let store = try SQLiteStore(path: file.path, .writing)
                try store.write([.dialog(serial: 1, call)])
                try store.adapt(to: [], dialogBuckets: 1 << 20)
                #expect(try text(sql, in: store) == bucket)
                try store.write([.dialog(serial: 1, call)])
                #expect(try text(sql, in: store) == bucket)
            }
            let store = try SQLiteStore(path: file.path, .writing)
            try store.beginResync()
            try store.write([.dialog(serial: 1, call)])
            #expect(try text(sql, in: store) == bucket)
        }

        @Test func `a call whose variables an earlier build damaged is not given to a server`() throws {
            let file = TemporaryFile()
            let store = try SQLiteStore(path: file.path, .writing)
            try store.write([.dialog(serial: 1, Self.call())])
            try store.file.write { try $0.execute("UPDATE dialog SET vars = 'a#1#\u{FFFD}|'") }
            let found = try store.recoverable(.dialogs, at: 0)
            #expect(found.records.isEmpty && found.damaged == 1)
        }

        // MARK: Redis

        @Test func `a new Call-ID and a removal in one batch leave nothing`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let store = try RedisStore(servers.location, name: "one")
            var again = Self.phone(cseq: 1)
            again.callID = "other"
            try await store.write([.contact(serial: 1, Self.phone())])
            try await store.write([.contactRemoved(serial: 1, again)])
            #expect(try await store.count(of: .contacts, at: 0) == 0)
        }

        @Test func `prefixes and databases keep clusters apart, and a user may only read`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let address = servers.addresses[0]
            _ = try RedisServers.ask(address, "ACL SETUSER reader on >pw ~* +@read +@connection")
            _ = try RedisServers.ask(address, "ACL SETUSER writer on >pw ~* +@read +@write +@scripting +@connection")
            let places = ["", "/3", "?prefix=b:", "/3?prefix=b:"]
            for (number, place) in places.enumerated() {
                let store = try RedisStore(
                    #require(RedisLocation(url: "redis://writer:pw@\(address)\(place)")), name: "m")
                #expect(try await !store.isUsed())
                try await store.claim(cluster: Int32(number + 1))
                _ = try await store.maintain { Self.empty }
                #expect(try await store.endResync(of: .contacts, Self.empty) == 0)
                try await store.write([.contact(serial: 1, Self.phone("user\(number)"))])
            }
            for (number, place) in places.enumerated() {
                var users: [String] = []
                try StoreLocation.redis(#require(RedisLocation(url: "redis://reader:pw@\(address)\(place)")))
                    .forEachContact {
                        users.append($0.cell("aor"))
                        return true
                    }
                #expect(users == ["user\(number)"])
            }
        }

        @Test(arguments: [false, true])
        func `a store follows a switchover, and asks for all records again`(usesSentinel: Bool) async throws {
            let servers = try await RedisServers(2, cluster: false)
            let (first, second) = (servers.addresses[0], servers.addresses[1])
            _ = try RedisServers.ask(first, "CONFIG SET repl-diskless-sync-delay 0")
            _ = try RedisServers.ask(second, "REPLICAOF 127.0.0.1 \(first.port)")
            let location = usesSentinel ? RedisLocation([try await servers.startSentinel()]) : servers.location
            let store = try await started(RedisStore(location, name: "1-9"))
            try await store.write([.contact(serial: 1, Self.phone())])
            try await RedisServers.wait {
                try RedisServers.ask(second, "EXISTS contacts:{location/alice}").integer == 1
            }
            _ = try RedisServers.ask(second, "REPLICAOF NO ONE")
            _ = try RedisServers.ask(first, "REPLICAOF 127.0.0.1 \(second.port)")
            if usesSentinel {
                _ = try RedisServers.ask(location.servers[0], "SENTINEL REMOVE main")
                _ = try RedisServers.ask(location.servers[0], "SENTINEL MONITOR main 127.0.0.1 \(second.port) 1")
            }
            try await store.write([.contact(serial: 2, Self.phone("bob"))])
            #expect(try RedisServers.ask(second, "EXISTS contacts:{location/bob}").integer == 1)
            #expect(await store.mayLackRecords)
        }

        @Test(arguments: [
            "redis://host/x", "redis://host/-1", "redis://host?prefix={a}", "redis://host?prefix=", "redis://host?db=1",
        ])
        func `a wrong database or option is refused`(url: String) { #expect(RedisLocation(url: url) == nil) }
    }
#endif
