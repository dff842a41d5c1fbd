import BINManagement
import BINProvisioning
package import BINServices
import BINWire
import ManagementProtocol

extension AgentService {
    /// Ends the work of all tags, and makes the server give them up, after the agent has ended.
    /// - Returns: why the server may still have a tag; nil if it has none.
    package func fence(within limit: Duration, _ output: any EventOutput) async throws -> String? {
        guard !settings.failover.isEmpty, stateFolder.map(Planner.isPaused) != true else { return nil }
        if let seat = try await statedSeat(), let plan = seat.plan {
            return try await failoverService(of: seat.node).fence(plan, at: Self.planName, within: limit, output)
        }
        guard let group = try? await server(among: interfaces, timeout: .seconds(1)), let server = group.servers.first,
            let id = server.id
        else {
            await PlanCommands(
                plan: plan ?? settings.failover.common, node: node ?? 0, printer: output, workFiles: workFiles
            ).endAll()
            return "the server does not answer, so it keeps any tag that it has"
        }
        if let plan { return try await failoverService(of: id).fence(plan, at: Self.planName, within: limit, output) }
        let cluster = try group.clusters(only: tagCluster).first ?? 1
        let url = await LocalTraffic(of: server, within: .seconds(1)).ownEndpoints().first
        let gossip = settings.agent.url ?? BINEndpoint(host: url?.host ?? "", port: AgentSettings.defaultPort)
        guard let plan = seat(of: id, in: cluster, at: gossip).plan, let listing = server.clusters[cluster],
            plan.tags.contains(where: { $0.preference.contains(id) })
        else { return nil }
        guard let row = settings.rowChoice.row(in: listing), let url else {
            await PlanCommands(plan: plan, node: id, printer: output, workFiles: workFiles).endAll()
            return plan.tags.first { listing.tags["\($0.name)"] == true }.map {
                "the server keeps the tag \($0.name), because it lists no loopback node, or its address is unknown"
            }
        }
        return try await failoverService(of: id).fence(
            plan.giving(id, planned(server, at: url, row)), at: Self.planName, within: limit, output)
    }
}
