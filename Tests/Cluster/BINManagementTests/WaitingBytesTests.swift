#if os(Linux)
    import BINManagement
    import BINWire
    import Foundation
    import ManagementProtocol
    import NIOCore
    import NIOPosix
    import StandIns
    import Synchronization
    import TestSupport
    import Testing

    @Suite struct WaitingBytesTests {
        private func unreadSocket(at host: String) async throws -> any Channel {
            try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton).channelOption(
                .autoRead, value: false
            )
            .bind(host: host, port: 0).get()
        }

        private func load(of server: StandInServer, times: Int = 1) async throws -> [WorkerLoad?] {
            let group = try await ServerGroup([(nil, try ManagementClient(address: server.fifo))], timeout: busyLimit)
            var loads: [WorkerLoad?] = []
            for _ in 0..<times {
                loads.append(
                    try await group.servers.first?.examination(listsConnections: false, within: busyLimit).load)
            }
            return loads
        }

        @Test func `the kernel tells the waiting bytes of each socket, and the server is not asked`() async throws {
            let (idle, stalled) = (try await unreadSocket(at: "127.0.0.1"), try await unreadSocket(at: "127.0.0.1"))
            let names = [idle, stalled].map { "udp:127.0.0.1:\($0.localAddress?.port ?? 0)" }
            let server = try StandInServer(sockets: names)
            defer { server.stop() }
            let datagram = AddressedEnvelope(
                remoteAddress: try #require(stalled.localAddress), data: ByteBuffer(repeating: 0, count: 500))
            try await idle.writeAndFlush(datagram)
            let load = try #require(try await load(of: server).first ?? nil)
            #expect(
                load.waiting[names[0]] == 0 && load.waiting[names[1]] == load.waitingBytes && load.waitingBytes >= 500)
            #expect(server.byteCounts.load(ordering: .relaxed) == 0)
            for channel in [idle, stalled] { try await channel.close() }
        }

        @Test func `a server whose sockets are elsewhere is asked, until it answers slowly`() async throws {
            let server = try StandInServer(sockets: ["udp:192.0.2.1:5060"])
            defer { server.stop() }
            #expect(try await load(of: server, times: 2).map { $0?.waitingBytes } == [7, 0])
            #expect(server.byteCounts.load(ordering: .relaxed) == 1)
        }
    }
#endif
