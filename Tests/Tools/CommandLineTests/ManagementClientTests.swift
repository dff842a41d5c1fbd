import BINManagement
import BINMessages
import BINWeb
import BINWire
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import TestSupport
import Testing

@Suite struct ManagementClientTests {
    private func failure(of address: String, within timeout: Duration = busyLimit) async throws -> ManagementError? {
        let client = try ManagementClient(address: address)
        return await #expect(throws: ManagementError.self) { try await client.release(within: timeout) }
    }

    @Test func `the client finds the command names of the server, and keeps them`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let client = try ManagementClient(address: server.fifo)
        for _ in 0..<2 { #expect(try await client.tags(of: 50, within: busyLimit) == ["vip": false]) }
        #expect(
            server.methods.withLock { $0 } == [
                "clusterer_list_shtags", "clusterer:list_shtags", "clusterer:list_shtags",
            ])
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: server.folder).sorted() == [
                ".opensips-cli.cfg", "fifo",
            ])
    }

    @Test func `a long answer is taken from the server before it is used`() async throws {
        let users = (0..<6000).map { "user\($0)" }
        let server = try StandInServer(users: users)
        defer { server.stop() }
        let client = try ManagementClient(address: server.fifo)
        _ = try await client.release(within: busyLimit)
        server.wasRead.withLock { $0 = nil }
        var found: [String] = []
        try await client.forEachContact(within: busyLimit) { contact in
            found.append(contact.aor.name)
            return server.wasRead.withLock { $0 } == true
        }
        #expect(found == users)
    }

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

    @Test func `each failure of a FIFO has its cause`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let path = server.folder + "/other"
        #expect(try await failure(of: path) == .down("no such file"))
        mkfifo(path, 0o600)
        #expect(try await failure(of: path) == .down("no process reads the FIFO"))
        let reader = open(path, O_RDWR | O_CLOEXEC)
        defer { close(reader) }
        #expect(try await failure(of: path, within: .milliseconds(50))?.description.contains("reply_dir") == true)
        #expect(try await failure(of: server.folder + "/.opensips-cli.cfg")?.description.contains("not a FIFO") == true)
    }

    @Test func `a login is sent over HTTP, and a wrong one is named`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let listener = try await HTTPListener.bind(.init(HostAndPort("127.0.0.1", 0))) { request in
            request.headers["authorization"] == "Basic b3BzOnNlY3JldA=="
                ? .text(.ok, server.answer(request.body)) : .text(.unauthorized, "")
        }
        let running = Task { try await listener.run() }
        defer { running.cancel() }
        let place = "127.0.0.1:\(listener.localAddress.port ?? 0)/mi"
        try "secret\r\n".write(toFile: server.folder + "/password", atomically: true, encoding: .utf8)
        for url in ["http://ops:secret@\(place)", "http://ops@\(place)?password-file=\(server.folder)/password"] {
            #expect(try await ManagementClient(address: url).release(within: busyLimit) == Release(4, 0, 1))
        }
        #expect(
            try await failure(of: "http://ops:x@\(place)")
                == .refused("HTTP status 401: the user or the password is wrong"))
        #expect(try await failure(of: "http://\(place)")?.description.contains("a login is needed") == true)
    }

    @Test func `a request travels in a datagram`() async throws {
        typealias Datagram = AddressedEnvelope<ByteBuffer>
        let server = try StandInServer()
        defer { server.stop() }
        let socket = try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton).bind(
            host: "127.0.0.1", port: 0
        ) { channel in
            channel.eventLoop.makeCompletedFuture {
                try NIOAsyncChannel<Datagram, Datagram>(wrappingChannelSynchronously: channel)
            }
        }
        let client = try ManagementClient(address: "udp:127.0.0.1:\(socket.channel.localAddress?.port ?? 0)")
        async let release = client.release(within: busyLimit)
        try await socket.executeThenClose { inbound, outbound in
            for try await request in inbound.prefix(1) {
                let answer = ByteBuffer(string: server.answer(Array(buffer: request.data)))
                try await outbound.write(Datagram(remoteAddress: request.remoteAddress, data: answer))
            }
        }
        #expect(try await release == Release(4, 0, 1))
    }
}
