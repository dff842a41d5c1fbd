import BINCapture
import BINCluster
import BINFormats
import BINMember
import BINMessages
import BINReplica
import BINWeb
import BINWire
import NIOHTTP1
import TestSupport
import Testing

@testable import OpenSIPSBIN

@Suite struct ConnectTests {
    private func failure(_ body: () async throws -> Void) async -> ClusterError? {
        do { try await body() } catch { return error as? ClusterError }
        return nil
    }

    @Test func `a program gets the same records and answers through an agent as by joining`() async throws {
        try await TestCluster.run(servers: 2) { servers in
            var bob = phone("caf\u{10FEE9}")
            (bob.uri, bob.path, bob.q, bob.branchFlags) = ("sip:b@h", "<sip:h;lr>", 500, BranchFlags(names: ["NAT"]))
            bob.keyValues["a"] = .string("é")
            try await servers.register(bob)
            try await servers.beginCall(from: "sip:a@x", to: "sip:b@x")
            try await servers.setProfile("tenant", value: "acme", count: 3)
            try await servers.setPipe("trunk", count: 5, limit: 9)
            try await servers.connect(options: patient) { cluster in
                try await compare(cluster, with: servers, aor: bob.aor.name)
            }
        }
    }

    private func compare(_ cluster: Cluster, with servers: TestCluster, aor: String) async throws {
        let copy = Copy()
        async let _ = copy.follow(cluster.changes(of: .contact, .dialog))
        #expect(await copy.becomes(servers))
        let expected = try await servers.join(options: patient) {
            try await $0.records(of: .contact) + $0.records(of: .dialog)
        }
        #expect(Set(await copy.records.values) == Set(expected))
        #expect(try await cluster.records(of: .contact) + cluster.records(of: .dialog) == expected)
        #expect(try await cluster.contacts(of: aor).map(ClusterRecord.contact) == [expected[0]])
        #expect(try await cluster.size(ofProfile: "tenant", value: "acme") == 3)
        #expect(try await cluster.count(ofPipe: "trunk") == 5)
        #expect(try await cluster.records(of: .pipe).count == 1)
        #expect(await happens { (try? await cluster.status())?.isCurrent == true })
        #expect(try await cluster.status().servers.map { "\($0.id) \($0.state)" } == ["1 up", "2 up"])
    }

    @Test func `a program stays with an agent that answers with an error`() async throws {
        let (failing, refusing) = (try await TestListener(port: 0), try await TestListener(port: 0))
        let attempts = SharedValue(0)
        async let _: Void = failing.run { _ in
            attempts.act { $0 += 1 }
            return .text(.serviceUnavailable, "later")
        }
        async let _: Void = refusing.run { _ in .text(.badRequest, "no") }
        let client = try AgentClient("\(failing.port),\(refusing.port)", token: nil, patient)
        for _ in 0..<3 {
            #expect(await failure { _ = try await client.ask(AgentRequest(.PUT, "/")) }?.kind == .refused)
        }
        #expect(attempts.act { $0 } == 1)
    }

    @Test func `programs publish through an agent, and their counts add up`() async throws {
        try await TestCluster.run(servers: 2) { servers in
            try await servers.withAgent { agent in
                try await Cluster.connect(agent, options: patient) { cluster in
                    var bad = phone("bad")
                    bad.path = "no path"
                    let many = (0..<600).map { phone("user\($0)") }
                    let refusal = await failure { try await cluster.publish(many + [bad]) }
                    #expect(refusal?.kind == .refused, "\(String(describing: refusal))")
                    #expect(servers.records(of: .contact).isEmpty)
                    try await cluster.publish(many)
                    try await cluster.remove(Array(many[1...]))
                    try await cluster.hold(phone("held"))
                    #expect(await happens { servers.records(of: .contact, on: 2).count == 2 })
                    try await cluster.setProfile("tenant", value: "acme", count: 2)
                    try await Cluster.connect(agent, options: patient) {
                        try await $0.setProfile("tenant", value: "acme", count: 5)
                    }
                    #expect(await happens { servers.size(ofProfile: "tenant") == 7 })
                    #expect(await happens { servers.size(ofProfile: "tenant") == 2 })
                }
                #expect(await happens { servers.contacts(of: "held").isEmpty })
            }
        }
    }

    @Test func `a cursor gives a restarted program the calls that it has missed`() async throws {
        try await TestCluster.run { servers in
            let first = try await servers.beginCall(from: "a", to: "b")
            let cursor = try await servers.withAgent { agent in
                let cursor = try #require(try await changes(of: agent, after: nil).last?.cursor)
                try await servers.endCall(first)
                try await servers.endCall(try await servers.beginCall(from: "a", to: "c"))
                try await servers.beginCall(from: "a", to: "d")
                #expect(await happens { (try? await changes(of: agent, after: cursor).count) == 5 })
                let missed = try await changes(of: agent, after: ChangeCursor("\(cursor)"))
                #expect(missed.map { "\($0)".prefix(3) } == ["rem", "add", "rem", "add", "cur"])
                #expect(missed.allSatisfy { !$0.wasFound })
                return cursor
            }
            let anew = try await servers.withAgent { try await changes(of: $0, after: cursor) }
            #expect(anew.map(\.isReset) == [true, false, false] && anew[1].wasFound)
            let error = try await servers.join(options: patient) { cluster in
                await failure { for try await _ in cluster.changes().resuming(after: cursor) { break } }
            }
            #expect(error == .needsAgent)
        }
    }

    /// Returns the changes of calls up to the first `current`.
    private func changes(of agent: String, after cursor: ChangeCursor?) async throws -> [DetailedChange] {
        try await Cluster.connect(agent, options: patient) { cluster in
            var all: [DetailedChange] = []
            for try await change in cluster.changes(of: .dialog).resuming(after: cursor) {
                if change.record != nil || change.isReset || change.change == .current { all.append(change) }
                if change.change == .current { break }
            }
            return all
        }
    }

    @Test func `a program publishes through the next agent if the first one is gone`() async throws {
        try await TestCluster.run { servers in
            try await servers.withAgent { spare in
                try await Cluster.connect("\(TestPort.next()), \(spare)", options: patient) {
                    try await $0.publish(phone("bob"))
                }
                #expect(await happens { servers.contacts(of: "bob").count == 1 })
            }
        }
    }

    @Test func `a reader that never reads delays no other one`() async throws {
        try await TestCluster.run { servers in
            try await servers.connect(options: patient) { cluster in
                var idle = cluster.changes(of: .contact).makeAsyncIterator()
                let copy = Copy()
                async let _ = copy.follow(cluster.changes(of: .contact))
                var contact = phone("bob")
                contact.attributes = String(repeating: "x", count: 20_000)
                for cseq in Int32(1)...600 {
                    contact.cseq = cseq
                    try await servers.register(contact)
                }
                #expect(await happens { await copy.records.values.first?.contact?.cseq == 600 })
                while let change = try await idle.next(), change.record?.contact?.cseq != 600 {}
            }
        }
    }

    @Test func `a lease has one holder at a time, and the shared state has values`() async throws {
        try await TestCluster.run { servers in
            try await servers.connect(options: patient) { cluster in
                let steps = SharedValue<[UInt64]>([])
                @Sendable func work() async throws {
                    try await cluster.withLease("billing") { fence in
                        steps.act { $0.append(fence) }
                        try await Task.sleep(for: .milliseconds(500))
                        steps.act { $0.append(fence) }
                    }
                }
                async let other: Void = work()
                // A busy machine can take a lease away.
                _ = (try? await work(), try? await other)
                #expect(steps.act { Set($0).count == 2 && $0 == $0.sorted() })
                try await cluster.share("é&1", as: "a/b c")
                #expect(try await cluster.sharedValue(of: "a/b c") == "é&1")
                try await cluster.share(nil, as: "a/b c")
                #expect(try await cluster.sharedValue(of: "a/b c") == nil)
            }
        }
    }

    @Test func `a program that stops waiting for a lease withdraws its claim`() async throws {
        let requests = SharedValue<[(method: HTTPMethod, program: String?)]>([])
        let listener = try await TestListener(port: 0)
        async let _: Void = listener.run { request in
            if request.path.hasSuffix("/billing") {
                requests.act { $0.append((request.method, request.value("program"))) }
            }
            return .json(#"{"held":false}"#)
        }
        try await Cluster.connect("127.0.0.1:\(listener.port)", options: patient) { cluster in
            async let _ = cluster.withLease("billing") { $0 }
            #expect(await happens { requests.act { $0.count > 1 } })
        }
        #expect(await happens { requests.act { $0.contains { $0.method == .DELETE } } })
        #expect(requests.act { Set($0.map(\.program)).count } == 1)
    }

    @Test func `the next program of a host waits for a new fence and for the delay`() {
        var claims = LeaseClaims()
        let steps = [
            claims.claim("a", by: "one", at: .zero), claims.claim("a", by: "two", at: .zero),
            claims.grants("a", to: "one", fence: 7, after: .seconds(2), at: .seconds(1)),
            claims.grants("a", to: "one", fence: 7, after: .seconds(2), at: .seconds(3)),
            claims.expire(at: .seconds(5)).isEmpty, claims.expire(at: .seconds(7)) == ["a"],
            claims.claim("a", by: "two", at: .seconds(7)),
            claims.grants("a", to: "two", fence: 7, after: .zero, at: .seconds(7)),
            claims.grants("a", to: "two", fence: 8, after: .zero, at: .seconds(7)),
        ]
        #expect(steps == [true, false, false, true, true, true, true, false, true])
    }

    @Test func `the count of a program ends ten seconds after its latest repeat`() throws {
        var counts = ProgramCounts()
        let count = try OwnCount(profile: "calls", value: nil, count: 2)
        _ = counts.set(count, of: "one", at: .zero)
        _ = counts.set(count, of: "two", at: .seconds(1))
        _ = counts.set(count, of: "one", at: .seconds(5))
        let sums = [10.5, 11.5, 14.5, 15.5, 30].map { counts.expire(at: .seconds($0)).map(\.count) }
        #expect(sums == [[], [2], [], [0], []])
    }

    @Test(arguments: [false, true])
    func `scripts and programs exchange messages`(hasAgent: Bool) async throws {
        try await TestCluster.run { servers in
            if hasAgent {
                try await servers.connect(options: patient) { try await exchange(with: servers, through: $0) }
            } else {
                try await servers.join(options: patient) { try await exchange(with: servers, through: $0) }
            }
        }
    }

    private func exchange(with servers: TestCluster, through cluster: Cluster) async throws {
        let (node, heard) = (servers.members[0].node, SharedValue<[ClusterSignal]>([]))
        let events = node.events()
        async let _: Void = {
            for await report in events {
                guard case .message(let message) = report.event, message.isRequest else { continue }
                try await node.sendMessage(
                    message.message.reversed(), tag: message.tag, isRequest: false, to: message.source)
            }
        }()
        async let _: Void = { for try await signal in cluster.signals() { heard.act { $0.append(signal) } } }()
        try #require(await happens { heard.act { $0.last?.kind } == .current })
        #expect(try await cluster.request("abc", of: 1) == "cba")
        #expect(await failure { try await cluster.send("abc", to: 77) }?.kind == .refused)
        let program = try #require(await node.snapshot.nodes.first?.node)
        async let answer = node.request(Array("who".utf8), of: program, within: busyLimit)
        // On a busy machine, the marks of a gap can follow the message.
        let question = { heard.act { $0.compactMap(\.message).first { $0.text == "who" } } }
        try #require(await happens { question() != nil }, "\(heard.act { $0 })")
        try await cluster.reply("me", to: try #require(question()))
        #expect(try await answer == Array("me".utf8))
    }

    @Test(arguments: ["3.4.18", "4.0.1"], [("cachedb_local", ClusterSignal.Kind.cache), ("status", .gateway)])
    func `the packets of real servers give signals`(release: String, capture: (String, ClusterSignal.Kind)) throws {
        struct Sink: PacketSink {
            var signals: [ClusterSignal] = []

            mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
                guard let name = header.capability.string(in: bytes), name.hasSuffix("-repl") else { return }
                signals += ClusterSignal(bytes.array, of: name, from: 1).map { [$0] } ?? []
            }
        }
        var sink = Sink()
        try PacketAssembler.read(Repository.path("Tests/Corpus/captures/\(release)/\(capture.0).pcap"), into: &sink)
        #expect(Set(sink.signals.map(\.kind)) == [capture.1])
        #expect(Set(sink.signals.map { $0.isRemoval || $0.gateway?.state == .working }) == [true, false])
    }

    @Test func `after a gap, a loop gets only the signals that differ`() {
        func entry(_ key: String, _ value: String?) -> ClusterSignal {
            ClusterSignal(kind: .cache, entry: .init(collection: "c", key: key, value: value))
        }
        var filter = SignalFilter()
        let current = ClusterSignal(kind: .current)
        #expect(filter.take([entry("a", "1"), entry("b", "1"), entry("c", "1"), current]).count == 4)
        let again = filter.take([.stale("cut"), .stale("cut"), entry("a", "1"), entry("b", "2"), current])
        #expect(again == [.stale("cut"), entry("b", "2"), entry("c", nil), current])
        #expect(
            again.allSatisfy {
                (try? JSONParser.parse(Array($0.json.text.utf8))).flatMap(ClusterSignal.init(json:)) == $0
            })
    }

    @Test func `any language can use the API with JSON`() async throws {
        try await TestCluster.run { servers in
            try await servers.withAgent { agent in
                let call = HTTPCall(try HostAndPort(parsing: agent, defaultPort: 80), timeout: busyLimit)
                func ask(_ method: HTTPMethod, _ target: String, _ body: String = "") async throws -> String {
                    let answer = try await call.ask(method, target, body: Array(body.utf8))
                    return "\(answer.status.code) \(String(decoding: answer.body, as: UTF8.self))"
                }
                let bob = #"{"aor": "bob", "contact": "sip:b@h", "lifetime": 600}"#
                #expect(try await ask(.PUT, "/v1/published", bob).hasPrefix("200"))
                #expect(try await ask(.PUT, "/v1/published", bob.replacing("bob", with: "+49")).hasPrefix("200"))
                #expect(
                    await happens {
                        (try? await ask(.GET, "/v1/records?kind=contact&aor=+49"))?.contains("added") == true
                    })
                #expect(try await ask(.POST, "/v1/published", bob).hasPrefix("400"))
                #expect(try await ask(.PUT, "/v1/published", bob.replacing("sip:b@h", with: "b")).hasPrefix("422"))
                #expect(try await ask(.GET, "/v1/changes?kind=contact").contains("did you mean 'kinds'"))
                #expect(try await ask(.GET, "/v1/changes?after=yesterday").contains("not the cursor"))
                var lines: [String] = []
                try await call.follow(.GET, "/v1/changes?kinds=contact&aor=bob") { _, line in
                    lines.append(line)
                    return !line.contains(#""change":"current""#)
                }
                #expect(lines.contains { $0.contains(#""aor":"bob""#) } && lines.last?.contains("cursor") == true)
                #expect(
                    try await ask(.DELETE, "/v1/published", #"{"aor": "bob", "contact": "sip:b@h"}"#).hasPrefix("200"))
                #expect(await happens { servers.contacts(of: "bob").isEmpty })
            }
        }
    }

    @Test(arguments: [("1=bin:sip1:5555", ClusterError.Kind.invalidSetting), ("", .invalidSetting)])
    func `a wrong address of an agent is named`(address: String, kind: ClusterError.Kind) async {
        #expect(await failure { try await Cluster.connect(address) { _ in } }?.kind == kind)
    }
}
