package import BINWire
import ManagementProtocol

extension ManagementClient {
    /// Returns the sockets at which the server takes SIP over UDP; nil if it does not list its processes.
    package func udpSockets(within timeout: Duration) async throws(ManagementError) -> [IPEndpoint]? {
        guard let list = try await resultIfAny(of: .processes, within: timeout) else { return nil }
        return ServerProcesses(list).udpEndpoints.sorted { $0.key < $1.key }.map(\.value)
    }
}
