import BINCluster
package import BINTransport
package import BINWire

/// A short membership in a cluster: joins, performs one task, and leaves.
///
/// The protocol has no message for leaving, so the other nodes report this node as down afterwards.
package struct ClusterSession: Sendable {
    package let node: ClusterNode

    /// Creates a session. For handlers and errors, see ``ClusterNode/init(_:handlers:others:)``.
    package init(_ configuration: ClusterNode.Configuration, handlers: [any CapabilityHandler] = []) throws {
        node = try ClusterNode(configuration, handlers: handlers)
    }

    /// Runs the node, calls `task`, and stops the node when `task` returns.
    /// - Throws: ``SessionError``, or the error of `task`.
    package func run<Result: Sendable>(
        _ task: @escaping @Sendable (ClusterNode) async throws -> Result
    ) async throws -> Result {
        try await running(node.join) { try await task(node) }
    }
}

/// Runs `work` while `body` runs. If `work` fails first, its error is thrown, because it caused that of `body`.
package func running<Result: Sendable>(
    _ work: @escaping @Sendable () async throws -> Void, while body: @escaping @Sendable () async throws -> Result
) async throws -> Result {
    try await withThrowingTaskGroup(of: Result?.self) { group in
        group.addTask {
            do { try await work() } catch is CancellationError {}
            return nil
        }
        group.addTask { try await body() }
        defer { group.cancelAll() }
        do {
            while let result = try await group.next() { if let result { return result } }
        } catch {
            group.cancelAll()
            while let other = await group.nextResult() {
                if case .failure(let cause as SessionError) = other, case .cannotJoin = cause { throw cause }
            }
            throw error
        }
        throw SessionError.ended
    }
}

/// The reason why a ``ClusterSession`` failed.
package enum SessionError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The node cannot listen on its address.
    case cannotJoin(BINEndpoint, SocketFailure)
    /// A node did not become reachable in time.
    case notReached(NodeError)
    case blocked(NodeObstacle)
    /// A node did not send its data in time.
    case noData(from: Int32, capability: String, reason: String)
    /// The session's node stopped before the task was done.
    case ended

    /// The node that does not answer; nil if the fault may be elsewhere.
    package var absentNode: Int32? {
        switch self {
        case .blocked(.notConnected(let node, _, _)), .blocked(.silent(let node, _, _)),
            .notReached(.notReached(let node)):
            node
        default: nil
        }
    }

    package var description: String {
        switch self {
        case .cannotJoin(let url, let failure): "cannot join from \(url): \(failure)"
        case .notReached(.notLinkedBack(let node)):
            "node \(node) answers, but does not connect to this node: the id of this node is probably in use. Choose a free one"
        case .notReached(let error): "\(error)"
        case .blocked(let obstacle): "\(obstacle)"
        case .noData(let node, let capability, let reason): "node \(node) sent no data of \(capability): \(reason)"
        case .ended: "this node stopped before the task was done"
        }
    }
}

extension ClusterNode {
    /// Like ``run()``, but throws ``SessionError/cannotJoin(_:_:)``.
    @Sendable package nonisolated func join() async throws {
        do { try await run() } catch { throw SessionError.cannotJoin(configuration.member.url, SocketFailure(error)) }
    }

    /// Waits until a node is reachable and can reach this one. Reports an obstacle that is not fatal, such as a closed port
    /// of a node that is reachable through others.
    /// - Parameters:
    ///   - directly: whether to wait for the direct link. PINGs need it, and bulk transfers should use it.
    ///   - timeout: the time limit for the answers of the node.
    /// - Throws: ``SessionError/blocked(_:)`` within three seconds if there is an obstacle, unless
    ///   ``Configuration/waitsForSilentNodes`` applies. ``SessionError/notReached(_:)`` after `timeout`.
    package func reach(_ node: Int32, directly: Bool = false, within timeout: Duration) async throws(SessionError) {
        reportedObstacles.insert(node)
        let isReached = (try? await connect(to: node, directly, min(timeout, Self.patience))) != nil
        var unreported = await obstacle(to: node)
        if let obstacle = unreported {
            guard isReached || (obstacle.isSilence && configuration.waitsForSilentNodes) else {
                throw .blocked(obstacle)
            }
            if let report = configuration.reportObstacle {
                report(obstacle)
                unreported = nil
            }
        }
        do throws(NodeError) {
            try await connect(to: node, directly, max(timeout - Self.patience, .zero))
            try await waitUntilLinkedBack(member.nextHop(to: node) ?? node, timeout)
        } catch {
            throw unreported.map { .blocked($0) } ?? .notReached(error)
        }
    }

    func connect(to node: Int32, _ directly: Bool, _ timeout: Duration) async throws(NodeError) {
        if directly { try await waitUntilLinked(node, timeout) } else { try await waitUntilUp(node, timeout) }
    }
}
