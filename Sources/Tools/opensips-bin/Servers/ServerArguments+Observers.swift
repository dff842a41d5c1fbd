import BINManagement
import BINProvisioning
import BINQuestions
import ClusterProtocol

extension ServerArguments {
    /// Returns the configuration for observing each live cluster. A member observes one.
    /// - Parameter waits: whether servers with a given id may all be down at the start.
    func observers(_ membership: MembershipArguments, waits: Bool) async throws -> [ClusterDoctor.Configuration] {
        if try source(membership, hasFile: false, combines: true) == .servers {
            let group = try await interruptible { try await connect(membership) }
            let isEarly = waits && group.servers.isEmpty && group.failures.allSatisfy { $0.interface.id != nil }
            let clusters = isEarly ? [membership.cluster ?? 1] : try group.clusters(only: membership.cluster)
            return try clusters.map { try ClusterDoctor.Configuration(cluster: $0, asking: group) }
        }
        let file = try membership.provisioning()
        let member = try membership.observer(of: file)
        var configuration = ClusterDoctor.Configuration(cluster: member.cluster)
        if !mi.isEmpty {
            let group = try await interruptible { try await connect(membership) }
            if !group.servers.isEmpty { _ = try group.clusters(only: member.cluster) }
            configuration = try ClusterDoctor.Configuration(cluster: member.cluster, asking: group)
        }
        configuration.release = file.ownRelease
        configuration.member = try membership.configuration(member)
        return [configuration]
    }
}
