import BINManagement
import BINMember
import BINMessages
import BINReplica
import BINWeb
import BINWire
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import StandIns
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

    @Test func `the client learns in which folder the server answers`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let client = try ManagementClient(address: server.fifo)
        _ = try await client.release(within: busyLimit)
        #expect(client.replyFolder == server.folder)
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
        chmod(server.folder + "/password", 0o600)
        for url in ["http://ops:secret@\(place)", "http://ops@\(place)?password-file=\(server.folder)/password"] {
            #expect(try await ManagementClient(address: url).release(within: busyLimit) == Release(4, 0, 1))
        }
        #expect(
            try await failure(of: "http://ops:x@\(place)")
                == .refused("HTTP status 401: the user or the password is wrong"))
        #expect(try await failure(of: "http://\(place)")?.description.contains("a login is needed") == true)
    }

    @Test func `requests to the FIFO of an old release take turns`() async throws {
        let server = try StandInServer(release: "3.1.3")
        defer { server.stop() }
        let client = try ManagementClient(address: server.fifo)
        #expect(try await client.release(within: busyLimit) == Release(3, 1, 3))
        let other = open(server.fifo, O_WRONLY | O_CLOEXEC)
        defer { close(other) }
        #expect(await happens { flock(other, LOCK_EX | LOCK_NB) == 0 })
        await #expect(throws: ManagementError.silent("it is busy with another request")) {
            try await client.release(within: .milliseconds(50))
        }
        #expect(server.methods.withLock { $0 } == ["version"])
        flock(other, LOCK_UN)
        #expect(try await client.release(within: busyLimit) == Release(3, 1, 3))
    }

    @Test func `a short request over HTTP outlasts a list of this process`() async throws {
        let server = try StandInServer()
        defer { server.stop() }
        let (lists, isOpen) = (SharedValue(0), SharedValue(true))
        let listener = try await HTTPListener.bind(.init(HostAndPort("127.0.0.1", 0))) { request in
            if String(decoding: request.body, as: UTF8.self).contains("dump") {
                isOpen.act { if lists.act({ $0 }) == 0 { $0 = false } }
                lists.act { $0 += 1 }
            }
            _ = await happens { isOpen.act { $0 } }
            return .text(.ok, server.answer(request.body))
        }
        let running = Task { try await listener.run() }
        defer { running.cancel() }
        let client = try ManagementClient(address: "http://127.0.0.1:\(listener.localAddress.port ?? 0)/mi")
        async let list: Void = client.forEachContact(within: busyLimit) { _ in true }
        try #require(await happens { !isOpen.act { $0 } })
        let timeout = Duration.seconds(4)
        async let release = client.release(within: timeout)
        try await Task.sleep(for: timeout + .seconds(1))
        isOpen.act { $0 = true }
        #expect(try await release == Release(4, 0, 1))
        try await list
    }

    // MARK: Datagrams

    private typealias Datagram = AddressedEnvelope<ByteBuffer>

    private func socket(at address: SocketAddress) async throws -> NIOAsyncChannel<Datagram, Datagram> {
        try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton).bind(to: address) { channel in
            channel.eventLoop.makeCompletedFuture {
                try NIOAsyncChannel<Datagram, Datagram>(wrappingChannelSynchronously: channel)
            }
        }
    }

    /// Answers the first request at one socket from another.
    private func answer(
        at socket: NIOAsyncChannel<Datagram, Datagram>, from sender: NIOAsyncChannel<Datagram, Datagram>
    ) async throws {
        let server = try StandInServer()
        defer { server.stop() }
        try await socket.executeThenClose { inbound, _ in
            for try await request in inbound.prefix(1) {
                let answer = ByteBuffer(string: server.answer(Array(buffer: request.data)))
                try await sender.channel.writeAndFlush(Datagram(remoteAddress: request.remoteAddress, data: answer))
            }
        }
    }

    @Test func `a request travels in a datagram`() async throws {
        let socket = try await socket(at: SocketAddress(ipAddress: "127.0.0.1", port: 0))
        let address = "udp:127.0.0.1:\(socket.channel.localAddress?.port ?? 0)"
        async let release = ManagementClient(address: address).release(within: busyLimit)
        try await answer(at: socket, from: socket)
        #expect(try await release == Release(4, 0, 1))
    }

    @Test func `a closed UDP port means that the server is down`() async throws {
        #expect(try await failure(of: "udp:127.0.0.1:\(TestPort.next())") == .down("connection refused"))
    }

    #if canImport(Glibc)
        @Test func `an answer may come from another address of the server`() async throws {
            let port = TestPort.next()
            let asked = try await socket(at: SocketAddress(ipAddress: "127.0.0.2", port: port))
            let other = try await socket(at: SocketAddress(ipAddress: "127.0.0.3", port: port))
            async let release = ManagementClient(address: "udp:127.0.0.2:\(port)").release(within: busyLimit)
            try await other.executeThenClose { _, _ in try await answer(at: asked, from: other) }
            #expect(try await release == Release(4, 0, 1))
        }

        @Test func `an answer on a Unix socket may exceed 64 KB`() async throws {
            let server = try StandInServer()
            defer { server.stop() }
            let path = server.folder + "/socket"
            let descriptor = Glibc.socket(AF_UNIX, CInt(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            let status = try SocketAddress(unixDomainSocketPath: path).withSockAddr {
                bind(descriptor, $0, socklen_t($1))
            }
            try #require(status == 0)
            Thread.detachNewThread {
                defer { close(descriptor) }
                let peer = UnsafeMutablePointer<sockaddr>.allocate(capacity: 1)
                defer { peer.deallocate() }
                var (request, length) = ([UInt8](repeating: 0, count: 4096), socklen_t(MemoryLayout<sockaddr>.size))
                let count = recvfrom(descriptor, &request, 4096, 0, peer, &length)
                let padding = String(repeating: " ", count: 100_000)
                let answer = padding + server.answer(Array(request.prefix(max(0, count))))
                sendto(descriptor, answer, answer.utf8.count, 0, peer, length)
            }
            #expect(try await ManagementClient(address: "unix:" + path).release(within: busyLimit) == Release(4, 0, 1))
        }
    #endif
}
