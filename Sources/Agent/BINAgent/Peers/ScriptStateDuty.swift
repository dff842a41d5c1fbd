import BINManagement
import BINNode
import BINProvisioning
import BINServices
import Scheduling
import ServiceLifecycle

/// Lets the server's routing script use the shared state of the gossip.
struct ScriptStateDuty: Sendable {
    private let context: DutyContext

    init(_ context: DutyContext) { self.context = context }

    private var agent: Agent { context.agent }

    func duty(_ state: StateSettings, over gossip: GossipNode, at seat: Seat) -> some Service {
        Duty<ManagementClient>(.scriptState, in: context.failing) {
            while true {
                if let client = try await agent.hosts().own.server?.client { return client }
                try await Task.wait(for: .milliseconds(200))
            }
        } use: { client in
            let address = try? seat.plan?.node(seat.node).server?.sip?.address
            let service = ScriptState(
                state, gossip, client, address: context.service.settings.agent.sip ?? address, context.output)
            agent.script.act { $0 = service }
            try await service.run()
        }
    }
}
