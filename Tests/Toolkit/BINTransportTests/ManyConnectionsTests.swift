import BINTransport
import BINWire
import NIOCore
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5)), .serialized) struct ManyConnectionsTests {
    /// The number of connections: 10,000, or fewer if the process may not open two files for each.
    private static let count = Swift.min(10_000, (OpenFiles.allow(20_500) - 500) / 2)

    @Test(
        .enabled(if: count >= 1000, "this process may not open 2,500 files"),
        arguments: [count + 100, count / 3])
    func `ten thousand connections that send one byte each do not stop the service`(limit: Int) async throws {
        let count = Self.count
        var configuration = TCPServer.Configuration()
        configuration.limits.connections = limit
        // Long enough for a busy machine to exceed the limit before the first connections time out.
        configuration.limits.packetTimeout = .seconds(12)
        try await ServiceUnderFault.run(configuration) { service in
            let sockets = PlainSockets()
            let counters = service.server.counters
            for index in 0..<count {
                // Forty connections from each address.
                let source = try SocketAddress(ipAddress: "127.0.\(1 + index / 400).\(1 + index % 10)", port: 0)
                try sockets.open(from: source)
                try sockets.connect(index, to: service.server.localAddress, sending: 0x50)
                // Waits after every 500 connections, because the backlog of the listener holds only 1024.
                guard index % 500 == 499 || index == count - 1 else { continue }
                #expect(
                    await happens {
                        counters.value(.connectionsOpened) + counters.value(.connectionsRefused) >= index + 2
                    })
                #expect(await service.goesOn())
            }
            let refused = counters.value(.connectionsRefused, reason: "total_limit")
            #expect(limit > count ? refused == 0 : refused > 0)
            if refused > 0 { #expect(await service.lines.show(["refused a connection", "limit of \(limit)"])) }
            #expect(
                await happens {
                    counters.value(.connectionsClosed, reason: "incomplete_packet") == count - refused
                })
            #expect(await service.lines.show(["the rest of a packet has not arrived", "peer=127.0.1.1:"]))
            #expect(await happens { service.server.connectionCount == 1 })
        }
    }
}
