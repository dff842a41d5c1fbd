import BINTransport
import BINWire
import NIOCore
import Testing

@Suite(.timeLimit(.minutes(5))) struct TransportErrorTests {
    @Test(arguments: ["tcp", "udp"])
    func `a port that is taken has a code and a cause`(transport: String) async throws {
        let first = try await PacketListener(on: "\(transport):127.0.0.1:0")
        defer { first.close() }
        let error = await #expect(throws: TransportError.self) { try await PacketListener(on: "\(first.endpoint)") }
        #expect(error?.code == .addressInUse)
        #expect(error?.cause?.description == "address already in use")
        #expect(error?.description == "cannot listen on \(first.endpoint): address already in use")
    }

    @Test func `a listener that has ended says so`() async throws {
        let listener = try await PacketListener(on: "tcp:127.0.0.1:0")
        listener.close()
        try await listener.receive { _ in }
        let error = await #expect(throws: TransportError.self) { try await listener.receive { _ in } }
        #expect(error?.code == .closed)
    }

    @Test func `a consumer that ends before it has acknowledged all is a loss, also if its port then refuses`()
        async throws
    {
        struct Failure: Error {}
        let listener = try await PacketListener(on: "tcp:127.0.0.1:0")
        async let _ = listener.receive { _ in throw Failure() }
        var sender = PacketSender(to: listener.endpoint)
        sender.acknowledged = true
        sender.connectTimeout = .seconds(60)
        sender.drainTimeout = .seconds(5)
        let error = await #expect(throws: SendError.self) {
            try await sender.withConnection { connection in
                try await connection.send(packet())
                try await connection.waitForDelivery()
            }
        }
        #expect(error?.code == .packetsLost)
    }

    @Test func `a peer without acknowledgements differs from one that refuses the connection`() async throws {
        let server = try await TCPServer.bind(to: anyPort)
        async let _ = server.run()
        var sender = PacketSender(to: BINEndpoint(host: "127.0.0.1", port: server.localAddress.port))
        sender.acknowledged = true
        let error = await #expect(throws: SendError.self) {
            try await sender.withConnection { try await $0.send(packet()) }
        }
        #expect(error?.code == .acknowledgementsUnsupported)
    }
}
