import BINWire
import NIOCore
import TestSupport
import Testing

@testable import BINTransport

@Suite(.timeLimit(.minutes(5))) struct AcknowledgementTests {
    private struct Stop: Error {}

    @Test(arguments: StreamKind.all) func `a packet is delivered when the closure has returned`(kind: StreamKind)
        async throws
    {
        let (listener, handled, gate) = (try await kind.listener(), Handled(), Gate())
        async let _ = listener.receive { if try handled.add($0) == 3 { try await gate.pass() } }
        try await kind.sender(to: listener.endpoint.port, acknowledged: true).withConnection { connection in
            try await connection.send((1...5).map { packet(sequence: $0) })
            #expect(await happens { connection.deliveredCount == 2 })
            let waiting = Task { try await connection.waitForDelivery() }
            waiting.cancel()
            await #expect(throws: SendError.cancelled) { try await waiting.value }
            #expect(connection.deliveredCount == 2 && handled.count == 3)
            gate.open()
            try await connection.waitForDelivery()
            #expect(connection.deliveredCount == 5 && handled.count == 5)
            try await connection.send(packet(sequence: 6))
        }
        #expect(handled.numbers == Array(1...6))
    }

    @Test(arguments: StreamKind.all) func `a consumer that keeps running sees each packet once`(kind: StreamKind)
        async throws
    {
        let (listener, handled) = (try await kind.listener(), Handled())
        async let _ = listener.receive {
            if try handled.add($0).isMultiple(of: 100) { try await Task.sleep(for: .milliseconds(5)) }
        }
        let proxy = try await StreamProxy(to: listener.endpoint)
        var random = SeededRandom(seed: 2)
        try await kind.sender(to: proxy.port, acknowledged: true).withConnection { connection in
            for round: Int32 in 0..<8 {
                try await connection.send(packet(sequence: round * 500))
                try await connection.waitForDelivery()
                let bytes = Int.random(in: 0..<(kind.compression == nil ? 100_000 : 1000), using: &random)
                proxy.plan(.cut(resets: round.isMultiple(of: 2)), afterBytes: bytes)
                try await connection.send((1..<500).map { packet(sequence: round * 500 + $0) })
                #expect(await happens { proxy.hasCommittedFault })
            }
        }
        #expect(handled.numbers == Array(0..<4000))
    }

    @Test(arguments: StreamKind.all, [false, true])
    func `the next consumer goes on where the former has stopped`(kind: StreamKind, closes: Bool) async throws {
        let (port, handled) = (TestPort.next(), Handled())
        let first = try await kind.listener(port: port)
        async let sending: Void = kind.sender(to: port, acknowledged: true).withConnection { connection in
            try await connection.send((0..<100).map { packet(sequence: $0) })
            try await connection.waitForDelivery()
            try await connection.send((100..<200).map { packet(sequence: $0) })
        }
        try? await first.receive {
            if handled.count == 50, closes { first.close() }
            if handled.count == 50, !closes { throw Stop() }
            try handled.add($0)
        }
        #expect(first.counters.value(.packetsLost) == 0)
        let second = try await kind.listener(port: port)
        async let _ = second.receive { try handled.add($0) }
        try await sending
        #expect(handled.numbers == Array(0..<200))
    }

    @Test func `a busy consumer repeats its acknowledgement, so that its sender keeps the connection`() async throws {
        let (listener, gate) = (try await StreamKind.plain.listener(), Gate())
        async let _ = listener.receive { _ in try await gate.pass() }
        let peer = try await RawPeer(to: SocketAddress(ipAddress: "127.0.0.1", port: listener.endpoint.port))
        defer { peer.close() }
        let (waiting, done) = (StreamControl.ack(delivered: 7).packet, StreamControl.ack(delivered: 8).packet)
        try await peer.write(StreamControl.open(stream: Array(1...16), confirmed: 7).packet + packet())
        #expect(await happens { peer.answers.starts(with: waiting + waiting + waiting) })
        gate.open()
        #expect(await happens { peer.answers.suffix(done.count).elementsEqual(done) })
    }

    @Test func `a sender keeps a bounded number of bytes, and throws if they are never acknowledged`() async throws {
        var configuration = TCPServer.Configuration()
        configuration.acknowledges = true
        let server = try await TCPServer.bind(to: anyPort, configuration: configuration)
        async let _ = server.run()
        async let _ = receive(.max, from: server.packets)
        var settings = TCPClient.Configuration()
        (settings.acknowledged, settings.drainTimeout) = (true, .milliseconds(100))
        let client = try TCPClient(endpoint(server.localAddress), configuration: settings)
        let running = Task { try await client.run() }
        async let _ = { for number in Int32(0)... { try await client.send(noisyPacket(number)) } }()
        #expect(await happens { client.writtenThrough >= 50 })
        #expect(await !happens(within: .milliseconds(500)) { client.writtenThrough * 40_000 > 5 << 20 })
        let waiting = Task { try await client.waitForDelivery(through: 1) }
        client.shutdown()
        let error = await #expect(throws: SendError.self) { try await running.value }
        #expect(error?.description.contains("were not acknowledged") == true)
        await #expect(throws: SendError.closed) { try await waiting.value }
    }

    @Test func `a consumer of batches acknowledges them itself, in any order`() async throws {
        var configuration = TCPServer.Configuration()
        configuration.acknowledges = true
        var settings = StreamKind.plain.client
        settings.acknowledged = true
        try await withServer(configuration) { server in
            try await withClient(to: endpoint(server.localAddress), settings) { client in
                var batches: [InboundPackets] = []
                for number: Int32 in 1...3 {
                    try await client.send(packet(sequence: number))
                    batches.append(try #require(await server.packets.first { _ in true }))
                }
                for index in [2, 0] { batches[index].acknowledge() }
                try await client.waitForDelivery(through: 1)
                #expect(client.confirmedThrough == 1)
                batches[1].acknowledge()
                try await client.waitForDelivery()
            }
        }
    }

    @Test func `a peer without the extension gets no packet, and the sender says so`() async throws {
        try await withServer { server in
            var sender = PacketSender(to: endpoint(server.localAddress))
            (sender.acknowledged, sender.connectTimeout) = (true, .seconds(5))
            let error = await #expect(throws: SendError.self) {
                try await sender.withConnection { try await $0.send(packet()) }
            }
            #expect(error?.description.hasSuffix("request for acknowledgements; it may lack the extension") == true)
            let batch = try #require(await server.packets.first { _ in true })
            #expect(batch.count == 1 && batch.withPacket(at: 0) { StreamControl.isControl($1, $0) })
        }
    }

    @Test func `settings that cannot acknowledge are refused`() async throws {
        var sender = try PacketSender(to: "udp:127.0.0.1:9")
        sender.acknowledged = true
        let error = await #expect(throws: SendError.self) { try await sender.withConnection { _ in } }
        #expect(error?.code == .invalidConfiguration)
        #expect(error?.description == "sending failed: acknowledged delivery needs TCP or TLS, not UDP")
        await #expect(throws: SendError.self) { try await TCPClient(anyPort).waitForDelivery() }
        var configuration = TCPClient.Configuration()
        (configuration.acknowledged, configuration.overflow) = (true, .dropOldest)
        let refusal = #expect(throws: TransportError.self) { try TCPClient(anyPort, configuration: configuration) }
        #expect(refusal?.code == .invalidConfiguration)
    }

    @Test func `a sender gives up if each connection ends at the same packet`() async throws {
        let listener = try await StreamKind.plain.listener { $0.limits.maximumPacketLength = 1000 }
        async let _ = listener.receive { _ in }
        var sender = StreamKind.plain.sender(to: listener.endpoint.port, acknowledged: true)
        sender.drainTimeout = .seconds(1)
        let error = await #expect(throws: SendError.self) {
            try await sender.withConnection {
                try await $0.send(packet(length: 2000))
                try await $0.waitForDelivery()
            }
        }
        #expect(error?.description.hasSuffix("without acknowledging packet 1") == true)
    }

    @Test func `the packets in a caller's envelope are counted one by one`() async throws {
        var envelope = ByteBuffer()
        try PacketFrameEncoder(compression: .deflate).encode(
            data: (0..<7).flatMap { packet(sequence: $0) }, out: &envelope)
        let (listener, handled) = (
            try await StreamKind.plain.listener { $0.limits.unpacksEnvelopes = false }, Handled()
        )
        async let _ = listener.receive { try handled.add($0) }
        let kind = StreamKind(transport: .bin, compression: .deflate)
        try await kind.sender(to: listener.endpoint.port, acknowledged: true).withConnection {
            try await $0.send(Array(buffer: envelope))
            try await $0.waitForDelivery()
            #expect($0.deliveredCount == 7)
        }
        #expect(handled.numbers == Array(0..<7))
    }

    @Test func `a listener remembers a bounded number of streams, and each one with a connection`() throws {
        let (table, host) = (StreamTable(capacity: 4), try #require(IPAddress("192.0.2.1")))
        let (open, old) = (table.stream([0], from: host), table.stream([1], from: host))
        _ = open.attach(1, confirmed: 0) { _ in }
        let later = (UInt8(2)..<20).map { table.stream([$0], from: host) }
        #expect(table.stream([0], from: host) === open)
        #expect(table.stream([16], from: host) === later[14])
        #expect(table.stream([1], from: host) !== old)
    }
}
