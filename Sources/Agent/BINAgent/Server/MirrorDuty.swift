import BINMember
import BINServices
import BINSources
import BINStore
import Metrics
import Scheduling
import ServiceLifecycle

/// Keeps a store equal to the replica of the server.
struct MirrorDuty: Sendable {
    private let context: DutyContext

    init(_ context: DutyContext) { self.context = context }

    private var agent: Agent { context.agent }

    func duty(beside own: LocalServer, _ source: ServerSource, to store: StoreLocation) -> some Service {
        var draft = MirrorService(of: own.replica.follower)
        draft.reportsProgress = false
        draft.remedyForLoss =
            "stop the agent, and run 'opensips-bin mirror' once with --from, a free --id, and --restore or --replace"
        let closed = draft
        agent.mirror.act { $0 = closed }
        return Duty<(MirrorService, [any Service])>(.mirror, in: context.failing) {
            Gauge(label: "bin_copy_current").record(0)
            // Opening blocks, for seconds if Redis does not answer.
            return try await withBlockingThread { () async throws -> (MirrorService, [any Service]) in
                var mirror = closed
                var services = try await mirror.part(
                    of: source, to: store, names: ScriptNames(context.service.settings), context.output, context.metrics
                ).services
                try await source.requireChanges(asLoopbackNode: !own.logs.members.rows.isEmpty)
                if case .sqlite(let path) = store {
                    services.append(Job { [identity = FileIdentity(path)] in try await identity.watch() })
                }
                return (mirror, services)
            }
        } use: { mirror, services in
            agent.mirror.act { $0 = mirror }
            defer { agent.mirror.act { $0 = closed } }
            try await ServiceRunner.run(services, logger: context.service.gossipLogger)
        }
    }
}
