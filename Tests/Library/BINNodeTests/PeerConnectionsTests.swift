import BINTransport
import BINWire
import Synchronization
import Testing

@testable import BINMember
@testable import BINNode

@Suite(.timeLimit(.minutes(1))) struct PeerConnectionsTests {
    @Test func `the connection to a node that was removed ends`() async throws {
        let connections = PeerConnections(TCPClient.Configuration(), inbox: PacketInbox())
        let urls = [9, 10].map { BINEndpoint(host: "127.0.0.1", port: $0) }
        let clients = Mutex<[TCPClient]>([])
        for url in urls {
            connections.offer([], to: url) { client in clients.withLock { $0.append(client) } }
        }
        connections.keep([urls[0]])
        // Without `keep(_:)`, this client would try to connect forever.
        try await clients.withLock { $0[1] }.run()
    }
}
