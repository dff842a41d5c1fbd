package import BINManagement
import BINMember
package import BINReplica
package import BINWire
package import ManagementProtocol
import Scheduling

/// Running servers: their management interfaces, and the traffic of the one on this machine. The cluster notices nothing.
package final class ServerSource: ClusterSource {
    private let group: ServerGroup
    /// The only cluster to show; nil for all.
    private let cluster: Int32?
    private let poll: ServerPoll
    /// Whether a copy must stay equal to the local server, without the help of its agent.
    private let isFollowed: Bool
    private let supplement: (any SourceSupplement)?
    private let observers = SharedValue(SourceObservers())
    private let traffic = SharedValue<LocalTraffic?>(nil)
    /// Whether the observers know which server is local.
    private let hasStarted = Published(false)

    /// - Parameters:
    ///   - others: further servers by id, which have not been asked yet.
    ///   - supplement: needs a group of one server.
    ///   - complete: adds to each examination of a server.
    package init(
        _ group: ServerGroup, cluster: Int32?, others: [Int32: ManagementClient] = [:],
        supplement: (any SourceSupplement)? = nil, isFollowed: Bool = false,
        completing complete: @escaping @Sendable (inout ServerExamination) -> Void = { _ in }
    ) {
        self.group = group
        self.cluster = cluster
        self.supplement = supplement
        self.isFollowed = isFollowed
        poll = ServerPoll(group, others: others, completing: complete)
    }

    /// Creates a source for a follower. Throws an error unless the traffic of a server can be read.
    package convenience init(following group: ServerGroup) async throws {
        _ = try group.clusters(only: nil)
        self.init(group, cluster: nil, isFollowed: true)
        await findTraffic()
        try await requireChanges()
    }

    /// Looks for the server of this machine before the source runs, so that ``servers`` and ``clusters`` show it.
    package func findTraffic() async {
        let local = await LocalTraffic(of: group)
        traffic.act { $0 = local }
    }

    /// Throws an error unless the traffic of the local server can be read, or the caller is its loopback node.
    package func requireChanges(asLoopbackNode: Bool = false) async throws {
        guard var local = traffic.act({ $0 }) else { throw ServerFailure("\(TrafficObstacle.elsewhere)") }
        guard let id = local.server.id else { throw ServerFailure(Server.withoutClusterer) }
        guard !asLoopbackNode else { return }
        if let server = poll.servers.first(where: { $0.id == id }), local.isOutdated(by: server) {
            local = await LocalTraffic(of: server, within: group.timeout)
        }
        do { try await local.check() } catch { throw ServerFailure("cannot read the traffic of node \(id): \(error)") }
    }

    package var clusters: [Int32] {
        let all = (try? group.clusters(only: cluster)) ?? [cluster ?? 1]
        // The changes come from the local server, so its cluster is first.
        let own = traffic.act { $0.flatMap { $0.server.cluster(sharing: .contact) ?? $0.server.clusters.keys.min() } }
        return all.filter { $0 == own } + all.filter { $0 != own }
    }

    package var order: ChangeOrder { .server }
    package var servers: [Int32] { traffic.act { [$0?.server.id].compactMap { $0 } } }
    /// The servers that have answered the latest request.
    package var answering: [Server] { poll.answering }
    package var answeringServers: [Server]? { answering }
    package var failures: [String] { group.failureSentences }

    package func add(_ observer: any SourceObserver) {
        observers.act { $0.add(observer) }
        poll.introduce(to: observer)
    }

    package func reach(unless down: (@Sendable () -> Set<Int32>)?) async throws -> Bool {
        let interests = observers.act { $0.interests }
        if !interests.isEmpty { try await hasStarted.wait { $0 } }
        return interests.contains(.health) ? try await poll.waitForAnswer() : true
    }

    /// Tells the observers of contacts that the agent has written to its server. Neither traffic nor logs show them.
    /// - Parameter packets: the changes as the server would send them to the agent's member.
    package func note(written packets: [[UInt8]], by node: Int32, at address: IPAddress) {
        let observers = observers.act { $0 }
        for packet in packets {
            guard let header = try? PacketHeader(datagram: packet.span.bytes, framing: .v2_3) else { continue }
            observers.change(packet.span.bytes, header, of: .contact, by: node, at: address)
        }
        observers.note(.pause)
    }

    // MARK: Traffic

    @Sendable package func run() async {
        let observers = observers.act { $0 }
        guard !observers.interests.isEmpty else { return }
        let storage = ContactStorageWatch(of: group)
        async let _ = observers.interests.contains(.gaps) ? storage.run() : ()
        var found = traffic.act { $0 }
        if found == nil { found = await LocalTraffic(of: group) }
        guard let local = found, let id = local.server.id else {
            observers.note(.noTraffic(.elsewhere, cluster: nil))
            hasStarted.update { $0 = true }
            async let _ = poll.run(for: observers)
            async let _ = poll.probeSilentNodes(for: observers)
            return await tick(observers) {
                storage.events + [.gap(ClusterGap(LocalChanges.withoutTraffic), ClusterRecord.Kind.allCases)]
            }
        }
        traffic.act { $0 = local }
        observers.note(.local(id, local.listening))
        for cluster in clusters where local.isEncrypted(in: cluster) {
            observers.note(.noTraffic(.encrypted, cluster: cluster))
        }
        hasStarted.update { $0 = true }
        let feed = LocalFeed(
            of: local, id: id, poll: poll, observers: supplement?.gate(before: observers) ?? observers,
            hearsAgent: isFollowed)
        await withDiscardingTaskGroup { [poll, cluster, group, supplement] tasks in
            tasks.addTask {
                await poll.run(
                    for: observers, following: observers.interests.contains(.gaps) ? id : nil,
                    countsRegistrations: feed.needsRegistrations)
            }
            tasks.addTask { await poll.probeSilentNodes(for: observers, isUnheard: feed.isUnheard) }
            tasks.addTask { await feed.capture(cluster: cluster, within: group.timeout) }
            if observers.interests.contains(.gaps) {
                tasks.addTask { await feed.countRegistrations() }
            }
            if observers.interests.contains(.health) {
                tasks.addTask {
                    await feed.watchSockets { sockets, cost in
                        poll.note(sockets)
                        return supplement?.note(sockets, after: cost) ?? Polling.sockets.usual
                    }
                }
            }
            tasks.addTask { await supplement?.run() }
            await tick(observers) {
                let (events, isBehind) = (feed.tick(), feed.isBehind)
                return (supplement?.tick(feed.server, traffic: events, isBehind: isBehind, to: observers) ?? events)
                    + poll.obstacles(of: id) + storage.events + (isBehind ? [.behind] : [])
            }
        }
    }

    /// Ticks after each answer of a server, after each change of its sockets or its member, and otherwise at intervals.
    private func tick(_ observers: SourceObservers, after events: @Sendable () -> [SourceEvent]) async {
        let alarm = supplement?.alarm ?? Alarm()
        poll.subscribers.add(alarm)
        repeat {
            for event in events() + [.tick] { observers.note(event) }
        } while (try? await alarm.wait(until: .now + Polling.tick)) != nil
    }

    // MARK: Records

    package func namedNodes(for kind: ClusterRecord.Kind) -> [SourceNode] { group.servers.map(Self.node) }

    package func donors(of kind: ClusterRecord.Kind) -> [SourceNode] {
        poll.servers.compactMap { server in
            var node = Self.node(server)
            node.cluster = server.cluster(sharing: kind)
            switch supplement?.snapshotMethod(for: kind) {
            case .sync?: node.isListed = false
            case .wait?: return nil
            case .list?, nil: break
            }
            return node.cluster == nil || kind.subject == nil ? nil : node
        }
    }

    private static func node(_ server: Server) -> SourceNode {
        var node = SourceNode(server.id, name: server.id == nil ? server.name : nil)
        node.isListed = true
        node.release = server.release
        return node
    }

    private func server(_ node: SourceNode) throws -> Server {
        guard let server = (poll.servers + group.servers).first(where: { $0.name == node.phrase }) else {
            throw ServerFailure("\(node.phrase) has no management interface")
        }
        return server
    }

    package func listLength(of kind: ClusterRecord.Kind, on node: SourceNode) async throws -> Int? {
        guard node.isListed else { return nil }
        let statistics = try await server(node).ask { try await $0.statistics(within: group.timeout) }
        return kind == .contact ? statistics.contacts : statistics.dialogs
    }

    package func needsList(for user: EnteredUser, on node: SourceNode) async throws -> Bool {
        try await lister(of: node).needsList(for: user)
    }

    /// Returns whether an agent can get the records of a server by a sync.
    package func hasRow(_ choice: LoopbackNode.Choice, for kind: ClusterRecord.Kind) -> Bool {
        group.servers.contains { server in
            server.cluster(sharing: kind).flatMap { server.clusters[$0] }.flatMap(choice.row(in:)) != nil
        }
    }

    package func balancerDestinations(of node: SourceNode) async -> [Int: String] {
        (try? await server(node).balancerDestinations(within: group.timeout)) ?? [:]
    }

    private func lister(of node: SourceNode) throws -> RecordLister { RecordLister(of: try server(node), in: group) }

    package func sync(_ kind: ClusterRecord.Kind, from node: SourceNode, _ receive: @escaping SyncReceiver) async throws
    {
        try await sync(kind, from: node, completing: { $0 }, receive)
    }

    package func sync(
        _ kind: ClusterRecord.Kind, from node: SourceNode, completing complete: (ClusterRecord) -> ClusterRecord,
        _ receive: @escaping SyncReceiver
    ) async throws {
        guard let subject = kind.subject else { return }
        if let supplement, !node.isListed {
            try await supplement.sync(kind, from: node, receive)
            return supplement.passOwnChanges(of: try server(node), to: observers.act { $0 })
        }
        func counting(_ record: ClusterRecord) -> ClusterRecord {
            ReadProgress.current?.add(records: 1)
            return complete(record)
        }
        try await lister(of: node).sync(subject, in: node.cluster ?? 1, completing: counting, receive)
    }

    package func read(_ question: RecordQuestion, on node: SourceNode, _ body: (Snapshot) -> Bool) async throws {
        let short = group.timeout
        let long = group.listTimeout
        func pass(_ records: [ClusterRecord]) -> Bool { records.allSatisfy { body(.record($0)) } }
        let lister = try lister(of: node)
        if case .replicated = question.part, let subject = question.kind.subject {
            return try await lister.forEachReplicated(subject) { _ = body(.record($0)) }
        }
        try await lister.server.ask { client in
            switch (question.kind, question.part) {
            case (.contact, .user(let user)):
                _ = pass(try await lister.contacts(of: user).map(ClusterRecord.contact))
            case (.contact, .addresses(let aors)):
                for aor in aors {
                    let contacts = try await client.contacts(of: aor, within: short) ?? []
                    guard pass(contacts.map(ClusterRecord.contact)) else { return }
                }
            case (.contact, _): try await lister.forEachContact { body(.record(.contact($0))) }
            case (.dialog, .names(let callIDs)):
                _ = pass(try await lister.dialogs(callIDs: callIDs).map(ClusterRecord.dialog))
            case (.dialog, _): try await lister.forEachDialog { body(.record(.dialog($0))) }
            case (.profile, let part):
                _ = pass(try await client.profiles(named: part.onlyName, within: short).map(ClusterRecord.profile))
            case (.pipe, let part):
                _ = pass(try await client.pipes(named: part.onlyName, within: long).map(ClusterRecord.pipe))
            }
        }
    }
}

extension RecordQuestion.Part {
    fileprivate var onlyName: String? {
        if case .names(let names) = self, names.count == 1 { names.first } else { nil }
    }
}
