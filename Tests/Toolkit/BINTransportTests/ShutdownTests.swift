import BINTransport
import BINWire
import NIOCore
import TestSupport
import Testing

/// Each transport delivers the packets that it has accepted, or throws.
@Suite(.timeLimit(.minutes(5))) struct ShutdownTests {
    private func client(to target: BINEndpoint, draining: Duration = busyLimit) throws -> TCPClient {
        var configuration = TCPClient.Configuration()
        configuration.drainTimeout = draining
        return try TCPClient(target, configuration: configuration)
    }

    @Test(arguments: [false, true]) func `a client delivers a packet just before its shutdown`(runsFirst: Bool)
        async throws
    {
        try await withServer { server in
            for number: Int32 in 0..<20 {
                let client = try client(to: endpoint(server.localAddress))
                let running = runsFirst ? Task { try await client.run() } : nil
                try await client.send(packet(sequence: number))
                client.shutdown()
                if let running { try await running.value } else { try await client.run() }
                #expect(await receive(1, from: server.packets).map(\.sequence) == [number])
            }
        }
    }

    @Test func `a client that shuts down still reaches a late listener`() async throws {
        let target = BINEndpoint(host: "127.0.0.1", port: TestPort.next())
        let client = try client(to: target)
        try await client.send(packet())
        client.shutdown()
        async let running: Void = client.run()
        #expect(await happens { client.counters.value(.connectsFailed) > 0 })
        let server = try await TCPServer.bind(to: target)
        async let _ = server.run()
        #expect(await receive(1, from: server.packets).count == 1)
        try await running
    }

    @Test func `a client and a sender throw if nothing listens`() async throws {
        let target = BINEndpoint(host: "127.0.0.1", port: TestPort.next())
        let client = try client(to: target, draining: .milliseconds(100))
        try await client.send(packet())
        client.shutdown()
        await #expect(throws: SendError.self) { try await client.run() }
        let error = await #expect(throws: SendError.self) {
            try await PacketSender(to: target).withConnection {
                while true { try await $0.send(packet(length: 60_000)) }
            }
        }
        #expect(error?.code == .connectionRefused)
        #expect(error?.description == "sending failed: cannot connect to \(target): connection refused")
    }

    @Test(arguments: [nil, PacketCompression.deflate])
    func `a sender throws if the system refuses a datagram`(compression: PacketCompression?) async {
        let error = await #expect(throws: SendError.self) {
            try await PacketSender(to: "udp:127.0.0.1:0", compression: compression).withConnection {
                try await $0.send(packet())
            }
        }
        #expect(error?.code == .systemError)
        #expect(error?.description == "sending failed: invalid argument")
    }

    @Test(arguments: [true, false]) func `a server sends its queued answers before it closes`(peerReads: Bool)
        async throws
    {
        var configuration = TCPServer.Configuration()
        configuration.limits.unsentBytes = 32 << 20
        let server = try await TCPServer.bind(to: anyPort, configuration: configuration)
        let running = Task { try await server.run() }
        let peer = try await RawPeer(to: server.localAddress, reads: false)
        defer { peer.close() }
        try await peer.write(packet())
        let connection = try #require(await server.packets.first { _ in true }).connection
        let answer = packet(length: 60_000)
        for _ in 0..<200 { try await connection.send(answer) }
        server.close()
        peer.channel.setOption(.autoRead, value: peerReads).whenComplete { _ in }
        let hasSucceeded = (try? await running.value) != nil
        #expect(hasSucceeded == peerReads)
        #expect((server.counters.value(.packetsSent) == 200) == peerReads)
    }
}
