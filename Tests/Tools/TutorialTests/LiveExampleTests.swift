import BINCluster
import BINManagement
import BINMessages
import BINNode
import BINReplica
import BINStore
import BINTransport
import BINWeb
import BINWire
import Foundation
import NIOCore
import NIOHTTP1
import OpenSIPSBIN
import TestSupport
import Testing

/// Runs the examples with sockets.
@Suite(.timeLimit(.minutes(5))) struct LiveExampleTests {
    private static let release = Release(4, 0, 1)

    /// Runs `service` until `task` returns.
    private func during(
        _ service: @escaping @Sendable () async throws -> Void, _ task: @Sendable () async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await service() }
            try await task()
            group.cancelAll()
        }
    }

    @Test func `phones are counted by their user agent`() async throws {
        let contacts = #"[{"User-agent": "a"}, {"User-agent": "b"}, {"User-agent": "a"}]"#
        let listener = try await HTTPListener.bind(.init(HostAndPort("127.0.0.1", 0))) { _ in
            .text(.ok, #"{"result": {"Domains": [{"AORs": [{"AOR": "alice", "Contacts": \#(contacts)}]}]}}"#)
        }
        let server = try ManagementClient(address: "http://127.0.0.1:\(listener.localAddress.port ?? 0)/mi")
        try await during(listener.run) {
            let counts = try await userAgents(on: server)
            #expect(counts == ["a": 2, "b": 1])
        }
    }

    private let alice = Contact(aor: "alice", uri: "sip:alice@192.0.2.7", expiresIn: .seconds(3600))

    @Test func `ReceiveRegistrations reports the registrations that a producer sends`() async throws {
        let server = try await TCPServer.bind(to: BINEndpoint(.bin, host: "127.0.0.1", port: 0))
        let client = try TCPClient(BINEndpoint(host: "127.0.0.1", port: server.localAddress.port))
        let (lines, line) = AsyncStream.makeStream(of: String.self)
        try await during {
            try await receiveRegistrations(server, from: Self.release) { line.yield($0) }
        } _: {
            try await during(client.run) {
                var producer = try ReplicationProducer(
                    for: Self.release, routing: Routing(cluster: 1, source: 7, destination: 2))
                let contact = Contact(AddressOfRecord("alice"), uri: "sip:a@10.0.0.9", expires: 1_700_000_000)
                try await client.send(try producer.insert(contact))
                try await client.send(try producer.delete(contact.key))
                var old = try ReplicationProducer(
                    for: Release(3, 1, 0), routing: Routing(cluster: 1, source: 7, destination: 2))
                try await client.send(try old.insert(contact))
                var iterator = lines.makeAsyncIterator()
                #expect(await iterator.next() == "alice is at sip:a@10.0.0.9 until 1700000000")
                #expect(await iterator.next() == "alice left sip:a@10.0.0.9")
                let refusal = try #require(await iterator.next())
                #expect(
                    refusal.hasPrefix("refused: usrloc-contact-repl") && refusal.hasSuffix("no layout has version 2"))
            }
        }
    }

    @Test func `PacketCopies passes packets on to another host`() async throws {
        let server = try await TCPServer.bind(to: BINEndpoint(host: "127.0.0.1", port: 0))
        let test = try await TCPServer.bind(to: BINEndpoint(host: "127.0.0.1", port: 0))
        let client = try TCPClient(BINEndpoint(host: "127.0.0.1", port: server.localAddress.port))
        let copy = BINEndpoint(host: "127.0.0.1", port: test.localAddress.port)
        let packet = try registration(of: "alice", Self.release)[1]
        try await during(test.run) {
            try await during {
                try await copyPackets(from: server, to: copy)
            } _: {
                try await during(client.run) {
                    try await client.send(packet)
                    var batches = test.packets.makeAsyncIterator()
                    #expect(await batches.next()?.bytes(at: 0) == packet)
                }
            }
        }
    }

    @Test func `MeterReadings delivers each reading`() async throws {
        let listener = try await PacketListener(on: "tcp:127.0.0.1:0")
        async let total = addReadings(from: listener)
        try await sendReadings([0.25, 1.5], to: "\(listener.endpoint)")
        listener.close()
        #expect(try await total == 1.75)
    }

    @Test func `PacketSenders hears of the registrations of a server`() async throws {
        try await TestCluster.run(release: Self.release) { servers in
            let (senders, sender) = AsyncStream.makeStream(of: Int32.self)
            let (server, own) = (
                try BINEndpoint(parsing: servers.address(of: 1)), try BINEndpoint(parsing: servers.address(of: 10))
            )
            async let _ = PacketSenders { sender.yield($0) }.run(from: server, to: own, release: Self.release)
            async let _ = {
                while (try? await Task.sleep(for: .milliseconds(100))) != nil { try await servers.register(alice) }
            }()
            #expect(await senders.first { _ in true } == 1)
        }
    }

    @Test func `Publisher registers a phone through an agent`() async throws {
        try await TestCluster.run { servers in
            try await servers.withAgent { agent in
                async let _ = publishAndFollow(agent)
                try await Cluster.connect(agent, options: Cluster.Options(timeout: busyLimit)) { cluster in
                    let isStored = await happens {
                        (try? await cluster.contacts(of: "sip:alice@example.org"))?.count == 1
                    }
                    #expect(isStored)
                }
            }
        }
    }

    @Test func `MirrorRegistrations keeps a ContactTable equal to the servers, also after a cut`() async throws {
        try await TestCluster.run { servers in
            let table = ContactTable()
            try await servers.register(alice)
            async let _ = mirror(servers.servers, from: servers.address(of: 10), to: table)
            #expect(await happens { await table.contacts(at: 0).map(\.aor.name) == ["alice"] })
            await servers.setReachable(false)
            try await servers.unregister(alice)
            try await servers.register(Contact(aor: "bob", uri: "sip:bob@192.0.2.8", expiresIn: .seconds(3600)))
            await servers.setReachable(true)
            #expect(await happens { await table.contacts(at: 0).map(\.aor.name) == ["bob"] })
        }
    }

    #if SQLite
        @Test func `MirrorRegistrations writes the registrations of a server to SQLite`() async throws {
            let path = FileManager.default.temporaryDirectory.appendingPathComponent("mirror-\(UUID()).db").path
            defer { try? FileManager.default.removeItem(atPath: path) }
            let store = try SQLiteStore(path: path, .writing)
            try await TestCluster.run { servers in
                try await servers.register(alice)
                async let _ = mirror(servers.servers, from: servers.address(of: 10), to: store)
                #expect(await happens { (try? store.count(of: .contacts, at: 0)) == 1 })
            }
            #expect(try store.contacts(at: 0).map(\.uri) == ["sip:alice@192.0.2.7"])
        }
    #endif

    @Test func `RegistrationSite answers questions about users`() async throws {
        try await TestCluster.run { servers in
            try await servers.register(alice)
            try await servers.join(options: Cluster.Options(timeout: busyLimit)) { cluster in
                let site = RegistrationSite(cluster: cluster)
                let listener = try await HTTPListener.bind(.init(HostAndPort("127.0.0.1", 0)), respond: site.respond)
                let http = HTTPCall(
                    HostAndPort("127.0.0.1", try #require(listener.localAddress.port)), timeout: busyLimit)
                async let _ = listener.run()
                for (path, status, text) in [
                    ("/contacts?user=alice", HTTPResponseStatus.ok, "sip:alice@192.0.2.7\n"),
                    ("/contacts?user=bob", .notFound, "bob is not registered\n"),
                    ("/contacts", .badRequest, "the parameter 'user' is missing\n"),
                ] {
                    let response = try await http.ask(.GET, path)
                    #expect(response.status == status && String(decoding: response.body, as: UTF8.self) == text)
                }
            }
        }
    }
}
