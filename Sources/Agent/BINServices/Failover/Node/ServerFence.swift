package import BINManagement
package import BINMember
package import BINMessages
import Scheduling

extension FailoverNode {
    /// Makes a server give up tags, without any lease. Use this after the process that kept the tags has died.
    /// - Parameter cluster: a running member of the server's cluster.
    /// - Returns: whether the server confirmed that no tag is active, or is not running.
    package static func fence(
        _ tags: [WireName], on server: Int32, of cluster: Int32, through node: ClusterNode,
        _ management: some ServerManagement, within timeout: Duration
    ) async throws(NodeError) -> Bool {
        let end = TimePoint.now + timeout
        repeat {
            for tag in tags { try await node.deactivate(tag: tag, on: server) }
            try? await Task.wait(for: .milliseconds(50))
            do throws(ManagementError) {
                let states = try await management.tags(of: cluster, within: .milliseconds(500))
                if !tags.contains(where: { states[$0] == true }) { return true }
            } catch {
                if error.isDown { return true }
            }
        } while TimePoint.now < end && !Task.isCancelled
        return false
    }
}
