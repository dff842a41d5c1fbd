import OpenSIPSBIN
import TestSupport
import Testing

@Suite struct PublishingTests {
    @Test(arguments: [Release(3, 4, 18), Release(4, 0, 1)])
    func `contacts are inserted, updated and removed on all servers`(release: Release) async throws {
        try await TestCluster.run(servers: 2, release: release) { servers in
            let first = "1=" + servers.address(of: 1)
            try await Cluster.join(first, as: 9, listeningOn: servers.address(of: 9), options: patient) { cluster in
                var changed = phone("u1")
                changed.userAgent = "other"
                try await cluster.publish((1...300).map { phone("u\($0)") } + [changed])
                #expect([1, 2].map { servers.records(of: .contact, on: $0).count } == [300, 300])
                #expect(servers.contacts(of: "u1").map(\.userAgent) == ["other"])
                #expect(try await cluster.contacts(of: "u1").map(\.userAgent) == ["other"])
                try await cluster.remove(phone("u2"))
                #expect([1, 2].map { servers.records(of: .contact, on: $0).count } == [299, 299])
            }
        }
    }

    @Test func `a contact that is matched by parameters leaves a phone without them alone`() async throws {
        try await TestCluster.run { servers in
            try await servers.join(options: patient) { cluster in
                var app = Contact(aor: "alice", uri: "sip:app@192.0.2.2;pn-prid=1", expiresIn: nil)
                app.matching = .parameters(["pn-prid"])
                try await cluster.publish([phone("alice"), app])
                #expect(servers.contacts(of: "alice").count == 2)
                for _ in 0..<2 { try await cluster.remove(app) }
                #expect(servers.contacts(of: "alice").map(\.uri) == [phone("alice").uri])
            }
        }
    }

    @Test func `the scheme of an AoR may have capitals`() async throws {
        try await TestCluster.run { servers in
            try await servers.join(options: patient) { cluster in
                try await cluster.publish(Contact(aor: "SIP:alice@test", uri: "sip:x", expiresIn: nil))
                #expect(servers.contacts(of: "alice@test").count == 1)
            }
        }
    }

    @Test func `a server that is down is named, and the other gets the contact`() async throws {
        try await TestCluster.run(servers: 2) { servers in
            try await servers.join(options: patient) { cluster in
                try await cluster.publish(phone("alice"))
                await servers.setReachable(false, server: 2)
                let error = await #expect(throws: ClusterError.self) { try await cluster.publish(phone("bob")) }
                #expect(error?.kind == .notConfirmed && error?.nodes == [2])
                #expect(servers.contacts(of: "bob").count == 1)
            }
        }
    }

    @Test func `values that servers would refuse are not sent`() async throws {
        try await TestCluster.run { servers in
            var registered = phone("known")
            registered.cseq = 5
            try await servers.register(registered)
            try await servers.setProfile("tenant", value: "acme", count: 1)
            try await servers.setProfile("calls", count: 0)
            try await servers.join(options: patient) { cluster in
                var wrong = [
                    "", "alice", "http://x", "sip:", "sip:a@", "sip:a b@x", "sip:a@x:port", "<sip:a@x>", "sip:a@x\0",
                    "sip:a:b:c@h", "sip:a@h;maddr=", "sip:a@h;x=a@b", "sip:a@h;pn-prid", "sip:a@h?a;b", "sip::b@h",
                    "sip:%zz@h", "sip:%0a@h", "tel:+49%",
                ]
                .map { Contact(aor: "a", uri: $0, expiresIn: nil) }
                wrong += [phone("known"), phone("a", for: .seconds(-1)), phone(String(repeating: "a", count: 70_000))]
                wrong += [
                    Contact(aor: "", uri: "sip:x", expiresIn: nil),
                    Contact(aor: "a", uri: "sip:x", expiresIn: nil, table: "t"),
                ]
                wrong += ["sip:ren%C3%A9@test", "sip:alice", "SIPS:a b@test", "sip:a@", "sip:"]
                    .map { Contact(aor: $0, uri: "sip:x", expiresIn: nil) }
                for path in ["<sip:h;lr", "<sip:h;lr>,junk", "<sip:h;lr>\r\nX: 1", "<sip:h>;", "sip:h"] {
                    wrong.append(phone("a"))
                    wrong[wrong.count - 1].path = path
                }
                wrong.append(phone("a"))
                wrong[wrong.count - 1].keyValues = ["_urec_kvs": 3]
                for contact in wrong {
                    let error = await #expect(throws: ClusterError.self) {
                        try await cluster.publish([phone("good"), contact])
                    }
                    #expect(error?.kind == .refused)
                }
                #expect(servers.records(of: .contact).count == 1)
                for uri in ["SIP:[2001:db8::1]:5060;transport=tcp", "sips:+49;x=y@host.example", "tel:+4930123"] {
                    try await cluster.check(Contact(aor: "a", uri: uri, expiresIn: nil))
                }
                try #require(await happens { (try? await cluster.size(ofProfile: "tenant")) == 1 })
                for (name, value, count) in [
                    ("tenant", nil, 1), ("idle", nil, 1), ("tenant", "", 1), ("calls", "x", 1), ("calls", nil, -1),
                ] {
                    let error = await #expect(throws: ClusterError.self) {
                        try await cluster.setProfile(name, value: value, count: count)
                    }
                    #expect(error?.kind == .refused)
                }
            }
        }
    }

    @Test func `counts add to those of the servers, and outlast their ten seconds`() async throws {
        try await TestCluster.run { servers in
            try await servers.setProfile("tenant", value: "acme", count: 3)
            try await servers.join(options: patient) { cluster in
                try await cluster.setProfile("tenant/b", value: "acme", count: 12)
                try await cluster.setPipe("trunk", count: 7, limit: 100)
                try await Task.sleep(for: .seconds(11))
                #expect(
                    await happens { servers.size(ofProfile: "tenant") == 15 && servers.count(ofPipe: "trunk") == 7 })
                #expect(await happens { (try? await cluster.size(ofProfile: "tenant", value: "acme")) == 15 })
                #expect(await happens { (try? await cluster.count(ofPipe: "trunk")) == 7 })
                try await cluster.setProfile("tenant", value: "acme", count: 0)
                #expect(await happens { servers.size(ofProfile: "tenant") == 3 })
            }
        }
    }

    @Test func `counts can be set as arrays`() async throws {
        try await TestCluster.run { servers in
            try await servers.setProfile("tenant", value: "acme", count: 3)
            try await servers.join(options: patient) { cluster in
                try await cluster.setProfile(
                    (0..<500).map { ProfileCount(profile: "tenant", value: "t\($0)", count: 2) })
                try await cluster.setPipe(
                    ["a", "b"].map { PipeCount(name: $0, algorithm: .tailDrop, limit: 100, count: 7) })
                #expect(await happens { servers.size(ofProfile: "tenant") == 1003 })
                #expect(await happens { servers.count(ofPipe: "a") == 7 && servers.count(ofPipe: "b") == 7 })
            }
        }
    }

    @Test func `publishing a contact again extends it, also after its expiry`() async throws {
        try await TestCluster.run { servers in
            try await servers.join(options: patient) { cluster in
                let (contact, copy) = (phone("alice", for: .seconds(4)), Copy())
                async let _ = copy.follow(cluster.changes(of: .contact))
                try #require(await copy.gets("current"))
                try await cluster.publish(contact)
                try #require(await copy.gets("expired contact alice"))
                try await cluster.publish(contact)
                #expect(servers.contacts(of: "alice").map { $0.expires >= contact.expires + 4 } == [true])
            }
        }
    }

    @Test func `a held contact is renewed until it is removed, or the program leaves`() async throws {
        try await TestCluster.run { servers in
            let (alice, bob) = (phone("alice", for: .seconds(2)), phone("bob"))
            try await servers.join(options: patient) { cluster in
                try await cluster.hold([alice, bob])
                #expect(await happens { servers.contacts(of: "alice").contains { $0.expires > alice.expires + 4 } })
                try await cluster.remove(alice)
                try await Task.sleep(for: .seconds(2))
                #expect(servers.contacts(of: "alice") == [] && servers.contacts(of: "bob").count == 1)
            }
            #expect(await happens { servers.contacts(of: "bob") == [] })
        }
    }

    @Test func `servers that return get the held contacts again`() async throws {
        try await TestCluster.run { servers in
            try await servers.join(options: patient) { cluster in
                let copy = Copy()
                async let _ = copy.follow(cluster.changes(of: .contact))
                try await cluster.hold(phone("alice"))
                try #require(await copy.becomes(servers))
                await servers.setReachable(false)
                try #require(await happens { await !copy.isCurrent })
                try await servers.unregister(phone("alice"))
                #expect(servers.contacts(of: "alice") == [])
                await servers.setReachable(true)
                #expect(await happens { servers.contacts(of: "alice").count == 1 })
            }
        }
    }

    @Test func `another program gets what one publishes`() async throws {
        try await TestCluster.run { servers in
            try await servers.join(options: patient) { consumer in
                let copy = Copy()
                async let _ = copy.follow(consumer.changes(of: .contact))
                try #require(await copy.gets("current"))
                try await servers.join(as: 10, options: patient) { try await $0.publish(phone("alice")) }
                #expect(await copy.gets("added contact alice"))
            }
        }
    }
}
