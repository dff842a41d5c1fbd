import BINTransport
import BINWire
import NIOCore
import NIOEmbedded
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct CompressionTests {
    private let packets = (0..<400).map { packet(sequence: $0) }
    private let endless = PacketCompression(delay: .seconds(3600))

    private func envelopes(of packets: [[UInt8]]) throws -> [UInt8] {
        var bytes = ByteBuffer()
        try PacketFrameEncoder(compression: .deflate).encode(data: Array(packets.joined()), out: &bytes)
        return Array(buffer: bytes)
    }

    #if TLS
        private static let transports = ["udp", "tcp", "tls"]
    #else
        private static let transports = ["udp", "tcp"]
    #endif

    @Test(arguments: transports)
    func `packets arrive in order and in fewer bytes, without waiting at the end`(transport: String) async throws {
        var configuration = PacketListener.Configuration()
        var sender = PacketSender(to: anyPort, compression: endless)
        #if TLS
            sender.tls = TLSOptions(
                certificateChain: Certificates.node, privateKey: Certificates.nodeKey,
                trustRoots: Certificates.authority)
            configuration.tls = sender.tls
        #endif
        configuration.limits.unreadPackets = 10
        let listener = try await PacketListener(on: "\(transport):127.0.0.1:0", configuration: configuration)
        sender.target = listener.endpoint
        async let _ = listener.run()
        async let received = receive(400, from: listener.packets, acknowledges: true)
        try await sender.withConnection { try await $0.send(packets) }
        #expect(await received.map(\.sequence) == Array(0..<400))
        #expect(listener.counters.value(.packetsReceived) == 400)
        #expect(listener.counters.value(.bytesReceived) < 400 * 290 / 10)
    }

    @Test(arguments: ["udp", "tcp"], [false, true])
    func `a packet leaves after the delay, or at once before a PING`(transport: String, pings: Bool) async throws {
        var writer = PacketWriter()
        try writer.begin(capability: "clusterer-internal", type: 0)
        for number: Int32 in [1, -1] { try writer.write(number) }
        try writer.finish()
        let ping = pings ? [writer.copyBytes()] : []
        let listener = try await PacketListener(on: "\(transport):127.0.0.1:0")
        async let _ = listener.run()
        try await PacketSender(to: listener.endpoint, compression: pings ? endless : .deflate).withConnection {
            for number: Int32 in 0..<3 {
                try await $0.send([packet(sequence: number)] + ping)
                let received = await receive(1 + ping.count, from: listener.packets, acknowledges: true)
                #expect(received.map(\.sequence) == [number] + ping.map { _ in -1 })
            }
        }
    }

    @Test func `the delay does not hold up a full queue`() async throws {
        var configuration = TCPClient.Configuration()
        (configuration.compression, configuration.queuedPackets, configuration.drainTimeout) = (endless, 8, busyLimit)
        try await withServer { server in
            try await withClient(to: endpoint(server.localAddress), configuration) { client in
                for packet in packets { try await client.send(packet) }
            }
            #expect(await receive(400, from: server.packets).count == 400)
        }
    }

    @Test func `shared envelopes fit into a frame, and closing sends them`() async throws {
        var configuration = UDPTransport.Configuration()
        (configuration.compression, configuration.limits.unpacksEnvelopes) = (endless, false)
        let address = BINEndpoint(.udp, host: "127.0.0.1", port: 0)
        let receiver = try await UDPTransport.bind(to: address, configuration: configuration)
        let sender = try await UDPTransport.bind(to: address, configuration: configuration)
        var random = SeededRandom(seed: 1)
        let noisy = packets.prefix(50).map {
            Array($0.prefix(150)) + (0..<140).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        }
        try await sender.send(noisy, to: receiver.localAddress)
        sender.close()
        await #expect(throws: SendError.closed) { try await sender.send(noisy, to: receiver.localAddress) }
        async let _ = receiver.run()
        var count = 0
        for await batch in receiver.packets {
            #expect((0..<batch.count).allSatisfy { batch.header(at: $0).length <= 1400 })
            batch.forEach { count += Envelope.statedContent($0, $1)?.packets ?? 0 }
            if count == 50 { break }
        }
    }

    @Test func `many envelopes in one read are unpacked in bounded parts`() async throws {
        let stream = Array(repeatElement(try envelopes(of: packets), count: 50).joined())
        try await withServer { server in
            try await RawPeer(to: server.localAddress).write(stream)
            var count = 0
            for await batch in server.packets {
                #expect(batch.byteCount <= 1 << 18)
                count += batch.count
                if count == 20_000 { break }
            }
        }
    }

    @Test func `a damaged envelope yields none of its packets, and keeps the connection`() async throws {
        var damaged = try envelopes(of: Array(packets[..<5]))
        damaged[40] ^= 1
        let listener = try await PacketListener(on: "127.0.0.1:0")
        let peer = try await RawPeer(to: SocketAddress(ipAddress: "127.0.0.1", port: listener.endpoint.port))
        try await peer.write(damaged + packets[9])
        var received: [[UInt8]] = []
        try await listener.receive { packet in
            received.append(packet)
            if packet == packets[9] { listener.close() }
        }
        #expect(received == [damaged, packets[9]])
        #expect(listener.counters.value(.packetsRefused, reason: "bad_checksum") == 1)
    }

    @Test func `the rate limit counts the packets inside`() async throws {
        var configuration = TCPServer.Configuration()
        configuration.limits.packetsPerSecond = 50
        try await withServer(configuration) { server in
            try await RawPeer(to: server.localAddress).write(envelopes(of: packets))
            #expect(await happens { server.counters.value(.readsPaused, reason: "rate_limit") > 0 })
        }
    }

    @Test(arguments: [1, 100_000]) func `the frame handlers work in a pipeline`(piece: Int) throws {
        let channel = EmbeddedChannel(handlers: [
            ByteToMessageHandler(PacketFrameDecoder()), MessageToByteHandler(PacketFrameEncoder()),
        ])
        try channel.writeOutbound(packets[0])
        var stream = try #require(try channel.readOutbound(as: ByteBuffer.self))
        stream.writeBytes(try envelopes(of: Array(packets[1..<9])))
        while stream.readableBytes > 0, let part = stream.readSlice(length: min(piece, stream.readableBytes)) {
            try channel.writeInbound(part)
        }
        #expect(try (0..<10).compactMap { _ in try channel.readInbound(as: [UInt8].self) } == Array(packets[..<9]))
        #expect(throws: WireError.self) { try channel.writeInbound(ByteBuffer(string: "HTTP")) }
        #expect(throws: SendError.self) { try channel.writeOutbound([UInt8](packets[0].dropLast())) }
    }
}
