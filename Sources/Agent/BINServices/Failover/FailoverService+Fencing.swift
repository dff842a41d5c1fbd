import BINCluster
import BINGossip
import BINManagement
import BINMember
import BINNode
package import BINProvisioning
import BINTransport
import BINWire
import LibC
import Scheduling

extension FailoverService {
    /// Ends the work of all tags, and makes the server give them up, after the process that kept them has ended.
    /// - Returns: why the server may still have a tag; nil if it has none.
    package func fence(_ plan: FailoverPlan, at path: String, within limit: Duration, _ output: any EventOutput)
        async throws -> String?
    {
        var plan = plan
        let own = try plan.node(node)
        if adopts, let file = memoryFile(plan, own), let memory = try? WholeFile(file).contents(upTo: 1 << 20) {
            // No other server can take a tag that never had a lease.
            plan.tags.removeAll { !GossipMember.wasRequested($0.name, inMemory: memory) }
        }
        // A witness has nothing to give up.
        guard let server = own.server, !isWitness, !plan.tags.isEmpty else { return nil }
        let commands = commands(of: plan, at: path, own, output)
        async let ended: Void = commands.endAll()
        let failure = await fence(plan, server, commands, within: limit)
        await ended
        return failure
    }

    private func fence(
        _ plan: FailoverPlan, _ server: FailoverPlan.Server, _ commands: PlanCommands, within limit: Duration
    )
        async -> String?
    {
        var failure = "the server did not confirm that it gave up its tags"
        do {
            if try await tell(plan, server, within: plan.lastResort == nil ? limit : .seconds(1)) { return nil }
        } catch {
            failure = "cannot tell the server to give up its tags: \(SocketFailure(error))"
        }
        guard plan.lastResort != nil else { return failure }
        let states = try? await server.client.tags(of: plan.cluster, within: .seconds(1))
        if let tag = plan.tags.first(where: { states?[$0.name] == true }) { await commands.stopServer(for: tag.name) }
        return (try? await tell(plan, server, within: limit)) == true ? nil : failure
    }

    private func tell(_ plan: FailoverPlan, _ server: FailoverPlan.Server, within limit: Duration) async throws -> Bool
    {
        var configuration = try member(plan, server)
        // A process that hangs still has the port of the member. Servers check only the address.
        configuration.listen = BINEndpoint(server.memberURL.transport, host: server.memberURL.host, port: 0)
        let member = try ClusterNode(configuration)
        return try await running(member.run) {
            let end = TimePoint.now + limit
            while true {
                do {
                    return try await FailoverNode.fence(
                        plan.tags.map(\.name), on: node, of: plan.cluster, through: member, server.client, within: limit
                    )
                } catch NodeError.notSent(.disabled) where TimePoint.now < end {
                    // The member has not started yet, which takes long on a busy machine.
                    try await Task.wait(for: .milliseconds(10))
                }
            }
        }
    }
}
