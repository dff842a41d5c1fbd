import BINWire
import OpenSIPSBIN
import TestSupport
import Testing

@Suite struct StreamTests {
    @Test(arguments: [Release(3, 1, 17), Release(3, 4, 18), Release(4, 0, 1)])
    func `the state comes first, then the mark, then changes`(release: Release) async throws {
        try await TestCluster.run(release: release) { servers in
            try await servers.register(phone("alice"))
            let call = try await servers.beginCall(from: "sip:a@x", to: "sip:b@x")
            try await servers.setProfile("tenant", value: "acme", count: 2)
            try await servers.setPipe("trunk", count: 3, limit: 10)
            try await servers.join(options: patient) { cluster in
                let copy = Copy()
                async let _ = copy.follow(cluster.changes())
                try #require(await copy.gets("current"))
                let first = await copy.lines.prefix { $0 != "current" }
                #expect(first.contains("added contact alice at sip:alice@192.0.2.1"))
                #expect(first.contains("added dialog call-1 from sip:a@x to sip:b@x"))
                #expect(await copy.gets("added profile tenant acme: 2"))
                #expect(await copy.gets("added pipe trunk: 3, limit 10"))
                try await servers.endCall(call)
                #expect(await copy.gets("removed dialog call-1"))
                try await servers.register(phone("alice", for: .seconds(2)))
                #expect(await happens { await copy.records.keys.allSatisfy { $0.kind != .contact } })
            }
        }
    }

    @Test func `a cut is reported, and only the difference follows`() async throws {
        try await TestCluster.run { servers in
            for name in ["alice", "bob"] { try await servers.register(phone(name)) }
            try await servers.join(options: patient) { cluster in
                let copy = Copy()
                async let _ = copy.follow(cluster.changes(of: .contact))
                try #require(await copy.becomes(servers))
                await servers.setReachable(false)
                try await servers.unregister(phone("alice"))
                try await servers.register(phone("carol"))
                #expect(await happens { await !copy.isCurrent })
                await servers.setReachable(true)
                #expect(try await cluster.contacts(of: "carol").count == 1)
                #expect(await copy.becomes(servers))
                #expect(await copy.lines.count { $0.contains("bob") } == 1)
            }
        }
    }

    @Test(arguments: 1...UInt64(TestEffort.rounds(30)))
    func `the copy equals the servers after random cuts`(seed: UInt64) async throws {
        var random = SeededRandom(seed: seed)
        try await TestCluster.run(servers: 2) { servers in
            try await servers.join(options: patient) { cluster in
                let copy = Copy()
                async let _ = copy.follow(cluster.changes(of: .contact, .dialog))
                for _ in 0..<3 {
                    try #require(await copy.becomes(servers))
                    for _ in 0..<20 {
                        switch random.below(6) {
                        case 0: await servers.setReachable(random.below(2) == 0, server: Int32(1 + random.below(2)))
                        case 1: try await Task.sleep(for: .milliseconds(random.below(400)))
                        case 2: try await servers.unregister(phone("u\(random.below(6))"))
                        case 3: try await servers.beginCall(from: "sip:a@x", to: "sip:b@x")
                        default: try await servers.register(phone("u\(random.below(6))"))
                        }
                    }
                    await servers.setReachable(true)
                }
                #expect(await copy.becomes(servers))
            }
        }
    }

    @Test func `a reader that pauses delays nothing, and is told`() async throws {
        var options = patient
        options.queueLimit = 2000
        try await TestCluster.run { servers in
            try await servers.join(options: options) { cluster in
                var reader = cluster.changes(of: .contact).makeAsyncIterator()
                while let change = try await reader.next(), change != .current {}
                for number in 1...100 { try await servers.register(phone("u\(number)")) }
                #expect(await happens { (try? await cluster.records(of: .contact).count) == 100 })
                var changes: [ClusterChange] = []
                while let change = try await reader.next(), change != .current { changes.append(change) }
                #expect(changes.compactMap(\.record).count == 100)
                #expect(changes.prefix(10).contains { if case .stale = $0 { true } else { false } })
            }
        }
    }

    @Test func `a cluster that was left ends its streams and answers nothing`() async throws {
        let cluster = try await TestCluster.run { try await $0.join(options: patient) { $0 } }
        for try await change in cluster.changes() { Issue.record("\(change)") }
        #expect(await #expect(throws: ClusterError.self) { try await cluster.contacts(of: "a") }?.kind == .ended)
    }

    @Test(arguments: [
        ("sip1", "bin:127.0.0.9:1", ClusterError.Kind.invalidSetting),
        ("1=bin:127.0.0.1:1", "udp:x:1", .invalidSetting),
        ("9=bin:127.0.0.1:1", "bin:127.0.0.9:1", .invalidSetting),
        ("1=bin:127.0.0.1:1", "bin:192.0.2.1:1", .unavailable),
        ("1=bin:127.63.0.1:29555", "bin:127.63.0.9:29555", .unavailable),
    ])
    func `a join that fails says why`(servers: String, address: String, kind: ClusterError.Kind) async {
        let error = await #expect(throws: ClusterError.self) {
            try await Cluster.join(servers, as: 9, listeningOn: address) { _ in }
        }
        #expect(error?.kind == kind)
    }
}
