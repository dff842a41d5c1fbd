import BINManagement
import BINMessages
import Foundation
import StandIns
import Synchronization
import TestSupport
import Testing

@Suite struct InterruptedListTests {
    @Test func `a server can finish its answer after the command was interrupted`() async throws {
        let server = try StandInServer(users: (0..<2000).map { "user\($0)" })
        defer { server.stop() }
        server.isBusy.store(true, ordering: .relaxed)
        let tool = try RunningTool(["contacts", "--mi", server.fifo])
        #expect(await happens { server.methods.withLock { $0.contains("usrloc:dump") } })
        #expect(try await tool.interrupt() == 1)
        server.wasRead.withLock { $0 = nil }
        server.isBusy.store(false, ordering: .relaxed)
        #expect(await happens { server.wasRead.withLock { $0 } == true })
    }

    @Test(arguments: [false, true])
    func `a short request outlasts the list of another process`(isFirstRequest: Bool) async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let client = try ManagementClient(address: server.fifo)
        if !isFirstRequest { _ = try await client.release(within: busyLimit) }
        server.isBusy.store(true, ordering: .relaxed)
        let tool = try RunningTool(["contacts", "--mi", server.fifo])
        #expect(await happens { server.methods.withLock { $0.contains("usrloc:dump") } })
        let timeout = Duration.seconds(4)
        async let release = client.release(within: timeout)
        try await Task.sleep(for: timeout + .seconds(1))
        server.isBusy.store(false, ordering: .relaxed)
        #expect(try await release == Release(4, 0, 1))
        _ = try await tool.interrupt()
    }
}
