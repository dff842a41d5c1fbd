import BINManagement
import BINMember
import BINProvisioning
import BINServices
import Logging
import ServiceLifecycle

/// Looks for the server of this host.
struct ServerDuty: Sendable {
    private let context: DutyContext

    init(_ context: DutyContext) { self.context = context }

    private var agent: Agent { context.agent }

    /// - Parameter services: returns what runs beside the server.
    func duty(logger: Logger, running services: @escaping @Sendable (ServerGroup) async -> [any Service])
        -> some Service
    {
        Duty<ServerGroup?>(.server, in: context.failing) {
            try await findServer()
        } use: { group in
            guard let group else { return try await Job.once {}.run() }
            try await ServiceRunner.run(services(group), logger: logger)
        }
    }

    /// Returns nil for a witness. Its address, or that of a node in a plan, may reach this host only after the start.
    private func findServer() async throws -> ServerGroup? {
        let service = context.service
        if agent.seat.act({ $0 }) == nil, let seat = try await service.statedSeat() { agent.take(seat) }
        let seat = agent.seat.act { $0 }
        guard seat?.isWitness != true else { return nil }
        do { return try await service.server(among: service.interfaces(at: seat)) } catch  where !Task.isCancelled {
            let mayBeWitness =
                seat == nil && service.interfaces.isEmpty
                && (service.plan ?? service.settings.failover.common).nodes.contains { $0.server == nil }
            let reason = "\(error)" + (mayBeWitness ? "; nor has this host the address of a witness" : "")
            agent.state.act { $0 = .waiting(reason) }
            throw ServiceFailure(description: reason)
        }
    }
}
