import BINMessages
import BINNode
import BINProvisioning
import BINTagCommands
import Foundation
import ServiceLifecycle
import Synchronization
import TestSupport
import Testing

@testable import opensips_bin

@Suite struct FailoverCommandTests {
    @Test func `the commands of a tag run when the server gets and loses it, and a long one is ended`() async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        func lines() -> [String] {
            ((try? String(contentsOf: file, encoding: .utf8)) ?? "").split(separator: "\n").map(String.init)
        }
        let plan = try FailoverPlan(
            yaml: Array(
                """
                tags:
                  - name: vip
                    preference: [1]
                    started: echo started $TAG $FENCE $NODE >>\(file.path); sleep 1000
                    ended: echo ended $TAG $FENCE >>\(file.path)
                nodes: [{id: 1, bin: "bin:10.0.0.1:5555", mi: "http://a/mi", ip: 10.0.0.2, member: 11}]
                """.utf8))
        let (events, event) = AsyncStream.makeStream(of: FailoverEvent.self)
        let ends = Mutex<[WireName]>([])
        let commands = TagCommands(
            plan: plan, node: 1, events: events, whenEnded: { tag in ends.withLock { $0.append(tag) } },
            printer: EventPrinter(isJSON: true))
        let running = Task { await commands.run() }
        #expect(
            await happens { lines() == ["ended vip 0"] }, "an earlier run may have left its work behind: \(lines())")
        event.yield(.started("vip", fence: 7))
        #expect(await happens { lines().last == "started vip 7 1" })
        let ended = ContinuousClock.now
        event.yield(.ended("vip", fence: 7))
        #expect(await happens { lines().last == "ended vip 7" })
        #expect(ContinuousClock.now - ended < .seconds(60), "the command would have run for 1000 seconds")
        #expect(await happens { ends.withLock { $0 } == ["vip"] }, "the next server may begin")
        event.yield(.started("vip", fence: 9))
        #expect(await happens { lines().last == "started vip 9 1" })
        event.finish()
        #expect(await happens { lines().last == "ended vip 9" }, "when the process stops, the work of the tag ends")
        running.cancel()
        await running.value
    }

    @Test func `systemd hears that the process works, and nothing while it hangs`() async throws {
        let path = "/tmp/\(UUID().uuidString)"
        defer { unlink(path) }
        let socket = try #require(receiver(at: path))
        defer { close(socket) }
        var messages: [String] = []
        func receive() {
            var buffer = [UInt8](repeating: 0, count: 100)
            while case let length = recv(socket, &buffer, buffer.count, 0), length > 0 {
                messages.append(String(decoding: buffer[..<length], as: UTF8.self))
            }
        }
        let hangs = Atomic(false)
        let manager = ServiceManager({ ["NOTIFY_SOCKET": path, "WATCHDOG_USEC": "100000"][$0] }) {
            while hangs.load(ordering: .relaxed) { try? await Task.sleep(for: .milliseconds(5)) }
        }
        let running = Task { await manager.run() }
        #expect(
            await happens {
                receive()
                return messages.first == "READY=1" && messages.count { $0 == "WATCHDOG=1" } > 2
            }, "\(messages)")
        hangs.store(true, ordering: .relaxed)
        try await Task.sleep(for: .milliseconds(300))
        receive()
        let count = messages.count
        try await Task.sleep(for: .milliseconds(300))
        receive()
        #expect(messages.count == count)
        hangs.store(false, ordering: .relaxed)
        running.cancel()
        await running.value
    }

    /// Returns a socket that receives datagrams at a path, as systemd does.
    private func receiver(at path: String) -> CInt? {
        let socket = socket(AF_UNIX, CInt(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let result = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(socket, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        return socket >= 0 && result == 0 ? socket : nil
    }
}
