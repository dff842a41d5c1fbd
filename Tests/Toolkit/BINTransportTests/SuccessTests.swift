import BINWire
import NIOCore
import NIOPosix
import Scheduling
import TestSupport
import Testing

@testable import BINTransport

/// Without acknowledgements, too, a sender succeeds only if the consumer has handled all packets.
@Suite(.timeLimit(.minutes(5))) struct SuccessTests {
    private let packets = (0..<100).map { packet(sequence: $0) }

    @Test(arguments: StreamKind.all) func `a sender waits for a slow consumer`(kind: StreamKind) async throws {
        let (listener, handled) = (try await kind.listener(), Handled())
        async let _ = listener.receive { packet in
            try await Task.wait(for: .milliseconds(10))
            try handled.add(packet)
        }
        try await kind.sender(to: listener.endpoint.port).withConnection { try await $0.send(packets) }
        #expect(handled.numbers == Array(0..<100))
    }

    @Test(arguments: StreamKind.all) func `a consumer that ends late fails its sender`(kind: StreamKind) async throws {
        let (listener, handled) = (try await kind.listener(), Handled())
        async let _ = listener.receive { packet in
            guard try handled.add(packet) == 90 else { return }
            try await Task.wait(for: .seconds(1))
            throw CancellationError()
        }
        let error = await #expect(throws: SendError.self) {
            try await kind.sender(to: listener.endpoint.port).withConnection { try await $0.send(packets) }
        }
        #expect(error?.code == .packetsLost)
    }

    @Test func `a consumer that is killed after it has read all bytes fails its sender`() async throws {
        let consumer = ConsumerProcess()
        try await consumer.start(pause: 500_000)
        async let sending: Void = StreamKind.plain.sender(to: consumer.endpoint.port).withConnection {
            try await $0.send(packets)
        }
        try #require(await happens { consumer.runs[0].count >= 2 })
        consumer.kill()
        do {
            try await sending
            Issue.record("the sender has succeeded")
        } catch let error as SendError {
            #expect(error.code == .packetsLost)
        }
    }

    @Test func `a peer that answers in another protocol is an error`() async throws {
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { channel in
                channel.eventLoop.execute {
                    channel.writeAndFlush(ByteBuffer(string: "SSH-2.0-Example\r\n"), promise: nil)
                }
                return channel.eventLoop.makeSucceededVoidFuture()
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true).bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        let error = await #expect(throws: SendError.self) {
            try await StreamKind.plain.sender(to: server.localAddress?.port ?? 0).withConnection {
                try await $0.send(packet())
            }
        }
        #expect(error?.code == .wrongProtocol)
    }

    @Test func `a socket that is connected to itself is an error`() async throws {
        var sender = PacketSender(to: BINEndpoint(host: "127.0.0.1", port: TestPort.next()))
        sender.source = try SocketAddress(ipAddress: "127.0.0.1", port: sender.target.port)
        await #expect(throws: SendError.self) { try await sender.withConnection { try await $0.send(packet()) } }
    }

    @Test func `a refused sender learns the limit`() async throws {
        let (listener, handled) = (
            try await StreamKind.plain.listener { $0.limits.connectionsPerAddress = 1 }, Handled()
        )
        async let _ = listener.receive { try handled.add($0) }
        let sender = StreamKind.plain.sender(to: listener.endpoint.port)
        try await sender.withConnection { first in
            try await first.send(packet())
            try #require(await happens { handled.count == 1 })
            let error = await #expect(throws: SendError.self) {
                try await sender.withConnection { try await $0.send(packet()) }
            }
            #expect(error?.description.contains("limit of 1 connections per address") == true)
        }
    }

    @Test func `an idle stranger with half a packet is no loss`() async throws {
        let (listener, handled) = (try await StreamKind.plain.listener { $0.drainTimeout = .seconds(2) }, Handled())
        async let receiving: Void = listener.receive { try handled.add($0) }
        let stranger = try await RawPeer(to: SocketAddress(ipAddress: "127.0.0.1", port: listener.endpoint.port))
        defer { stranger.close() }
        try await stranger.write(packet() + packet().prefix(100))
        try #require(await happens { handled.count == 1 })
        listener.close()
        try await receiving
    }

    @Test func `a closing listener waits for a sender that pauses inside a packet`() async throws {
        let (listener, handled) = (try await StreamKind.plain.listener(), Handled())
        async let receiving: Void = listener.receive { try handled.add($0) }
        let peer = try await RawPeer(to: SocketAddress(ipAddress: "127.0.0.1", port: listener.endpoint.port))
        try await peer.write(packets[0] + packets[1].prefix(100))
        try #require(await happens { handled.count == 1 })
        listener.close()
        try await Task.wait(for: .seconds(1.5))
        try await peer.write(packets[1].dropFirst(100))
        try await receiving
        #expect(handled.numbers == [0, 1])
    }

    @Test func `the lag is the age of the oldest element that waits`() {
        var estimate = LagEstimate()
        let samples: [(queued: UInt64, finished: UInt64)] = [(5, 0), (9, 2), (9, 4), (9, 5), (9, 9)]
        let lags = samples.enumerated().map { estimate.lag(queued: $1.queued, finished: $1.finished, at: .seconds($0)) }
        #expect(lags == [0, 1, 2, 2, 0].map { .seconds($0) })
    }
}
