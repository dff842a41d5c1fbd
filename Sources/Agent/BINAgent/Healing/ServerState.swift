import AgentProtocol
import BINCluster
import BINHealing
import BINManagement
import BINMessages
import BINQuestions
import BINReplica
import BINServices
import BINSources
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
        /// The kinds that are healed in this cluster, and those that are shared but left out.
        let healed: [RecordVersion.Kind]
        let unlogged: Set<RecordVersion.Kind>

        /// The healed kinds that the replica has.
        var kinds: [ClusterRecord.Kind] { healed.compactMap(ClusterRecord.Kind.init) }
    }

    var place = Result<Place, HealingProblem>.failure(.justStarted)
    var links: [Int32: ServerLink] = [:]
    /// Whether each sharing tag is active; nil while the tags are unknown.
    var tags: [String: Bool]?
    /// Whether the server and the agent's member have links to each other.
    var isLinked = false
    var loopbackObstacle: LoopbackObstacle?
    var mayBeFederated: Bool?
    /// The kinds of which the server gives syncs.
    var syncable: [ClusterRecord.Kind] = []
    var hasSyncedCache = false
    /// Why no sync of contacts is safe.
    var syncProblem: HealingProblem?

    init() {}

    /// - Parameters:
    ///   - rank: the position of the cluster among those that have something to heal.
    ///   - idleGuests: the members that change no records.
    init(of local: LocalServer, rank: Int, wanted: [RecordVersion.Kind], idleGuests: Set<Int32>) {
        place = Result { () throws(HealingProblem) in try Self.place(of: local, rank: rank, wanted: wanted) }
        guard case .success(let place) = place else { return }
        let members = local.logs.members
        let member = members.source(in: place.cluster)
        let listing = local.server?.clusters[place.cluster]
        links = local.logs.links(in: listing, except: idleGuests.union([place.row]))
        tags = listing?.tags
        isLinked = members.isLinked(in: place.cluster)
        loopbackObstacle = members.obstacle(in: place.cluster)
        mayBeFederated = member.map { $0.roster.possiblyFederated != nil }
        syncable = place.kinds.filter(members.canSync)
        hasSyncedCache = listing?.capabilities[SharedData.cache] == true
        syncProblem = member?.syncObstacle.map(HealingProblem.smallBuffer)
    }

    /// Returns why an agent could not heal a server; nil if nothing speaks against it.
    static func limit(of local: LocalServer) -> HealingProblem? {
        do {
            _ = try place(of: local, rank: 0, wanted: RecordVersion.Kind.allCases)
            return nil
        } catch {
            return error
        }
    }

    private static func place(of local: LocalServer, rank: Int, wanted: [RecordVersion.Kind]) throws(HealingProblem)
        -> Place
    {
        guard let server = local.server, let release = server.release else {
            throw rank == 0 ? .unknownRelease : .unneeded
        }
        guard RecordPackets.canHeal(release) else { throw rank == 0 ? .unsupported(release) : .unneeded }
        let rows = local.logs.members.rows
        let main = server.cluster(sharing: .contact) ?? server.cluster(sharing: .dialog) ?? local.console.doctor.id
        /// A cluster without a row counts only for contacts and calls. Its other data stay compared.
        func cluster(with capabilities: [String]) -> Int32? {
            let found = server.clusters.filter { id, listing in
                rows[id] != nil && capabilities.contains { listing.capabilities[$0] != nil }
            }
            return found[main] == nil ? found.keys.min() : main
        }
        let clusters: [(kind: RecordVersion.Kind, id: Int32?)] = [
            (.contact, server.cluster(sharing: .contact)), (.dialog, server.cluster(sharing: .dialog)),
            (.gateway, cluster(with: Gateway.capabilities) ?? main), (.cache, cluster(with: [SharedData.cache])),
        ]
        let possible = wanted.filter { $0 != .cache || RowCollector.readsCache(of: release) }
        var ranked = [main]
        for case (let kind, let id?) in clusters where possible.contains(kind) && !ranked.contains(id) {
            ranked.append(id)
        }
        guard rank < ranked.count, case let id = ranked[rank] else { throw .unneeded }
        guard let row = rows[id] else { throw .noRow(cluster: id) }
        let shared = clusters.filter { $0.id == id }.map(\.kind)
        return Place(
            cluster: id, node: local.node, row: row.node, release: release, healed: shared.filter(possible.contains),
            unlogged: Set(shared).subtracting(possible))
    }
}
