package import BINGossip
package import BINManagement
package import BINMember
package import BINProvisioning
import BINServices
package import BINStore
package import BINWeb
import BINWire
package import Logging
import ManagementProtocol

/// The settings of an agent. ``AgentAssembly`` makes its parts from them.
package struct AgentService: Sendable {
    /// The configuration file, with the options applied.
    package var settings: Provisioning
    /// The management interfaces among which the agent looks for its server; none for the usual places.
    package var interfaces: [ServerGroup.Interface] = []
    /// The folder in which the agent remembers the other agents and its votes; nil for none.
    package var stateFolder: String?
    package var store: StoreLocation?
    /// The plan that the key `tags` names.
    package var plan: FailoverPlan?
    /// The id of this node among those that vote on tags; nil to find it out.
    package var node: Int32?
    /// The keys of the gossip; nil if the agent stays alone.
    package var keys: GossipKeys?
    /// The token that the operator has chosen; nil if the agent uses ``madeToken``.
    package var token: String?
    package var readToken: String?
    /// The token that the agent has made for itself, and the file that has it.
    package var madeToken: (value: String, path: String)?
    /// The path of the configuration file.
    package var configurationFile: String?
    /// The contents of the files that systemd passes on, by name.
    package var credentials: [String: [UInt8]] = [:]
    /// The folder for the control socket that gets private files; nil for none.
    package var runtimeFolder: String?
    /// Writes the settings for `agent fence` into that folder.
    package var saveRecord: @Sendable () throws -> Void = {}
    package var version = ""
    /// Gives a member of the servers' cluster its certificates and its logger.
    package var prepareMember: @Sendable (inout ClusterNode.Configuration) throws -> Void = { _ in }
    /// Tells whether the service manager runs `agent unlink` before a process of the server stops. It may block.
    package var hasStopHook: @Sendable (_ process: Int32) -> Bool = { _ in false }
    /// Returns the settings that the files have now, with other ``credentials``.
    package var reread: @Sendable ([String: [UInt8]]) async throws -> AgentService = { _ in
        throw ServiceFailure(description: "the agent has no files")
    }
    package var gossipLogger = Logger(label: "bin.gossip")
    package var logger = Logger(label: "bin.failover")

    package init(_ settings: Provisioning) { self.settings = settings }

    package var access: HTTPAccess {
        HTTPAccess(
            token: token ?? madeToken?.value, readToken: readToken, isClosed: token != nil && !settings.agent.opensReads
        )
    }

    /// The cluster of the tags, if the settings state it.
    var tagCluster: Int32? { settings.failover.isEmpty ? nil : plan?.cluster ?? settings.failover.cluster }

    /// Why this host cannot take the address of a tag, as a sentence.
    package var missingInterface: String? { (plan ?? settings.failover.common).missingInterface }

    /// The tags that the agents move, each with its floating address if the agents also move that.
    var movedTags: [String: IPAddress?] {
        Dictionary((plan ?? settings.failover.common).tags.map { ("\($0.name)", $0.address?.address) }) { $1 }
    }

    /// Takes the place of the path of a plan in the names of files.
    static let planName = "agent"

    /// These files must be found without the id, which only the server knows.
    var workFiles: String? { stateFolder.map { "\($0)/started" } }

    func failoverService(of node: Int32) -> FailoverService {
        var service = FailoverService(node: node)
        // Without a memory, each start would leave the tags unguarded.
        service.memoryFolder = stateFolder
        service.workFiles = workFiles
        service.adopts = stateFolder != nil
        service.prepareMember = prepareMember
        service.logger = logger
        return service
    }

    /// Returns the entry of a plan for a server whose loopback node moves the tags.
    func planned(_ server: Server, at url: BINEndpoint, _ row: LoopbackNode) -> FailoverPlan.Server {
        FailoverPlan.Server(
            url: url, management: server.client.address, member: row.node, memberURL: row.url,
            sip: settings.failover.sip)
    }

    /// Returns the server of this machine. Throws an error unless it answers, and belongs to a cluster.
    func server(among interfaces: [ServerGroup.Interface], timeout: Duration? = nil) async throws -> ServerGroup {
        var group = try await ServerGroup(interfaces, timeout: timeout)
        if interfaces.count > 1 {
            guard let own = await LocalTraffic(of: group)?.server else {
                try group.requireAll()
                throw ServerFailure("\(TrafficObstacle.elsewhere)")
            }
            group = try await ServerGroup([(own.id, own.client)], timeout: timeout)
        }
        _ = try group.clusters(only: tagCluster)
        try group.requireIDs()
        group.dialogFlags = settings.dialogFlags
        return group
    }
}
