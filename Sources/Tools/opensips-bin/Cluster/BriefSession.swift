import ArgumentParser
import BINCluster
import BINNode
import BINProvisioning

struct TimeoutArguments: ParsableArguments {
    @Option(
        help: """
            The timeout in seconds for the answers of a node (default: 20; through MI 10, and 600 for lists). If given, the command also waits for a node that \
            accepts connections but does not answer yet, because it is starting.
            """)
    var timeout: Int?

    func validate() throws {
        guard timeout ?? 1 > 0 else { throw ValidationError("--timeout must be a number of seconds above 0") }
    }
}

/// A command that joins a cluster for a short time. Its two option groups are not combined into one, because debug
/// builds would then need seconds to parse the options.
protocol JoinsBriefly {
    var membership: MembershipArguments { get }
    var waiting: TimeoutArguments { get }
}

extension JoinsBriefly {
    var session: BriefSession { BriefSession(membership, timeout: waiting.timeout) }
}

struct BriefSession {
    var membership: MembershipArguments
    /// The maximum time in seconds to reach a node, and also the maximum time to wait for its answer.
    let timeout: Int
    /// The named nodes that are not asked, because they are down.
    var skipped: Set<Int32> = []
    private let waitsForSilentNodes: Bool

    /// - Parameter timeout: the value of `--timeout`.
    init(_ membership: MembershipArguments, timeout: Int?) {
        (self.membership, self.timeout, waitsForSilentNodes) = (membership, timeout ?? 20, timeout != nil)
    }

    /// Returns the id of the node to ask: the first one in `--from`, otherwise the first one in the configuration file.
    func target() throws -> Int32 {
        try membership.check()
        let cluster = try membership.provisioning()
        guard let node = cluster.nodes.first(where: { $0.isEnabled && !skipped.contains($0.node) }) else {
            throw ValidationError(
                membership.path.map { "\($0): the list 'nodes' is missing. It names the nodes to ask" }
                    ?? MembershipArguments.missing)
        }
        return node.node
    }

    /// Returns the configuration of a harmless member, which connects only to `target`, or to all nodes if `target` is nil.
    func configuration(knowing target: Int32? = nil) async throws -> ClusterNode.Configuration {
        var member = try membership.guest(of: membership.provisioning())
        member.nodes.removeAll { skipped.contains($0.node) }
        if let target {
            member.discoversNodes = false
            member.nodes.removeAll { $0.node != target }
        }
        member.becomeHarmless()
        var configuration = try await membership.configuration(member)
        configuration.waitsForSilentNodes = waitsForSilentNodes
        return configuration
    }

    func run<Result: Sendable>(
        _ configuration: ClusterNode.Configuration, reaching target: Int32,
        _ task: @escaping @Sendable (ClusterNode) async throws -> Result
    ) async throws -> Result {
        let timeout = Duration.seconds(timeout)
        return try await interruptible {
            try await ClusterSession(configuration).run { node in
                try await node.reach(target, within: timeout)
                return try await task(node)
            }
        }
    }
}
