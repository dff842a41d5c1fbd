import BINCluster
public import BINMember
import BINMessages
public import BINReplica
import BINSources
import Scheduling

extension ClusterSession {
    /// Joins a cluster, fetches all data of a capability from one node, and leaves.
    /// - Parameters:
    ///   - capability: `usrloc-contact-repl` or `dialog-dlg-repl`.
    ///   - donor: the node that sends the data.
    ///   - timeout: the time limit for connecting to the donor, and again for receiving the data.
    ///   - detectsRelease: whether to derive the release of the donor from its packets. Otherwise, it has the release of
    ///     this member.
    /// - Returns: a replica with the data exactly as the donor sent them, including expired records.
    public static func fetch(
        _ capability: String, from donor: Int32, within timeout: Duration,
        detectingRelease detectsRelease: Bool = false, _ configuration: ClusterNode.Configuration
    ) async throws -> Replica {
        guard let kind = ClusterRecord.Kind(capability: capability), kind.subject != nil else {
            throw SessionError.noData(from: donor, capability: capability, reason: "only contacts and dialogs are kept")
        }
        let source = try source(configuration, for: [kind], within: timeout, detectingRelease: detectsRelease)
        return try await source.run { try await source.copy(RecordQuestion(kind), of: SourceNode(donor)).replica }
    }

    /// Joins a cluster, collects the counters that nodes broadcast during `period`, and leaves. Cancelling the task ends
    /// `period` early.
    /// - Parameters:
    ///   - capability: the capability that transports the counters, such as `dialog-prof-repl`.
    ///   - first: the node that must be connected before `period` begins, within `timeout`.
    ///   - expiry: how long a broadcast value stays valid.
    ///   - detectsReleases: whether to derive the releases of the nodes from their packets. Otherwise, they have the
    ///     release of this member.
    public static func listen(
        to capability: String, for period: Duration, expiry: Duration, reaching first: Int32, within timeout: Duration,
        detectingReleases detectsReleases: Bool = false, _ configuration: ClusterNode.Configuration
    ) async throws -> HeardCounters {
        let release = configuration.member.release
        let kind = [ClusterRecord.Kind.profile, .pipe, .contact, .dialog].first {
            $0.capability(in: release) == capability
        }
        let source = try source(
            configuration, for: kind.map { [$0] } ?? [], within: timeout, detectingRelease: detectsReleases)
        let listener = CounterListener(
            of: kind ?? .profile, release: detectsReleases ? nil : release,
            expiry: UInt64(clamping: expiry.components.seconds))
        source.add(listener)
        return try await source.run {
            try await source.node.reach(first, within: timeout)
            try? await Task.wait(for: period)
            return listener.heard
        }
    }

    private static func source(
        _ configuration: ClusterNode.Configuration, for kinds: [ClusterRecord.Kind], within timeout: Duration,
        detectingRelease detectsRelease: Bool
    ) throws -> MemberSource {
        var (configuration, options) = (configuration, MemberSource.Options())
        configuration.member.capabilities = []
        (options.kinds, options.isBrief, options.timeout, options.duties) = (
            kinds, true, timeout, [.routes, .settings]
        )
        options.release = detectsRelease ? nil : configuration.member.release
        return try MemberSource(configuration, options)
    }
}
