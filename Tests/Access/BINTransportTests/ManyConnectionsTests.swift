import BINTransport
import BINWeb
import BINWire
import NIOCore
import NIOHTTP1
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
            if refused > 0 { #expect(await service.lines.show(["connection refused", "total_limit"])) }
            #expect(
                await happens {
                    counters.value(.connectionsClosed, reason: "incomplete_packet") == count - refused
                })
            #expect(await service.lines.show(["a packet was not completed in time", "peer=127.0.1.1:"]))
            #expect(await happens { service.server.connectionCount == 1 })
        }
    }

    /// Runs in its own process, because it lowers the limit of open files. That process inherits the open sockets of
    /// other tests. `make test` therefore runs this test and the next one alone.
    @Test(.enabled(if: OpenFiles.mayBeRestricted, "runs only by itself, with BIN_TESTS_ALONE=1"))
    func `a listener that runs out of file descriptors waits and then continues`() async throws {
        await #expect(processExitsWith: .success) {
            try await ServiceUnderFault.run { service in
                let sockets = PlainSockets()
                for _ in 0..<60 { try sockets.open(from: SocketAddress(ipAddress: "127.0.0.1", port: 0)) }
                #expect(OpenFiles.restrict(toFurther: 20))
                for index in 0..<60 { try sockets.connect(index, to: service.server.localAddress, sending: 0x50) }
                #expect(await happens { service.server.counters.value(.acceptsFailed) > 0 })
                #expect(await service.lines.show(["cannot accept a connection", "Too many open files"]))
                #expect(await service.goesOn())
                try await Task.sleep(for: .seconds(2))
                #expect(service.server.counters.value(.acceptsFailed) < 20, "it tries again once per second")
                sockets.closeAll()
                let received = service.server.counters.value(.packetsReceived)
                let late = try await RawPeer(to: service.server.localAddress)
                try await late.write(packet(source: 5))
                #expect(await happens { service.server.counters.value(.packetsReceived) == received + 1 })
                late.close()
                #expect(await happens { service.server.connectionCount == 1 })
            }
        }
    }

    @Test(.enabled(if: OpenFiles.mayBeRestricted, "runs only by itself, with BIN_TESTS_ALONE=1"))
    func `an HTTP listener that runs out of file descriptors waits and then continues`() async throws {
        await #expect(processExitsWith: .success) {
            let lines = LogLines()
            var configuration = HTTPListener.Configuration(HostAndPort("127.0.0.1", 0))
            configuration.logger = lines.logger
            let listener = try await HTTPListener.bind(configuration) { _ in .text(.ok, "ok") }
            let running = Task { try await listener.run() }
            let sockets = PlainSockets()
            for _ in 0..<60 { try sockets.open(from: SocketAddress(ipAddress: "127.0.0.1", port: 0)) }
            #expect(OpenFiles.restrict(toFurther: 20))
            for index in 0..<60 { try sockets.connect(index, to: listener.localAddress, sending: 0x47) }
            #expect(await lines.show(["cannot accept a connection", "Too many open files"]))
            let busy = PlainSockets.processorSeconds
            try await Task.sleep(for: .seconds(2))
            #expect(PlainSockets.processorSeconds - busy < 0.5, "it tries again once per second")
            sockets.closeAll()
            let call = HTTPCall(HostAndPort("127.0.0.1", listener.localAddress.port ?? 0))
            #expect(await happens { (try? await call.ask(.GET, "/"))?.status == .ok })
            running.cancel()
            _ = await running.result
        }
    }
}
