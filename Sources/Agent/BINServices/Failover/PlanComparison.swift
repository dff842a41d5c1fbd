package import BINManagement
import BINMember
package import BINProvisioning
import BINWire
import ManagementProtocol
import NIOCore
import Scheduling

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
            listing.peers.values.contains(where: { $0.link == .up }),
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

    /// Returns why the trunks of the plan's tags are not registered, or will not be, as sentences.
    package func trunkFaults() async throws(ManagementError) -> [String] {
        guard try await client.canHaveTrunks(within: .seconds(5)) else { return [] }
        let trunks = try await client.trunks(within: .seconds(5))
        let tags = plan.tags.filter { tag in
            tag.preference.contains(node) && trunks.contains { $0.cluster == plan.cluster && $0.tag == "\(tag.name)" }
        }
        if !tags.isEmpty, await client.ignoresTagsOfTrunks(within: .seconds(5)) {
            return ["the server registers no trunk that has a tag: \(Trunk.remedyForIgnoredTags)"]
        }
        let (states, faults) = (
            try await client.tags(of: plan.cluster, within: .seconds(5)), Trunk.summaries(of: trunks)
        )
        return tags.filter { states[$0.name] == true }.compactMap { tag in
            faults["\(tag.name)/\(plan.cluster)"].map {
                "the server has the tag \(tag.name), but has not registered \($0)"
            }
        }
    }

    /// Returns why the routing script cannot get the shared state, as sentences.
    package func scriptFaults() async throws(ManagementError) -> [String] {
        guard let state = plan.state else { return [] }
        let obstacle = ScriptState.obstacle(to: state, try await client.commandNames(within: .seconds(5)))
        return obstacle.map { ["the script cannot read the shared state, because \($0)"] } ?? []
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
            try await Task.wait(for: .seconds(1))
        }
    }
}
