import AgentProtocol
import BINHealing
import BINManagement
import BINMessages
import BINQuestions
import BINReplica
import BINSources
import BINWire
import ClusterProtocol
import ManagementProtocol
import ServerFacts

/// The local server as healing sees it. It is published whenever it changes.
struct ServerState: Equatable, Sendable {
    /// The facts on which a healer is built. Another place needs another healer.
    struct Place: Equatable, Sendable {
        let cluster: Int32
        let node: Int32
        let row: Int32
        let release: Release
        let kinds: [ClusterRecord.Kind]
    }

    var place = Result<Place, HealingProblem>.failure(.justStarted)
    var links: [Int32: ServerLink] = [:]
    /// The active sharing tags; nil while they are unknown.
    var tags: Set<String>?
    /// Whether the server and the agent's member have links to each other.
    var isLinked = false
    var loopbackObstacle: LoopbackObstacle?
    var mayBeFederated: Bool?
    /// The kinds of which the server gives syncs.
    var syncable: [ClusterRecord.Kind] = []
    /// Why no sync of contacts is safe.
    var syncProblem: HealingProblem?

    init() {}

    /// - Parameter idleGuests: the members that change no records.
    init(of local: LocalServer, isFederated: Bool, idleGuests: Set<Int32>) {
        place = Result { () throws(HealingProblem) in try Self.place(of: local, isFederated: isFederated) }
        guard case .success(let place) = place else { return }
        let members = local.logs.members
        let member = members.source(in: place.cluster)
        let listing = local.server?.clusters[place.cluster]
        links = local.logs.links(in: listing, except: idleGuests.union([place.row]))
        tags = listing?.activeTags
        isLinked = members.isLinked(in: place.cluster)
        loopbackObstacle = members.obstacle(in: place.cluster)
        mayBeFederated = member.map { $0.roster.possiblyFederated != nil }
        syncable = place.kinds.filter(members.canSync)
        syncProblem = member?.syncObstacle.map(HealingProblem.smallBuffer)
    }

    /// Returns why an agent could not heal a server; nil if nothing speaks against it.
    static func limit(of local: LocalServer, isFederated: Bool) -> HealingProblem? {
        if let release = local.server?.release,
            RecordPackets(release, routing: Routing(cluster: 1, source: 1, destination: 2)) == nil
        {
            return .unsupported(release)
        }
        let settings = local.report.examination?.settings
        if settings?.loads("mid_registrar") == true { return .obstacle(.midRegistrar, failures: [:]) }
        do {
            _ = try place(
                of: local, isFederated: isFederated || settings?.locationMode?.hasPrefix("federation") == true)
            return nil
        } catch {
            return error
        }
    }

    private static func place(of local: LocalServer, isFederated: Bool) throws(HealingProblem) -> Place {
        guard !isFederated else { throw .federation }
        guard let server = local.server, let release = server.release else { throw .unknownRelease }
        let kinds = [ClusterRecord.Kind.contact, .dialog].filter { server.cluster(sharing: $0) != nil }
        let clusters = Set(kinds.compactMap(server.cluster(sharing:)))
        let cluster = clusters.first ?? local.console.doctor.id
        guard clusters.count < 2 else { throw .separateClusters }
        guard let row = local.logs.members.rows[cluster] else { throw .noRow }
        return Place(cluster: cluster, node: local.node, row: row.node, release: release, kinds: kinds)
    }
}
