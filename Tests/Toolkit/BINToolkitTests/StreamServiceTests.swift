import BINToolkit
import Foundation
import Logging
import ServiceLifecycle
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct StreamServiceTests {
    private struct Job: Service {
        let work: @Sendable () async throws -> Void

        func run() async throws { try await work() }
    }

    private func listener(inMemory: Bool) async throws -> PacketListener {
        var configuration = PacketListener.Configuration()
        configuration.drainTimeout = busyLimit
        guard !inMemory else { return .inMemory(configuration: configuration) }
        return try await PacketListener(on: "tcp:127.0.0.1:0", configuration: configuration)
    }

    @Test(arguments: [true, false], [true, false])
    func `a sender reads the replies to its messages`(inMemory: Bool, acknowledged: Bool) async throws {
        let listener = try await listener(inMemory: inMemory)
        async let _ = listener.receive { packet, connection in
            let asked = try #require(try Tariff(packet: packet))
            try await connection.send(Tariff(id: asked.id, price: asked.price * 2))
        }
        var sender = PacketSender(to: listener)
        (sender.acknowledged, sender.connectTimeout) = (acknowledged, busyLimit)
        let prices = try await sender.withConnection { connection in
            try await connection.send((1...3).map { Tariff(id: "49", price: Decimal($0)) })
            var prices: [Decimal?] = []
            for try await packet in connection.replies.prefix(3) { prices.append(try Tariff(packet: packet)?.price) }
            return prices
        }
        #expect(prices == [2, 4, 6])
    }

    @Test(arguments: [true, false], [true, false])
    func `batches and single packets arrive in order, also borrowed`(onSocketThread: Bool, acknowledged: Bool)
        async throws
    {
        let packets = try (0..<6000).map { try Tariff(id: String(repeating: "4", count: $0 % 3000), price: 1).packet() }
        let exchange: @Sendable () async throws -> [[UInt8]] = {
            let listener = try await listener(inMemory: false)
            let received = Mutex<[[UInt8]]>([])
            async let _ = listener.receiveBorrowed { packet in
                let bytes = packet.withUnsafeBytes { Array($0) }
                received.withLock { $0.append(bytes) }
            }
            var sender = PacketSender(to: listener)
            (sender.acknowledged, sender.connectTimeout) = (acknowledged, busyLimit)
            try await sender.withConnection { connection in
                try await connection.send(Array(packets[..<5000]))
                for packet in packets[5000...] { try await connection.send(packet) }
            }
            return received.withLock { $0 }
        }
        let received = onSocketThread ? try await SocketThread.run(exchange) : try await exchange()
        let isComplete = received == packets
        #expect(isComplete, "\(received.count) packets")
    }

    @Test(arguments: [true, false]) func `a consumer that throws fails its sender`(inMemory: Bool) async throws {
        let listener = try await listener(inMemory: inMemory)
        async let _ = listener.receive { _ in throw CancellationError() }
        await #expect(throws: SendError.self) {
            try await PacketSender(to: listener).withConnection { connection in
                try await connection.send([Tariff(id: "49", price: 1), Tariff(id: "44", price: 1)])
            }
        }
    }

    @Test(arguments: [true, false]) func `a group stops its sender before its consumer`(inMemory: Bool) async throws {
        let listener = try await listener(inMemory: inMemory)
        let handled = Mutex<[String]>([])
        let consumer = Job {
            try await listener.receive { packet in
                let id = try Tariff(packet: packet)?.id ?? ""
                handled.withLock { $0.append(id) }
            }
        }
        let producer = Job {
            try await PacketSender(to: listener).withConnection { connection in
                try await connection.send(Tariff(id: "first", price: 1))
                try await gracefulShutdown()
                try await connection.send(Tariff(id: "last", price: 1))
            }
        }
        let group = ServiceGroup(services: [listener, consumer, producer], logger: Logger(label: "test"))
        async let running: Void = group.run()
        try #require(await happens { handled.withLock { !$0.isEmpty } })
        await group.triggerGracefulShutdown()
        try await running
        #expect(handled.withLock { $0 } == ["first", "last"])
    }
}
