import BINAnalysis
import BINCapture
import BINMessages
import BINNode
import BINReplica
import BINSources
import BINTransport
import BINWire
import ClusterProtocol
import NIOCore
import NIOPosix

// What the doctor does as a member of the cluster.

extension ClusterDoctor {
    /// Waits until a configured node is reachable.
    /// - Returns: false if none of them accepts connections, which is a finding of its own.
    /// - Throws: ``BINNode/SessionError`` if a node accepts connections, but not this member.
    func reachAny(_ node: ClusterNode) async throws -> Bool {
        let start = ContinuousClock.now
        let report = configuration.member?.reportObstacle
        var hasLooked = false
        var obstacle: NodeObstacle?
        while true {
            let nodes = await node.snapshot.nodes.filter(\.isConfigured)
            if nodes.isEmpty || nodes.contains(where: { $0.nextHop != nil }) {
                if let obstacle { report?(obstacle) }
                return true
            }
            if let obstacle { throw SessionError.blocked(obstacle) }
            let stopped = cluster.findings().filter { $0.rule == "node-down" }.compactMap(\.place.node)
            if Set(nodes.map(\.node)).isSubset(of: stopped) { return false }
            guard ContinuousClock.now - start < configuration.timeout else {
                throw SessionError.notReached(.notReached(nodes[0].node))
            }
            try await Task.sleep(for: .milliseconds(100))
            guard !hasLooked, ContinuousClock.now - start > .seconds(1) else { continue }
            hasLooked = true
            let obstacles = await withTaskGroup(of: NodeObstacle?.self) { group -> [NodeObstacle?] in
                for peer in nodes { group.addTask { await node.obstacle(to: peer.node) } }
                return await group.reduce(into: []) { $0.append($1) }
            }
            for found in obstacles {
                switch found {
                // The doctor itself examines nodes that do not run.
                case .notConnected(let id, let url, let reason)?: report?(.notConnected(id, url, reason: reason))
                case .silent? where configuration.member?.waitsForSilentNodes == true: break
                default: obstacle = obstacle ?? found
                }
            }
        }
    }

    func follow(_ node: ClusterNode) async throws {
        while true {
            let snapshot = await node.snapshot
            observer.act { $0.note(snapshot, at: .now) }
            try await Task.sleep(for: .milliseconds(500))
        }
    }

    /// Tries to connect to each node to which no other node has a link.
    func connectToLostNodes(_ node: ClusterNode) async throws {
        while true {
            try await Task.sleep(for: .seconds(2))
            let lost = await node.snapshot.nodes.filter { $0.nextHop == nil && $0.isEnabled }
            for peer in lost {
                let result: LiveObservations.ConnectionResult
                do {
                    let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                        .connectTimeout(.seconds(2)).connect(host: peer.url.host, port: peer.url.port).get()
                    try? await channel.close()
                    result = .accepted
                } catch {
                    try Task.checkCancellation()
                    result = SocketFailure(error).isRefused ? .refused : .unanswered
                }
                observer.act { $0.noteConnection(to: peer.node, at: peer.url, result, at: .now) }
            }
        }
    }

    // MARK: Data

    /// Gets the contacts and dialogs of each node in one sync, one node after the other, and compares them.
    func compareData(_ node: ClusterNode) async throws {
        observer.act { $0.beginComparison() }
        try await configuration.schedule.read { try await fetchAll(node) }
        // Changes from the last moment may still be on their way.
        try await Task.sleep(for: .seconds(1))
        observer.act { $0.endComparison() }
    }

    /// Returns why the data are incomplete; nil if each node has sent them.
    private func fetchAll(_ node: ClusterNode) async throws -> ClusterGap? {
        var failure: ClusterGap?
        for name in ClusterDoctor.capabilities {
            let donors = await node.snapshot.nodes.filter { peer in
                peer.nextHop == peer.node && peer.capabilities.contains { $0.name == WireName(name) && $0.isSynced }
            }
            guard donors.count > 1 || configuration.readsSingleNode else { continue }
            for donor in donors.map(\.node) where try await !fetch(name, from: donor, node) {
                failure = ClusterGap("node \(donor) did not send its records", node: donor)
            }
        }
        return failure
    }

    /// The maximum time for the sync of one capability from one node.
    private static let syncTimeout = Duration.seconds(60)

    private func fetch(_ name: String, from donor: Int32, _ node: ClusterNode) async throws -> Bool {
        let capability = WireName(name)
        let events = node.events()
        guard await node.requestSync(capability, from: donor) else { return true }
        let isComplete = await withTaskGroup(of: Bool.self) { group in
            group.addTask {
                for await event in events {
                    switch event.event {
                    case .sync(capability, .finished): return true
                    case .sync(capability, .failed): return false
                    default: break
                    }
                }
                return false
            }
            group.addTask {
                try? await Task.sleep(for: ClusterDoctor.syncTimeout)
                return false
            }
            defer { group.cancelAll() }
            return await group.next() ?? false
        }
        if isComplete {
            observer.act { $0.noteSynced(name, from: donor) }
        } else {
            // Otherwise the member would repeat the request by itself.
            await node.setSynced(capability, true)
        }
        try Task.checkCancellation()
        return isComplete
    }
}
