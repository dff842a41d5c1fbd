import BINTransport
import BINWeb
import BINWire
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

/// Each test runs in its own process, because it lowers the limit of open files. That process would inherit the sockets of other
/// tests, so `make test` runs this suite beside the tests that only compute.
@Suite(.timeLimit(.minutes(20))) struct DescriptorLimitTests {
    @Test func `a listener that runs out of file descriptors waits and then continues`() async throws {
        await #expect(processExitsWith: .success) {
            try await ServiceUnderFault.run { service in
                let sockets = PlainSockets()
                for _ in 0..<60 { try sockets.open(from: SocketAddress(ipAddress: "127.0.0.1", port: 0)) }
                #expect(OpenFiles.restrict(toFurther: 50))
                for index in 0..<60 { try sockets.connect(index, to: service.server.localAddress, sending: 0x50) }
                #expect(await happens { service.server.counters.value(.acceptsFailed) > 0 })
                #expect(await service.lines.show(["cannot accept a connection", "too many open files"]))
                #expect(OpenFiles.canOpen(16), "the rest of the process needs descriptors")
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

    @Test func `an HTTP listener that runs out of file descriptors waits and then continues`() async throws {
        await #expect(processExitsWith: .success) {
            let lines = LogLines()
            var configuration = HTTPListener.Configuration(HostAndPort("127.0.0.1", 0))
            configuration.logger = lines.logger
            let listener = try await HTTPListener.bind(configuration) { _ in .text(.ok, "ok") }
            let running = Task { try await listener.run() }
            let sockets = PlainSockets()
            for _ in 0..<60 { try sockets.open(from: SocketAddress(ipAddress: "127.0.0.1", port: 0)) }
            #expect(OpenFiles.restrict(toFurther: 50))
            for index in 0..<60 { try sockets.connect(index, to: listener.localAddress, sending: 0x47) }
            #expect(await lines.show(["cannot accept a connection", "too many open files"]))
            #expect(OpenFiles.canOpen(16), "the rest of the process needs descriptors")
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
