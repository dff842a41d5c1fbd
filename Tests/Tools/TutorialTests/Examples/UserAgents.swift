import BINManagement
import BINMessages

/// Counts the registered phones of a server by their User-Agent, without joining its cluster.
func userAgents(on server: ManagementClient) async throws -> [String: Int] {
    var counts: [String: Int] = [:]
    try await server.forEachContact(within: .seconds(60)) { contact in
        counts[contact.userAgent, default: 0] += 1
        return true
    }
    return counts
}
