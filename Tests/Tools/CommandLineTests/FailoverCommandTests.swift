import ArgumentParser
import BINFailover
import BINMessages
import BINNode
import BINProvisioning
import Foundation
import ServiceLifecycle
import Synchronization
import TestSupport
import Testing

@testable import BINServices
@testable import opensips_bin

private actor Holder: TagHolder {
    var lease: Duration? = .seconds(600)
    var ends: [WireName] = []
    var failures: [FailedCommand?] = []
    let adopts: Bool
    var isPaused = false
    var isStarting = false

    init(adopts: Bool = false) { self.adopts = adopts }

    func remainingLease(on tag: WireName) -> Duration? { lease }
    func hasAdoptedWork(of tag: WireName) -> Bool { adopts }
    func setWork(_ work: TagKeeper.Work, of tag: WireName, failure: FailedCommand?) { failures.append(failure) }
    func set(_ mark: TagReport.Mark, of tag: WireName, to isSet: Bool) { isStarting = isSet }
    func workEnded(_ tag: WireName) { ends.append(tag) }
    func expire() { lease = nil }
}

@Suite struct FailoverCommandTests {
    /// Gives a tag to a server, and runs `body` with a function that reads the file `$LOG`.
    private func start(_ command: String, adopts: Bool = false, _ body: (Holder, () -> String) async -> Void)
        async throws
    {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        let text = """
            tags: [{name: vip, preference: [1], started: "LOG=\(file.path); \(command)"}]
            nodes: [{id: 1, bin: "bin:10.0.0.1:5555", mi: "http://a/mi", ip: 10.0.0.2, member: 11}]
            """
        let (events, event) = AsyncStream.makeStream(of: FailoverEvent.self)
        let commands = PlanCommands(
            plan: try FailoverPlan(yaml: Array(text.utf8)), node: 1, printer: EventPrinter(isJSON: true), workFiles: nil
        )
        let holder = Holder(adopts: adopts)
        let running = Task { await TagCommands(commands, events: events, holder: holder).run() }
        event.yield(.started("vip", fence: 7))
        await body(holder) { (try? String(contentsOf: file, encoding: .utf8)) ?? "" }
        event.finish()
        running.cancel()
        await running.value
    }

    @Test(arguments: [false, true]) func `a failed start is repeated, and then reported`(adopts: Bool) async throws {
        try await start("echo >>$LOG; false", adopts: adopts) { holder, log in
            #expect(await happens { await holder.failures.first??.isAdopted == adopts })
            #expect(log().count >= 3)
        }
    }

    @Test func `a command that ignores SIGTERM ends with its lease`() async throws {
        try await start("trap '' TERM; echo $$ >$LOG; exec sleep 1000") { holder, log in
            #expect(await happens { log().hasSuffix("\n") })
            func runs() -> Bool {
                (try? String(contentsOfFile: "/proc/\(log().dropLast())/stat", encoding: .utf8))?.contains(") Z")
                    == false
            }
            #expect(runs())
            await holder.expire()
            #expect(await happens { !runs() })
        }
    }

    @Test func `fence ends the work although it cannot reach the server`() async throws {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: file) }
        try """
        tags: [{name: vip, preference: [1], ended: "echo $TAG >\(file.path)"}]
        nodes: [{id: 1, bin: "bins:127.0.0.1:1", mi: "fifo:/none", ip: 127.0.0.2, member: 11}]
        """.write(to: file, atomically: true, encoding: .utf8)
        let fence = try FailoverFenceCommand.parse(["--plan", file.path, "--id", "1", "--http", "8080"])
        await #expect(throws: CommandFailure.self) { try await fence.run() }
        #expect(try String(contentsOf: file, encoding: .utf8) == "vip\n")
    }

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
        let holder = Holder()
        let planned = PlanCommands(
            plan: plan, node: 1, printer: EventPrinter(isJSON: true), workFiles: file.path + ".begun")
        let fresh = PlanCommands(
            plan: plan, node: 1, printer: EventPrinter(isJSON: true), workFiles: file.path + ".fresh")
        await fresh.noteStart(hasRunBefore: false)
        await fresh.end(plan.tags[0], fence: 0)
        #expect(lines().isEmpty, "this host has never had the tag")
        await planned.noteStart(hasRunBefore: true)
        let commands = TagCommands(planned, events: events, holder: holder)
        let running = Task { await commands.run() }
        #expect(
            await happens { lines() == ["ended vip 0"] }, "an earlier run may have left its work behind: \(lines())")
        event.yield(.started("vip", fence: 7))
        #expect(await happens { lines().last == "started vip 7 1" })
        #expect(await holder.isStarting)
        let ended = ContinuousClock.now
        event.yield(.ended("vip", fence: 7))
        #expect(await happens { lines().last == "ended vip 7" })
        #expect(ContinuousClock.now - ended < .seconds(60), "the command would have run for 1000 seconds")
        #expect(await happens { await holder.ends == ["vip"] }, "the next server may begin")
        #expect(await !holder.isStarting)
        await planned.end(plan.tags[0], fence: 0)
        #expect(lines().last == "ended vip 7", "the work has ended already")
        event.yield(.started("vip", fence: 9))
        #expect(await happens { lines().last == "started vip 9 1" })
        event.finish()
        #expect(await happens { lines().last == "ended vip 9" }, "when the process stops, the work of the tag ends")
        running.cancel()
        await running.value
    }

    @Test func `the stop command learns how long the leases of a crashed process last`() async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let note = try #require(LeaseNote(in: folder.path))
        let running = Task { await note.keep(every: .milliseconds(10)) { .seconds(600) } }
        #expect(await happens { (Duration.seconds(500) ... .seconds(600)).contains(note.rest) })
        running.cancel()
        await running.value
        #expect(note.rest == .zero)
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
