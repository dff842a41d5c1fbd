import BINWire
import Logging
import NIOCore
import NIOEmbedded
import Testing

@testable import BINTransport

@Suite struct PacketTimeoutTests {
    @Test func `the time for a packet does not pass while reading is paused`() async throws {
        var limits = TransportLimits()
        limits.unreadPackets = 1
        limits.packetTimeout = .seconds(4)
        let configuration = limits
        let inbox = PacketInbox()
        let address = try SocketAddress(ipAddress: "127.0.0.1", port: 5555)
        let connection = PacketConnection(transport: .bin, remote: address, local: address) { _ in }
        let channel = NIOAsyncTestingChannel()
        let loop = channel.testingEventLoop
        try await loop.executeInContext {
            try channel.pipeline.syncOperations.addHandler(
                PacketReadHandler(
                    intake: PacketIntake(
                        inbox: inbox, limits: configuration, counters: TransportCounters(transport: "tcp"),
                        logger: Logger(label: "test")),
                    connection: connection, framing: .v2_3, registry: nil, tap: nil, closing: CloseReasonBox(),
                    logger: Logger(label: "test")))
        }
        try await channel.connect(to: address)
        let bytes = packet(source: 1, length: 300)
        // Two packets fill the inbox. The third one is incomplete.
        try await channel.writeInbound(ByteBuffer(bytes: bytes + bytes + bytes.prefix(100)))
        channel.read()
        await loop.advanceTime(by: .seconds(3))
        var packets = inbox.makeAsyncIterator()
        #expect(await packets.next()?.count == 2)
        await loop.advanceTime(by: .seconds(2))
        #expect(channel.isActive, "the peer had only two seconds since reading went on")
        await loop.advanceTime(by: .seconds(3))
        #expect(!channel.isActive)
    }
}
