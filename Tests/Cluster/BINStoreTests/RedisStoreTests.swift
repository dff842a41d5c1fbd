#if Redis
    import BINMessages
    import BINMirror
    import BINReplica
    import BINWire
    import Foundation
    import OpenSIPSBIN
    import Synchronization
    import TestSupport
    import Testing

    @testable import BINStore

    extension [RecordChange] {
        /// Writes these changes. There must be fewer than the 80 counters, because the mirrors share the work.
        fileprivate func write(to store: RedisStore) async throws {
            #expect((1..<80).contains(count))
            try await store.write(self)
        }
    }

    @Suite(.serialized, .enabled(if: RedisServers.areInstalled, "redis-server is not installed"))
    struct RedisStoreTests {
        private static func contact(_ number: Int, cseq: Int32 = 1, modified: UInt64 = 1_700_000_000) -> Contact {
            var contact = Contact(
                AddressOfRecord("user\(number)"), uri: "sip:user\(number)@10.0.0.1", expires: 2_000_000_000)
            contact.callID = "call-\(number)"
            contact.cseq = cseq
            contact.lastModified = modified
            contact.userAgent = "Téléphone {\(number)}"
            return contact
        }

        /// Returns the URI, Call-ID and CSeq of each stored contact, by table and address of record.
        private static func held(_ location: RedisLocation) throws -> [String: Set<String>] {
            var held: [String: Set<String>] = [:]
            var reader = try RedisReader(location)
            try reader.forEach(.contacts) { json in
                let object = (try? JSONSerialization.jsonObject(with: Data(json.utf8))) as? [String: Any] ?? [:]
                func text(_ name: String) -> String { "\(object[name] ?? "?")" }
                held["\(text("domain"))/\(text("aor"))", default: []].insert(
                    "\(text("contact"))\n\(text("callid")) \(text("cseq"))")
                return true
            }
            return held
        }

        private static func held(_ records: [ClusterRecord]) -> [String: Set<String>] {
            var held: [String: Set<String>] = [:]
            for case .contact(let contact) in records {
                held["location/\(contact.aor.name)", default: []].insert(
                    "\(contact.uri)\n\(contact.callID) \(contact.cseq)")
            }
            return held
        }

        @Test func `the slot of a key equals that of Redis Cluster`() {
            // Examples from the specification of Redis Cluster.
            #expect(RedisCluster.slot(of: "123456789") == 0x31C3)
            #expect(RedisCluster.slot(of: "{user1000}.following") == RedisCluster.slot(of: "{user1000}.followers"))
            #expect(RedisCluster.slot(of: "foo{}{bar}") == RedisCluster.slot(of: "foo{}{bar}"))
            #expect(RedisCluster.slot(of: "foo{{bar}}zap") == RedisCluster.slot(of: "{bar"))
        }

        @Test func `a late packet does not replace a newer contact or restore a deleted one`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let store = try RedisStore(servers.location, name: "one")
            try await store.write([.contact(serial: 1, Self.contact(1, cseq: 5))])
            try await store.write([.contact(serial: 1, Self.contact(1, cseq: 4))])
            #expect(try Self.held(servers.location) == ["location/user1": ["sip:user1@10.0.0.1\ncall-1 5"]])
            try await store.write([.contactRemoved(serial: 1, Self.contact(1, cseq: 4))])
            #expect(try Self.held(servers.location).count == 1)
            try await store.write([.contactRemoved(serial: 1, Self.contact(1, cseq: 5))])
            try await store.write([.contact(serial: 2, Self.contact(1, cseq: 5))])
            #expect(try Self.held(servers.location).isEmpty)
            try await store.write([.contact(serial: 3, Self.contact(1, cseq: 6))])
            #expect(try Self.held(servers.location) == ["location/user1": ["sip:user1@10.0.0.1\ncall-1 6"]])
        }

        @Test func `if two writers write in any order, the newest state remains`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let store = try RedisStore(servers.location, name: "one")
            var random = SeededRandom.printed()
            for number in 0..<40 {
                var states: [RecordChange] = (1...6).map { .contact(serial: 1, Self.contact(number, cseq: Int32($0))) }
                states.append(.contactRemoved(serial: 1, Self.contact(number, cseq: 3)))
                if number % 2 == 0 { states.append(.contactRemoved(serial: 1, Self.contact(number, cseq: 6))) }
                for state in states.shuffled(using: &random) { try await store.write([state]) }
            }
            let held = try Self.held(servers.location)
            #expect(held.count == 20)
            #expect(held.allSatisfy { key, fields in fields.allSatisfy { $0.hasSuffix(" 6") } })
        }

        @Test func `a contact that is registered again with another Call-ID remains one contact`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let store = try RedisStore(servers.location, name: "one")
            try await store.write([.contact(serial: 1, Self.contact(1))])
            var again = Self.contact(1, modified: 1_700_000_100)
            again.callID = "other"
            try await store.write([.contact(serial: 1, again)])
            #expect(try Self.held(servers.location) == ["location/user1": ["sip:user1@10.0.0.1\nother 1"]])
        }

        @Test func `after a restart, contacts that the cluster no longer has are removed`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            do {
                let store = try RedisStore(servers.location, name: "one")
                try await store.write((0..<100).map { .contact(serial: UInt64($0), Self.contact($0)) })
            }
            let source = try ReplicatedSource()
            for number in 0..<60 { try source.update(Self.contact(number, cseq: 2)) }
            let store = try RedisStore(servers.location, name: "one")
            try await store.beginResync()
            try await store.write(source.takeChanges())
            #expect(try await store.endResync(of: .contacts, source.snapshot()) == 40)
            #expect(try Self.held(servers.location) == Self.held(source.snapshot().records(of: .contact)))
        }

        @Test func `dialogs are stored, and after a restart those that ended are removed`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            func listed() throws -> Set<String> {
                var reader = try RedisReader(servers.location)
                var found: Set<String> = []
                try reader.forEach(.dialogs) { json in
                    let object = try? JSONSerialization.jsonObject(with: Data(json.utf8)) as? [String: Any]
                    found.insert(object?["callid"] as? String ?? "none")
                    return true
                }
                return found
            }
            for (numbers, gone) in [(0..<50, 0), (30..<60, 30)] as [(Range<Int32>, Int)] {
                let source = try ReplicatedSource()
                for number in numbers { try source.confirm(number) }
                let store = try RedisStore(servers.location, name: "one")
                try await store.beginResync()
                try await store.write(source.takeChanges())
                #expect(try await store.endResync(of: .dialogs, source.snapshot()) == gone)
                #expect(try listed() == Set(numbers.map { "dialog-\($0)" }))
            }
        }

        @Test func `addresses of record may contain characters that have a meaning in keys`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let source = try ReplicatedSource()
            for (number, name) in ["x}y", "x%7Dy", "x%257Dy", "%", "{}", "}{", "a/b", "a%2Fb"].enumerated() {
                var contact = Self.contact(number)
                contact.aor = AddressOfRecord(name, domain: contact.aor.domain)
                try source.update(contact)
            }
            let store = try RedisStore(servers.location, name: "one")
            try await store.beginResync()
            try await store.write(source.takeChanges())
            #expect(try await store.endResync(of: .contacts, source.snapshot()) == 0)
            #expect(try Self.held(servers.location) == Self.held(source.snapshot().records(of: .contact)))
            #expect(try Self.held(servers.location).count == 8)
        }

        @Test func `a reader gets each contact once, and then fails for entries that no mirror wrote`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let store = try RedisStore(servers.location, name: "one")
            try await store.write((0..<3000).map { .contact(serial: UInt64($0), Self.contact($0)) })
            for command in ["SET contacts:{x} 1", "HSET contacts:{y} f short", "HSET dialogs:{z} f short"] {
                _ = try RedisServers.ask(servers.addresses[0], command)
            }
            var reader = try RedisReader(servers.location)
            var found: [String] = []
            #expect(throws: StoreFailure.self) {
                try reader.forEach(.contacts) { json in
                    let object = try? JSONSerialization.jsonObject(with: Data(json.utf8)) as? [String: Any]
                    found.append(object?["aor"] as? String ?? "none")
                    return true
                }
            }
            #expect(found.count == 3000)
            #expect(Set(found) == Set((0..<3000).map { "user\($0)" }))
            var first = 0
            try reader.forEach(.contacts) { _ in
                first += 1
                return false
            }
            #expect(first == 1)
            #expect(throws: StoreFailure.self) {
                try reader.forEach(.dialogs) { _ in
                    Issue.record("unexpected dialog")
                    return true
                }
            }
        }

        @Test func `the key of a listed contact expires an hour after the contact`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            var listed = Self.contact(1, modified: 0)
            listed.expires = UInt64(Date().timeIntervalSince1970) + 600
            try await RedisStore(servers.location, name: "one").write([.contact(serial: 1, listed)])
            let left = try RedisServers.ask(servers.addresses[0], "TTL contacts:{location/user1}").integer ?? 0
            #expect((3600...4200).contains(left))
        }

        @Test func `the newest counters remain, and those not refreshed for a minute are skipped`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let store = try RedisStore(servers.location, name: "one")
            func time(_ seconds: UInt64) -> ReplicaTime { ReplicaTime(seconds: 1_700_000_000 + seconds) }
            func profile(_ value: String?, _ total: Int, _ seconds: UInt64) -> ProfileRecord {
                ProfileRecord(profile: "a}b", value: value, total: total, nodes: [2: total], time: time(seconds))
            }
            func pipe(_ total: Int, _ seconds: UInt64) -> PipeRecord {
                PipeRecord(
                    name: "gw", algorithm: .slidingWindow, limit: 5, flags: .bin, total: total, nodes: [-2: total],
                    time: time(seconds))
            }
            try await store.write([
                .profile(profile("x", 7, 100)), .profile(profile("", 1, 100)), .profile(profile(nil, 4, 30)),
                .pipe(pipe(8, 100)),
            ])
            try await store.write([
                .profile(profile("x", 1, 99)), .pipe(pipe(1, 99)), .pipeRemoved("gw", time: time(99)),
                .profileRemoved("a}b", value: "x", time: time(99)),
            ])
            var reader = try RedisReader(servers.location)
            #expect(try reader.profiles() == [profile("", 1, 100), profile("x", 7, 100)])
            #expect(try reader.pipes() == [pipe(8, 100)])
            // A counter that is removed and written again with the same time exists.
            try await store.write([
                .pipeRemoved("gw", time: time(100)), .profileRemoved("a}b", value: "x", time: time(100)),
            ])
            #expect(try reader.pipes().isEmpty)
            try await store.write([.pipe(pipe(9, 100))])
            #expect(try reader.pipes() == [pipe(9, 100)])
            let left = try RedisServers.ask(servers.addresses[0], "TTL pipes:{gw}").integer ?? 0
            #expect((1...60).contains(left))
        }

        @Test func `when a mirror joins, all counters are written again, each by one mirror`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            var replica = Replica(ReplicaConfiguration(release: Release(4, 0, 1), seed: 1))
            let now = ReplicaTime(seconds: 1_700_000_000)
            var producer = try ReplicationProducer(
                for: .newest, routing: Routing(cluster: 1, source: 1, destination: 2))
            var changes = ReplicaChanges()
            for number in 0..<40 {
                let pipe = PipeCount(name: "pipe \(number)", algorithm: .tailDrop, limit: 9, count: 1)
                for packet in try producer.pipeCounts([pipe]) {
                    let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
                    replica.apply(packet.span.bytes, header, from: 1, release: .newest, at: now, into: &changes)
                }
                try replica.profiles.setOwn("profile \(number)", count: 1)
            }
            let copy = replica
            let one = try RedisStore(servers.location, name: "one")
            try await one.beginResync()
            // A single mirror has no counters to refresh yet.
            #expect(try await one.maintain { copy }.isEmpty)
            let two = try RedisStore(servers.location, name: "two")
            try await two.maintain { copy }.write(to: two)
            try await one.maintain { copy }.write(to: one)
            var reader = try RedisReader(servers.location)
            #expect(try reader.pipes() == copy.pipes.records(at: copy.time))
            #expect(try reader.profiles().count == 40)
        }

        @Test(.timeLimit(.minutes(5)), arguments: ["restart", "FLUSHALL"])
        func `a server that has lost all records gets them again, without new changes`(loss: String) async throws {
            let servers = try await RedisServers(1, cluster: false)
            try await TestCluster.run { cluster in
                for number in 0..<100 { try await cluster.register(Self.contact(number)) }
                let expected = Self.held(cluster.records(of: .contact))
                try await cluster.mirror(to: RedisStore(servers.location, name: "one")) { mirror in
                    func isComplete() -> Bool {
                        (try? Self.held(servers.location)) == expected && mirror.problem == nil
                    }
                    while !isComplete() { try await Task.sleep(for: .milliseconds(50)) }
                    // The mirror asks the server for its run id once per second, and must know it before the server restarts.
                    try await Task.sleep(for: .seconds(2))
                    if loss == "restart" {
                        servers.kill(servers.addresses[0])
                        while mirror.status.failure == nil { try await Task.sleep(for: .milliseconds(50)) }
                        try servers.restart(servers.addresses[0])
                    } else {
                        _ = try RedisServers.ask(servers.addresses[0], loss)
                    }
                    while !isComplete() { try await Task.sleep(for: .milliseconds(50)) }
                }
            }
        }

        @Test func `stored contacts are read as they were written`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            let store = try RedisStore(servers.location, name: "one")
            var contacts = (0..<4).map { Self.contact($0) }
            contacts[1].branchFlags.bits = 5
            contacts[1].keyValues["k"] = .string("v")
            contacts[2].branchFlags.names = ["NAT", "5"]
            contacts[3].expires = 1_700_000_010
            for index in contacts.indices {
                contacts[index].id = ContactID(of: contacts[index].uri, in: contacts[index].aor.name)
            }
            try await store.write(contacts.enumerated().map { .contact(serial: UInt64($0.offset), $0.element) })
            #expect(try await store.count(of: .contacts, at: 1_800_000_000) == 3)
            #expect(Set(try await store.contacts(at: 1_800_000_000)) == Set(contacts.dropLast()))
        }

        @Test(arguments: [("", "se cret"), ("mirror", "p@ss:word")])
        func `a mirror logs in`(user: String, password: String) async throws {
            var login = RedisLogin()
            login.user = user
            login.password = password
            let servers = try await RedisServers(1, cluster: false, login: login)
            let store = try RedisStore(servers.location, name: "one")
            try await store.write([.contact(serial: 1, Self.contact(1))])
            #expect(try Self.held(servers.location).count == 1)
            login.password = "wrong"
            #expect {
                _ = try RedisStore(RedisLocation(servers.addresses, login: login), name: "two")
            } throws: {
                "\($0)".contains("WRONGPASS")
            }
        }

        #if TLS
            /// Writes a certificate for 127.0.0.1 and its key to one file.
            private static func makeCertificate(_ file: String) throws {
                let openssl = Process()
                openssl.executableURL = URL(fileURLWithPath: "/usr/bin/openssl")
                openssl.arguments = [
                    "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "9",
                    "-subj", "/CN=redis", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", file, "-out",
                    file + ".crt",
                ]
                openssl.standardError = FileHandle.nullDevice
                try openssl.run()
                openssl.waitUntilExit()
                let certificate = try Data(contentsOf: URL(fileURLWithPath: file + ".crt"))
                try FileManager.default.removeItem(atPath: file + ".crt")
                try (certificate + Data(contentsOf: URL(fileURLWithPath: file))).write(to: URL(fileURLWithPath: file))
            }

            @Test func `a mirror shows its certificate, and is told if it needs one`() async throws {
                let (own, foreign, key) = (TemporaryPEM(), TemporaryPEM(), TemporaryPEM())
                for file in [own.path, foreign.path] { try Self.makeCertificate(file) }
                var login = RedisLogin()
                (login.usesTLS, login.trustRoots, login.certificate) = (true, own.path, own.path)
                let servers = try await RedisServers(1, cluster: false, login: login)
                try await RedisStore(servers.location, name: "one").write([.contact(serial: 1, Self.contact(1))])
                func failure(_ options: String) throws -> String {
                    let url = "rediss://\(servers.addresses[0])?cacert=\(own.path)\(options)"
                    let location = try #require(RedisLocation(url: url))
                    do { return try Self.held(location).count == 1 ? "" : "no contact" } catch { return "\(error)" }
                }
                #expect(try failure("&cert=\(own.path)&key=\(key.path)").contains("cannot read \(key.path)"))
                try FileManager.default.copyItem(atPath: own.path, toPath: key.path)
                #expect(try failure("&cert=\(own.path)&key=\(key.path)") == "")
                #expect(
                    try failure("&cert=\(own.path)&key=\(foreign.path)").contains("does not belong to the certificate"))
                for version in ["TLSv1.3", "TLSv1.2"] {
                    _ = try RedisServers.ask(servers.addresses[0], "CONFIG SET tls-protocols \(version)", login)
                    let (missing, untrusted) = (try failure(""), try failure("&cert=\(foreign.path)"))
                    #expect(missing.contains("add ?cert=FILE&key=FILE"), "\(version)")
                    #expect(untrusted.contains("trusts the client certificate"), "\(version)")
                }
            }

            private final class TemporaryPEM {
                let path = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).pem")
                    .path

                deinit { try? FileManager.default.removeItem(atPath: path) }
            }

            @Test func `a mirror connects with TLS and checks the certificate`() async throws {
                let file = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).pem")
                    .path
                defer { try? FileManager.default.removeItem(atPath: file) }
                try Self.makeCertificate(file)
                var login = RedisLogin()
                login.usesTLS = true
                login.trustRoots = file
                let servers = try await RedisServers(1, cluster: false, login: login)
                let store = try RedisStore(servers.location, name: "one")
                try await store.write((0..<2000).map { .contact(serial: UInt64($0), Self.contact($0)) })
                #expect(try Self.held(servers.location).count == 2000)
                login.trustRoots = nil
                #expect(throws: StoreFailure.self) {
                    _ = try RedisStore(RedisLocation(servers.addresses, login: login), name: "two")
                }
            }
        #endif

        @Test func `an unreachable server is reported in one sentence`() async throws {
            #expect {
                _ = try RedisStore(RedisLocation([HostAndPort("127.0.0.1", 1)]), name: "one")
            } throws: {
                "\($0)" == "Redis: 127.0.0.1:1: Connection refused"
            }
        }

        @Test(.timeLimit(.minutes(5)))
        func `two mirrors on a cluster stay equal to the source when a primary is killed under load`() async throws {
            let servers = try await RedisServers(6, cluster: true)
            try await servers.join()
            try await TestCluster.run { cluster in
                try await cluster.mirror(to: RedisStore(servers.location, name: "mirror-0"), as: 9) { first in
                    try await cluster.mirror(to: RedisStore(servers.location, name: "mirror-1"), as: 10) { second in
                        try #require(await happens { first.problem == nil && second.problem == nil })
                        try await killPrimary(of: servers, underLoadOf: cluster)
                        // Each mirror wrote a part of the changes.
                        #expect(first.status.written > 1000 && second.status.written > 1000)
                    }
                }
            }
        }

        private nonisolated(nonsending) func killPrimary(of servers: RedisServers, underLoadOf cluster: TestCluster)
            async throws
        {
            var random = SeededRandom.printed()
            var live: [Int: Contact] = [:]
            // The time increases with every registration, even after a delete.
            var time: UInt64 = 1_700_000_000
            nonisolated(nonsending) func load(_ count: Int) async throws {
                for _ in 0..<count {
                    time += 1
                    let number = Int.random(in: 0..<3000, using: &random)
                    if let known = live[number], Int.random(in: 0..<4, using: &random) == 0 {
                        try await cluster.unregister(known)
                        live[number] = nil
                    } else {
                        let before = live[number]
                        let contact = Self.contact(number, cseq: (before?.cseq ?? Int32(number)) + 1, modified: time)
                        live[number] = contact
                        try await cluster.register(contact)
                    }
                }
            }
            for _ in 0..<30 {
                try await load(100)
                try await Task.sleep(for: .milliseconds(50))
            }
            let victim = try #require(try servers.primaries().first)
            let began = ContinuousClock.now
            var isKilled = false
            while !isKilled || ContinuousClock.now - began < .seconds(8) {
                try await load(50)
                if !isKilled, ContinuousClock.now - began > .milliseconds(700) {
                    servers.kill(victim)
                    isKilled = true
                }
                try await Task.sleep(for: .milliseconds(50))
            }
            let survivors = servers.addresses.filter { $0 != victim }
            var held: [String: Set<String>] = [:]
            let expected = Self.held(cluster.records(of: .contact))
            let end = ContinuousClock.now + .seconds(60)
            while ContinuousClock.now < end {
                held = (try? Self.held(RedisLocation(survivors))) ?? [:]
                if held == expected { break }
                try await Task.sleep(for: .milliseconds(300))
            }
            let missing = expected.filter { held[$0.key] != $0.value }.map(\.key)
            let surplus = held.filter { expected[$0.key] == nil }.map(\.key)
            #expect(missing.isEmpty && surplus.isEmpty, "missing \(missing.prefix(5)), too much \(surplus.prefix(5))")
            #expect(expected.count > 1000)
            // The server returns as a replica, which changes no data.
            try servers.restart(victim)
            try await RedisServers.wait {
                let info = try RedisServers.ask(victim, "INFO replication").string ?? ""
                return info.contains("role:slave") && info.contains("master_link_status:up")
            }
            #expect(try Self.held(RedisLocation(survivors)) == expected)
        }

        @Test(.timeLimit(.minutes(5)))
        func `when a mirror stops, the other one takes over its share`() async throws {
            let servers = try await RedisServers(1, cluster: false)
            try await TestCluster.run { cluster in
                try await cluster.mirror(to: RedisStore(servers.location, name: "mirror-0"), as: 9) { first in
                    try await cluster.mirror(to: RedisStore(servers.location, name: "mirror-1"), as: 10) { second in
                        try #require(await happens { first.problem == nil && second.problem == nil })
                        // Within this time, the mirrors divide the work.
                        try await Task.sleep(for: .seconds(2.5))
                    }
                    for number in 0..<500 { try await cluster.register(Self.contact(number)) }
                    let location = servers.location
                    #expect(await happens { (try? Self.held(location).count) == 500 })
                }
            }
        }
    }
#endif
