package import BINManagement
import BINMember
import BINReplica
import BINWire
package import ManagementProtocol
import Scheduling

/// Asks servers again and again for their nodes, links and capabilities.
package final class ServerPoll: Sendable {
    private struct State {
        /// The latest answers, also of servers that have failed since.
        var servers: [Int32: Server] = [:]
        /// The outcome of the latest request to each server; nil after an answer.
        var errors: [Int32: ManagementError?] = [:]
        /// The peers with which the sockets of this machine show a connection.
        var connected: Set<Int32> = []
        /// The number of REGISTER requests that each server has accepted, while that is asked for.
        var registrations: [Int32: Int] = [:]
    }

    private let group: ServerGroup
    private let clients: [Int32: ManagementClient]
    private let complete: @Sendable (inout ServerExamination) -> Void
    private let state = SharedValue(State())
    /// Learn of each answer and each failure.
    let subscribers = Subscribers()

    /// - Parameter others: further servers by id, which have not been asked yet.
    /// - Parameter complete: adds to each examination of a server.
    package init(
        _ group: ServerGroup, others: [Int32: ManagementClient] = [:],
        completing complete: @escaping @Sendable (inout ServerExamination) -> Void = { _ in }
    ) {
        var clients = others
        for case ((let id?, let client), _) in group.failures { clients[id] = client }
        for server in group.servers {
            guard let id = server.id else { continue }
            clients[id] = server.client
            state.act { $0.servers[id] = server }
        }
        self.group = group
        self.clients = clients
        self.complete = complete
    }

    /// The servers that have answered at some time, ordered by id.
    var servers: [Server] { state.act { $0.servers.sorted { $0.key < $1.key }.map(\.value) } }

    /// The servers that have answered the latest request.
    var answering: [Server] {
        let errors = state.act { $0.errors }
        return servers.filter { $0.id.flatMap { errors[$0] ?? nil } == nil }
    }

    /// Returns why a server cannot know and show all changes, by its latest answer.
    func obstacles(of id: Int32) -> [SourceEvent] {
        func gap(_ reason: String) -> ClusterGap { ClusterGap("node \(id) \(reason)", node: id) }
        let (server, error) = state.act { ($0.servers[id], $0.errors[id] ?? nil) }
        if let error { return [.gap(gap("cannot be asked: \(error)"), ClusterRecord.Kind.allCases)] }
        return ClusterRecord.Kind.allCases.compactMap { kind in
            if server?.clusters.values.contains(where: { $0.disabledCapabilities.contains(kind.capability) }) == true {
                return .gap(gap("has disabled \(kind.capability); clusterer_set_cap_status enables it"), [kind])
            }
            guard let cluster = server?.cluster(sharing: kind).flatMap({ server?.clusters[$0] }) else { return nil }
            guard cluster.hasLink else {
                return .gap(gap("has no link to another node, so it sends no changes"), [kind])
            }
            return cluster.capabilities[kind.capability] == false
                ? .unsynced(gap("has not synced its \(kind)s"), kind) : nil
        }
    }

    func note(_ sockets: [Int32: PeerSockets]?) {
        state.act { $0.connected = Set((sockets ?? [:]).filter { !$1.ports.isEmpty }.keys) }
    }

    /// Tells a new observer what the servers said at the start.
    func introduce(to observer: any SourceObserver) {
        for server in group.servers { observer.note(.server(server, contacts: nil)) }
        for (interface, error) in group.failures { observer.note(.silent(interface, error)) }
    }

    /// Waits for the first answer. Returns false if all servers have failed.
    func waitForAnswer() async throws -> Bool {
        try await subscribers.first {
            let errors = state.act { Array($0.errors.values) }
            return errors.contains(nil) ? true : errors.count == clients.count ? false : nil
        }
    }

    func registrations(of id: Int32) -> Int? { state.act { $0.registrations[id] } }

    /// Asks until the task is cancelled. A server that does not answer delays no other.
    /// - Parameters:
    ///   - followed: the server whose links decide about gaps. It is asked every second.
    ///   - countsRegistrations: tells whether its number of registrations is needed at present.
    func run(
        for observers: SourceObservers, following followed: Int32? = nil,
        countsRegistrations: @escaping @Sendable () -> Bool = { false }
    ) async {
        await withDiscardingTaskGroup { tasks in
            for id in clients.keys where observers.interests.contains(.health) {
                tasks.addTask { await withBlockingThread { await self.examine(id, observers) } }
            }
            for (id, client) in clients where id == followed || observers.interests.contains(.health) {
                tasks.addTask {
                    await withBlockingThread {
                        repeat {
                            await self.ask(client, id, observers, counts: id == followed && countsRegistrations())
                            self.subscribers.ring()
                        } while (try? await Task.wait(for: id == followed ? Polling.server : Polling.otherServer))
                            != nil
                    }
                }
            }
        }
    }

    /// Examines a server whenever it answers. The first results come quickly, because a difference must show three times.
    private func examine(_ id: Int32, _ observers: SourceObservers) async {
        var count = 0
        var pause = Duration.zero
        while (try? await Task.wait(for: pause)) != nil {
            let answered = try? await subscribers.first {
                state.act { $0.errors[id] == .some(nil) ? $0.servers[id] : nil }
            }
            guard let server = answered else { return }
            let (errors, connected) = state.act { ($0.errors, $0.connected) }
            // The connections matter only for a peer of which nothing else shows that it runs.
            let hasSilentPeer = server.clusters.values.contains {
                $0.peers.contains { $1.link == .up && errors[$0] != .some(nil) && !connected.contains($0) }
            }
            let start = TimePoint.now
            // Only a doctor that reads the phones of several servers can compare them with their connections.
            if var result = try? await server.examination(
                listsConnections: hasSilentPeer, listsSIPConnections: clients.count > 1, within: .seconds(5))
            {
                complete(&result)
                observers.note(.examined(id, result))
                count += 1
            }
            pause = max(count < 3 ? Polling.otherServer : Polling.examination, (.now - start) * (count < 3 ? 1 : 50))
            pause = min(pause, .seconds(60))
        }
    }

    /// Tries to connect to the silent nodes whose link a server calls up (CL-88), until the task is cancelled.
    /// - Parameter isUnheard: tells whether the traffic lacks the packets of a node.
    func probeSilentNodes(for observers: SourceObservers, isUnheard: (Int32) -> Bool = { _ in false }) async {
        while observers.interests.contains(.health), (try? await Task.wait(for: Polling.otherServer)) != nil {
            let (servers, errors) = state.act { ($0.servers, $0.errors) }
            var urls: [Int32: BINEndpoint] = [:]
            for (id, server) in servers where errors[id] == .some(nil) {
                for (id, peer) in server.clusters.values.flatMap(\.peers) where peer.link == .up {
                    urls[id] = peer.url
                }
            }
            for (id, url) in urls where errors[id].map({ $0 != nil }) ?? isUnheard(id) {
                let result = await SourceEvent.probe(id, at: url)
                if !Task.isCancelled { observers.note(result) }
            }
        }
    }

    private func ask(_ client: ManagementClient, _ id: Int32, _ observers: SourceObservers, counts: Bool) async {
        let isThorough = observers.interests.contains(.health)
        let timeout = isThorough ? .seconds(5) : group.timeout
        do throws(ManagementError) {
            // An upgrade can fit between two requests.
            let release = try await client.release(within: timeout)
            guard let clusters = try await client.clusters(within: timeout) else {
                throw .refused(Server.withoutClusterer)
            }
            let server = try Server(client, claimed: id, release: release, clusters: clusters)
            let statistics = isThorough || counts ? try await client.statistics(within: timeout) : nil
            let contacts = statistics.flatMap { isThorough && !$0.tables.isEmpty ? $0.contacts : nil }
            observers.note(.server(server, contacts: contacts))
            state.act { state in
                state.servers[id] = server
                state.errors[id] = .some(nil)
                state.registrations[id] = statistics?.registrations
            }
        } catch {
            guard !Task.isCancelled else { return }
            observers.note(.silent((id, client), error))
            state.act { $0.errors[id] = error }
        }
    }
}
