import BINCluster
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

    /// Returns a replica with the registration of alice.
    private func replica() throws -> LiveReplica {
        let replica = LiveReplica(ReplicaConfiguration(release: Self.release, seed: 1))
        for packet in try registration(of: "alice", Self.release) {
            let header = try PacketHeader(datagram: packet.span.bytes, framing: .v2_3)
            replica.change { kept in
                var changes = ReplicaChanges()
                kept.apply(
                    packet.span.bytes, header, from: 1, release: Self.release, at: replica.now, into: &changes)
            }
        }
        return replica
    }

    /// Returns the configuration of a member that knows another one. Both have the registrations.
    private func member(_ node: Int32, knows other: Int32, port: Int) -> MemberConfiguration {
        func url(_ node: Int32) -> BINEndpoint { BINEndpoint(host: "127.0.0.\(node)", port: port) }
        var member = MemberConfiguration(cluster: 1, node: node, url: url(node), release: Self.release)
        member.nodes = [NodeConfiguration(node: other, url: url(other))]
        var contacts = CapabilityConfiguration("usrloc-contact-repl")
        contacts.isAnnounced = true
        contacts.syncsAtStart = true
        member.capabilities = [contacts]
        return member
    }

    /// Runs a server with the registration of alice, as node 1, while `task` runs.
    private func withServer(port: Int, _ task: @Sendable () async throws -> Void) async throws {
        var configuration = member(1, knows: 9, port: port)
        configuration.capabilities[0].servesSync = true
        configuration.isSeed = true
        configuration.timing.seedFallback = .milliseconds(100)
        let node = try ClusterNode(.init(member: configuration), handlers: replica().handlers)
        try await during({ try await node.run() }, task)
    }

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

    @Test func `LiveRegistrations gets the registrations of a server`() async throws {
        let port = TestPort.next()
        try await withServer(port: port) {
            let registrations = try LiveRegistrations(
                from: BINEndpoint(host: "127.0.0.1", port: port), to: BINEndpoint(host: "127.0.0.9", port: port),
                release: Self.release)
            try await during(registrations.run) {
                while registrations.contacts(of: "alice").isEmpty { try await Task.sleep(for: .milliseconds(10)) }
                #expect(registrations.contacts(of: "alice").map(\.uri) == ["sip:alice@192.0.2.7"])
            }
        }
    }

    #if SQLite
        @Test func `MirrorRegistrations writes the registrations of a server to SQLite`() async throws {
            let port = TestPort.next()
            let path = FileManager.default.temporaryDirectory.appendingPathComponent("mirror-\(UUID()).db").path
            defer { try? FileManager.default.removeItem(atPath: path) }
            let store = try SQLiteStore(path: path, .writing)
            try await withServer(port: port) {
                try await during {
                    try await mirror(member(9, knows: 1, port: port), to: store)
                } _: {
                    while try store.count(of: .contacts, at: 0) == 0 { try await Task.sleep(for: .milliseconds(10)) }
                }
            }
            #expect(try store.contacts(at: 0).map(\.uri) == ["sip:alice@192.0.2.7"])
        }
    #endif

    @Test func `RegistrationSite answers questions about users, and those about the cluster`() async throws {
        let node = try ClusterNode(.init(member: member(1, knows: 9, port: 5555)))
        let site = RegistrationSite(
            replica: try replica(), cluster: ClusterSite(node, metrics: PrometheusRegistry()))
        let listener = try await HTTPListener.bind(.init(HostAndPort("127.0.0.1", 0)), respond: site.respond)
        let http = HTTPCall(HostAndPort("127.0.0.1", try #require(listener.localAddress.port)), timeout: busyLimit)
        try await during(listener.run) {
            for (path, status, text) in [
                ("/contacts?user=alice", HTTPResponseStatus.ok, "sip:alice@192.0.2.7\n"),
                ("/contacts?user=bob", .notFound, "bob is not registered\n"),
                ("/contacts", .badRequest, "the parameter 'user' is missing\n"),
                ("/healthz", .ok, "ok; no other node is reachable\n"),
            ] {
                let response = try await http.ask(.GET, path)
                #expect(response.status == status && String(decoding: response.body, as: UTF8.self) == text)
            }
        }
    }
}
