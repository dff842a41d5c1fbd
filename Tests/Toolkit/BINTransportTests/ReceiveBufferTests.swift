import BINTransport
import NIOCore
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10))) struct ReceiveBufferTests {
    @Test(.enabled(if: ReceiveBuffer.available > 200 << 20, "needs CAP_NET_ADMIN, or a high net.core.rmem_max"))
    func `a peer can send a hundred megabytes that wait unread, and the connection works afterwards`() async throws {
        var configuration = TCPServer.Configuration()
        configuration.limits.unreadBytes = 64 << 10
        try await withServer(configuration) { server in
            let peer = try await RawPeer(to: server.localAddress)
            try await peer.write(packet())
            var batches = server.packets.makeAsyncIterator()
            let connection = try #require(await batches.next()).connection
            await connection.setBuffer(isLarge: true)
            let part = ByteBuffer(bytes: packet(length: 32_000))
            let isSent: Void? = try await within(busyLimit) {
                for _ in 0..<3200 { try await peer.channel.writeAndFlush(part).get() }
            }
            #expect(isSent != nil && server.counters.value(.packetsReceived) < 100)
            #expect(await receive(3200, from: server.packets).count == 3200)
            await connection.setBuffer(isLarge: false)
            try await peer.write(packet(sequence: 7))
            #expect(await receive(1, from: server.packets).map(\.sequence) == [7])
        }
    }
}
