import ArgumentParser
import BINAgent
import BINCluster
import BINManagement
import BINProvisioning
import BINSources

/// The check before a command joins a cluster (GU-16).
struct JoinCheck {
    /// The path of the configuration file.
    let path: String?
    /// The management interfaces that the options name.
    var interfaces: [ServerGroup.Interface] = []
    /// Whether the command line has the consent.
    let isAllowed: Bool

    static let help = ArgumentHelp(
        """
        Join without evidence that it is harmless. Servers can then delete calls that have no sharing tag, unless their \
        cluster_auto_sync is 0.
        """)

    /// Lets a member come up only if that is harmless, or if the user consents.
    func apply(to member: inout MemberConfiguration, _ file: Provisioning?) async throws {
        guard !isAllowed, file?.allowsDialogSync != true, !MemberConfiguration.environmentAllowsDialogSync else {
            return
        }
        let cluster = member.cluster
        let named: [ServerGroup.Interface] =
            interfaces.isEmpty ? (file?.management ?? []).map { (nil, ManagementClient($0)) } : interfaces
        @Sendable func askAgent() async -> JoinSurvey? {
            let agent = try? AgentArguments.usual(file: path).client(isQuiet: true)
            let answer = try? await agent?.object(.surveyJoining, [("cluster", "\(cluster)")], within: .seconds(70))
            return answer.flatMap(JoinSurvey.init(json:))
        }
        @Sendable func askServers() async -> JoinSurvey? {
            guard let group = try? await ServerGroup(named) else { return nil }
            return await JoinSurvey(of: cluster, asking: group)
        }
        do {
            try await member.requireHarmlessJoin(by: [askAgent, askServers], unless: "--allow-dialog-sync")
        } catch {
            throw CommandFailure("cannot join: \(error)")
        }
    }
}
