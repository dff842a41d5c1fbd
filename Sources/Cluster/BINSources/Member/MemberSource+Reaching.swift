import BINCluster
import BINManagement
import BINMember
import Scheduling

extension MemberSource {
    package func reach(unless down: (@Sendable () -> Set<Int32>)?) async throws -> Bool {
        guard let down else {
            if options.isBrief, let first = namedIDs.first {
                try await node.reach(first, within: options.timeout)
            } else {
                try await reachAny()
            }
            return true
        }
        do {
            return try await reachAny(unless: down)
        } catch let error as SessionError {
            guard let poll = options.poll else { throw error }
            feed.observers.note(.notJoined(error))
            return try await poll.waitForAnswer()
        }
    }

    /// Waits until one of the named nodes is linked with this one.
    private func reachAny() async throws {
        let reasons: [String]? = await withTaskGroup(of: String?.self) { [node, options] group in
            for id in namedIDs {
                group.addTask {
                    do { try await node.reach(id, directly: true, within: options.timeout) } catch { return "\(error)" }
                    return nil
                }
            }
            defer { group.cancelAll() }
            var reasons: [String] = []
            for await reason in group {
                guard let reason else { return nil }
                reasons.append(reason)
            }
            return reasons.sorted()
        }
        if let reasons { throw ServerFailure(reasons.joined(separator: "; ")) }
    }

    /// Waits until a named node is reachable, or all are known to be down.
    /// - Throws: ``SessionError`` if a node accepts connections, but not this member.
    private func reachAny(unless down: () -> Set<Int32>) async throws -> Bool {
        let start = TimePoint.now
        var hasLooked = false
        var obstacle: NodeObstacle?
        while true {
            let nodes = await node.snapshot.nodes.filter(\.isConfigured)
            if nodes.isEmpty || nodes.contains(where: { $0.nextHop != nil }) {
                if let obstacle { configuration.reportObstacle?(obstacle) }
                return true
            }
            if let obstacle { throw SessionError.blocked(obstacle) }
            if down().isSuperset(of: nodes.map(\.node)) { return false }
            guard .now - start < options.timeout else { throw SessionError.notReached(.notReached(nodes[0].node)) }
            try await Task.wait(for: .milliseconds(100))
            guard !hasLooked, .now - start > .seconds(1) else { continue }
            hasLooked = true
            for case let found? in try await nodes.concurrentMap({ await self.node.obstacle(to: $0.node) }) {
                switch found {
                // The caller itself examines nodes that do not run.
                case .notConnected: configuration.reportObstacle?(found)
                case .silent where configuration.waitsForSilentNodes: break
                default: obstacle = obstacle ?? found
                }
            }
        }
    }

    /// Tries to connect to each node to which no other node has a link, until the task is cancelled.
    func probeLostNodes(for observers: SourceObservers) async {
        while (try? await Task.wait(for: .seconds(2))) != nil {
            for peer in await node.snapshot.nodes where peer.nextHop == nil && peer.isEnabled {
                let result = await SourceEvent.probe(peer.node, at: peer.url)
                if !Task.isCancelled { observers.note(result) }
            }
        }
    }
}
