import BINTransport
import BINWire

/// Passes the packets that arrive at `server` on to another host, such as a test system, until the task is cancelled.
func copyPackets(from server: TCPServer, to host: BINEndpoint) async throws {
    var configuration = TCPClient.Configuration()
    // Otherwise, a slow host would also slow down the senders.
    configuration.overflow = .dropOldest
    let client = try TCPClient(host, configuration: configuration)
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await server.run() }
        group.addTask { try await client.run() }
        for await batch in server.packets {
            for index in 0..<batch.count { try await client.send(batch.bytes(at: index)) }
        }
        group.cancelAll()
    }
}
