package import BINManagement
import BINMember
package import BINProvisioning
import BINWire
import ManagementProtocol
import NIOCore

/// Compares a plan with the server. As a service, it warns of the differences as soon as the server answers.
package struct PlanComparison: Sendable {
    let plan: FailoverPlan
    let node: Int32
    let client: ManagementClient

    package init(plan: FailoverPlan, node: Int32, client: ManagementClient) {
        (self.plan, self.node, self.client) = (plan, node, client)
    }

    package func differences() async throws(ManagementError) -> [String] {
        // A client that knows the release need not keep the FIFO to itself (MI-3).
        _ = try await client.release()
        let clusters = try await client.clusters(within: .seconds(5)) ?? [:]
        let listed = clusters[plan.cluster]?.peers.values.compactMap(\.url) ?? []
        var addresses: [BINEndpoint: SocketAddress] = [:]
        for url in Set(listed + plan.nodes.compactMap(\.server).flatMap { [$0.url, $0.memberURL] }) {
            addresses[url] = await url.resolve()
        }
        var own: [String] = []
        // If a link is up, the peer has a connection to the BIN port of the server.
        if let url = try? plan.node(node).server?.url, let listing = clusters[plan.cluster], listing.node == node,
            listing.peers.values.contains(where: { $0.link == "Up" }),
            let ends = try? await client.ownEndpoints(within: .seconds(5)),
            !ends.isEmpty, !ends.contains(where: { $0.port == url.port })
        {
            own = ["the server has no connection at \(url): check 'bin' of node \(node)"]
        }
        return own
            + plan.differences(from: clusters, on: node) {
                $0 == $1 || ($0.transport == $1.transport && addresses[$0] != nil && addresses[$0] == addresses[$1])
            }
    }

    /// Warns of the differences, as soon as the server answers.
    func report(to output: any EventOutput) async throws {
        var hasFailed = false
        while true {
            do throws(ManagementError) {
                for line in try await differences() { output.complain("warning: \(line)") }
                return
            } catch {
                if !hasFailed, !Task.isCancelled {
                    output.complain("warning: cannot compare the plan with \(client): \(error)")
                }
                hasFailed = true
            }
            try await Task.sleep(for: .seconds(1))
        }
    }
}
