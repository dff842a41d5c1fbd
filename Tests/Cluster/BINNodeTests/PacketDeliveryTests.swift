import BINCluster
import BINNode
import BINServices
import BINTransport
import BINWire
import LibC
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct PacketDeliveryTests {
    /// Supplies the same packet up to `limit` times. Every third attempt throws an error instead.
    private struct Supply: PacketSupply {
        let packet: [UInt8]
        let limit: Int
        let interval: Duration
        var number = 0

        mutating func next() throws -> OutgoingPacket? {
            guard number < limit else { return nil }
            number += 1
            if number % 3 == 0 { throw UnusablePacket("packet \(number) cannot be made") }
            return OutgoingPacket(bytes: packet, framing: .v2_3, due: interval * number)
        }
    }

    /// Supplies one packet. Then waits until it has arrived, as a program does that answers at the other end of a pipe.
    private struct Dialogue: PacketSupply {
        let packet: [UInt8]
        let receiver: Keeper
        var isSupplied = false

        mutating func next() throws -> OutgoingPacket? {
            guard isSupplied else {
                isSupplied = true
                return OutgoingPacket(bytes: packet, framing: .v2_3)
            }
            let end = ContinuousClock.now + busyLimit
            while receiver.received.isEmpty {
                guard ContinuousClock.now < end else { throw SendError.cancelled }
                usleep(1000)
            }
            return nil
        }
    }

    @Test func `a member sends a packet before it waits for more input`() async throws {
        let cluster = try Cluster()
        let keeper = Keeper("cachedb-local-repl")
        let one = try cluster.node(1, knows: [], handlers: [keeper])
        var configuration = PacketDelivery.Configuration(target: cluster.url(1))
        configuration.member = cluster.configuration(9, knows: [1]).member
        let delivery = PacketDelivery(configuration)
        var writer = PacketWriter()
        try writer.begin(
            capability: Array("cachedb-local-repl".utf8).span.bytes, type: 1, version: 3, framing: .v2_3)
        try writer.write(Int32(17))
        try writer.finish(routing: Routing(cluster: 1, source: 9, destination: 1))
        let supply = Dialogue(packet: writer.copyBytes(), receiver: keeper)
        // A member that has no link after three seconds gives one of these reasons. A busy machine can take that long.
        let delays: [NodeObstacle] = [
            .silent(1, cluster.url(1), cluster: 1), .idInUse(1, cluster.url(1), own: 9),
            .notConnected(1, cluster.url(1), reason: "connection timed out"),
        ]
        let outcome = try await running([one]) {
            for _ in 0..<5 {
                let outcome = try await delivery.send(supply) { _ in }
                if !delays.contains(where: { $0.description == outcome.failure }) { return outcome }
            }
            return try await delivery.send(supply) { _ in }
        }
        #expect(outcome.failure == nil && outcome.sent == 1, "\(outcome.failure ?? "")")
        #expect(keeper.received.map(\.number) == [17])
    }

    private func delivery() -> PacketDelivery {
        PacketDelivery(PacketDelivery.Configuration(target: BINEndpoint(.udp, host: "127.0.0.1", port: 9)))
    }

    @Test func `a member whose ID is in use at another address delivers nothing`() async throws {
        let cluster = try Cluster()
        let one = try cluster.node(1, knows: []) { $0.nodes = [cluster.misplaced(9)] }
        var configuration = PacketDelivery.Configuration(target: cluster.url(1))
        configuration.member = cluster.configuration(9, knows: [1]).member
        configuration.sender.connectTimeout = .seconds(3)
        let delivery = PacketDelivery(configuration)
        let supply = Supply(packet: try packet(), limit: 1, interval: .zero)
        let outcome = try await running([one]) { try await delivery.send(supply) { _ in } }
        #expect(outcome.sent == 0)
        // On a busy machine, the answer that tells the exact reason can come too late.
        let silence = NodeObstacle.silent(1, cluster.url(1), cluster: 1).description
        #expect([SessionError.notReached(.notLinkedBack(1)).description, silence].contains(outcome.failure))
    }

    private func packet() throws -> [UInt8] {
        var writer = PacketWriter()
        try writer.begin(capability: Array("test".utf8).span.bytes, type: 0, version: 1, framing: .v2_3)
        try writer.finish()
        return writer.copyBytes()
    }

    @Test func `packets that cannot be made are counted, and the others are sent`() async throws {
        let supply = Supply(packet: try packet(), limit: 9, interval: .zero)
        let outcome = try await delivery().send(supply) { _ in }
        #expect(outcome.sent == 6 && outcome.leftOut == 3 && outcome.failure == nil && !outcome.isEmpty)
    }

    @Test func `a stopped delivery ends before its next packet is due`() async throws {
        let delivery = delivery()
        let supply = Supply(packet: try packet(), limit: .max, interval: .seconds(3600))
        async let outcome = delivery.send(supply) { _ in }
        delivery.stop()
        #expect(try await outcome.sent == 0)
    }
}
