import AgentProtocol
import BINHealing
import BINManagement
import BINWire
import ManagementProtocol

/// Collects the ``ServerTraits`` of an agent's own server.
struct ServerWatch {
    private var traits = ServerTraits()
    /// The start of the process that was examined. Its parameters and sockets stay until it ends.
    private var start: String?
    /// The addresses on which the server takes SIP over UDP.
    private var addresses: [IPAddress] = []

    mutating func traits(of server: Server, since serverStart: String) async -> ServerTraits {
        if start != serverStart {
            traits = ServerTraits()
            if let sockets = try? await server.client.sipAddresses(within: .seconds(2)),
                let examination = try? await server.examination(listsConnections: false, within: .seconds(5))
            {
                traits = ServerTraits(examination)
                addresses = sockets
                start = serverStart
            }
        }
        traits.hasAddresses = await LocalTraffic.hasAll(addresses)
        return traits
    }
}
