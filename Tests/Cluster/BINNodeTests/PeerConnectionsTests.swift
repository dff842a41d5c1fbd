import BINCluster
import BINMessages
import BINTransport
import BINWire
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing

@testable import BINMember
@testable import BINNode

@Suite(.timeLimit(.minutes(1))) struct PeerConnectionsTests {
    @Test func `the connection to a node that was removed ends`() async throws {
        let connections = PeerConnections(TCPClient.Configuration(), inbox: PacketInbox())
        let urls = [9, 10].map { BINEndpoint(host: "127.0.0.1", port: $0) }
        let clients = Mutex<[any StreamClient]>([])
        for url in urls {
            connections.offer([], to: url) { client in clients.withLock { $0.append(client) } }
        }
        connections.keep([urls[0]])
        // Without `keep(_:)`, this client would try to connect forever.
        try await clients.withLock { $0[1] }.run()
    }

    @Test func `a node with a connection is only silent, although a further connection fails`() async throws {
        let isAccepted = SharedValue(false)
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelInitializer { $0.eventLoop.makeCompletedFuture { isAccepted.act { $0 = true } } }
            .bind(host: "127.0.0.1", port: 0).get()
        let url = BINEndpoint(host: "127.0.0.1", port: try #require(listener.localAddress?.port))
        var member = MemberConfiguration(
            cluster: 1, node: 9, url: BINEndpoint(host: "127.0.0.1", port: TestPort.next()), release: .newest)
        member.nodes = [NodeConfiguration(node: 1, url: url)]
        let obstacle = try await ClusterSession(.init(member: member)).run { node in
            #expect(await happens { isAccepted.act { $0 } })
            #expect(await happens { await node.connections.client(to: url)?.isConnected == true })
            try await listener.close()
            return await node.obstacle(to: 1)
        }
        #expect(obstacle == .silent(1, url, cluster: 1))
    }
}
