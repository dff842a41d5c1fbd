import AgentProtocol
import BINHealing
import BINManagement
import BINMember
import BINMessages
import ManagementProtocol
import ServerFacts

/// Reports on the table of nodes of an agent's own server, and takes the steps of `agent add-node` there (AG-32).
final class NodeTableKeeper: Sendable {
    enum Step: String {
        case reload
        case endSync = "end-sync"

        var path: String { "/v1/node-tables/\(rawValue)" }
    }

    private let isPrepared = SharedValue(false)

    private static let timeout = Duration.seconds(10)

    func notePrepared() { isPrepared.act { $0 = true } }

    func take(_ step: Step, on own: LocalServer) async throws {
        switch step {
        case .reload: try await server(of: own).ask { try await $0.reloadNodes(within: Self.timeout) }
        case .endSync: try await own.healing?.service(of: .dialog)?.operatorRepair.act { $0 }?.endFailedSync()
        }
    }

    /// Asks the server, because its latest listing may be older than a reload.
    func state(of own: LocalServer) async throws -> NodeTableState {
        let clusters = try await server(of: own).ask { try await $0.clusters(within: Self.timeout) } ?? [:]
        let members = own.logs.members
        let rows = members.rows
        let guests = own.knownGuests.union(clusters.values.compactMap(\.loopbackRow?.node))
        let settings = own.report.examination?.settings
        var state = NodeTableState(node: own.node)
        state.hasRow = clusters.allSatisfy { cluster, listing in
            listing.loopbackRow != nil
                || rows[cluster].map { listing.isDynamic || listing.peers[$0.node] != nil } == true
        }
        state.isPrepared = isPrepared.act { $0 }
        state.database = settings?.remoteDatabase(of: "clusterer").flatMap { database in
            settings?.storage("clusterer.db_table", default: "clusterer").map { "\(database)/\($0)" }
        }
        state.serves = clusters.values.contains { !$0.activeTags.isEmpty }
        state.awaitsCalls = clusters.values.contains { $0.capabilities[CapabilityName.dialogs] == false }
        state.heals = own.healing != nil
        let peers = clusters.values.flatMap(\.peers).filter { $1.isEnabled && $1.link != .up && !guests.contains($0) }
        state.unlinked = Set(peers.map(\.key)).sorted()
        state.obstacle =
            clusters.sorted { $0.key < $1.key }.compactMap { cluster, listing in
                let isUp = rows[cluster].map { listing.peers[$0.node]?.link == .up } == true
                return members.obstacle(in: cluster)?.description ?? (isUp ? nil : "the server has no link to it")
            }.first
        state.hazard = members.stopObstacle
        return state
    }

    private func server(of own: LocalServer) throws -> Server {
        guard let server = own.server else { throw ServerFailure("the server has not answered yet") }
        return server
    }
}
