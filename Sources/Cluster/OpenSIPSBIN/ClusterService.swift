import BINMember
import Scheduling
public import ServiceLifecycle

/// Keeps a program in a cluster while its `ServiceGroup` runs. A graceful shutdown removes its held contacts.
public final class ClusterService: Service {
    private let open: @Sendable (@Sendable (Cluster) async -> Void) async throws -> Void
    /// Nil until the cluster is open.
    private let outcome = SharedValue<Result<Cluster, ClusterError>?>(nil)

    /// The arguments are those of ``Cluster/join(_:as:listeningOn:options:_:)``.
    public init(
        joining servers: String, as id: Int32, listeningOn address: String, options: Cluster.Options = Cluster.Options()
    ) {
        open = { hold in
            try await Cluster.join(servers, as: id, listeningOn: address, options: options) { await hold($0) }
        }
    }

    /// The arguments are those of ``Cluster/connect(_:token:options:_:)``.
    public init(connectingTo agents: String? = nil, token: String? = nil, options: Cluster.Options = Cluster.Options())
    {
        open = { hold in try await Cluster.connect(agents, token: token, options: options) { await hold($0) } }
    }

    /// The cluster. This waits until ``run()`` has reached it, and throws if that has failed or ended.
    public var cluster: Cluster {
        get async throws(ClusterError) {
            repeat {
                if let outcome = outcome.act({ $0 }) { return try outcome.get() }
            } while (try? await Task.wait(for: .milliseconds(10))) != nil
            throw .ended
        }
    }

    public func run() async throws {
        let (stop, stopping) = AsyncStream<Never>.makeStream()
        // The member of a child task would leave at the shutdown, before the contacts are removed.
        let member = Task.detached { [open, outcome] in
            try await open { cluster in
                outcome.act { $0 = .success(cluster) }
                for await _ in stop {}
            }
        }
        let result = await withTaskCancellationHandler {
            await withGracefulShutdownHandler {
                await member.result
            } onGracefulShutdown: { [outcome] in
                if outcome.act({ $0 == nil }) { member.cancel() } else { stopping.finish() }
            }
        } onCancel: {
            member.cancel()
        }
        let failure = if case .failure(let error as ClusterError) = result { error } else { ClusterError.ended }
        outcome.act { $0 = .failure(failure) }
        if failure.kind != .ended { throw failure }
    }
}
