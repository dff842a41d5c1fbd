import BINFormats
import BINMember
import BINTransport
import BINWeb
import BINWire
import NIOHTTP1
import Scheduling

// The things that only agents have: their shared state, and leases.

extension Cluster {
    private var agents: AgentClient {
        get throws(ClusterError) {
            guard let agents = access as? AgentAccess else { throw .needsAgent }
            return agents.client
        }
    }

    /// Returns a value of the state that the agents share with each other, and with routing scripts; nil if it has none.
    public func sharedValue(of key: String) async throws(ClusterError) -> String? {
        var request = AgentRequest(.GET, GossipRoute.values + RequestTarget.encode(key))
        request.accepted += [.notFound, .gone]
        let answer = try await agents.ask(request)
        return answer.status == .ok ? String(binBytes: answer.body) : nil
    }

    /// Sets a value of the shared state. It lasts at most as long as the agent that has taken it.
    /// - Parameter value: nil deletes the key.
    public func share(_ value: String?, as key: String, lifetime: Duration? = nil) async throws(ClusterError) {
        let seconds = lifetime.map { "\(max($0.components.seconds, $0 > .zero ? 1 : 0))" }
        var request = AgentRequest(
            value == nil ? .DELETE : .PUT, GossipRoute.values + RequestTarget.encode(key), ["lifetime": seconds])
        request.body = value?.binBytes
        _ = try await agents.ask(request)
    }

    /// Waits until this program holds a lease, and runs `body` meanwhile. No other program holds the lease at the same time.
    ///
    /// If the lease is lost, `body` is cancelled. A suspended program notices that late, so let the systems that it writes to
    /// refuse a fencing number below the highest that they have seen.
    /// - Parameters:
    ///   - name: a lease in the configuration of the agents.
    ///   - body: gets the fencing number, which is higher than that of each earlier holder.
    /// - Throws: ``ClusterError/Kind/unavailable`` if the lease is lost, or the error of `body`.
    public func withLease<Result: Sendable>(
        _ name: String, _ body: @escaping @Sendable (_ fence: UInt64) async throws -> Result
    ) async throws -> Result {
        let lease = try await HeldLease(name, from: agents)
        let result: Result
        do {
            result = try await race([{ try await body(lease.fence) }, { try await lease.keep() }])
        } catch {
            await lease.release()
            throw error
        }
        await lease.release()
        return result
    }
}

/// A lease that one agent has granted (PG-17).
private struct HeldLease: Sendable {
    let fence: UInt64
    private let name: String
    private let client: AgentClient
    private let agent: Int
    private let request: AgentRequest
    private let end: SharedValue<TimePoint>

    private static let pause = Duration.milliseconds(200)

    /// Waits until the lease is granted.
    init(_ name: String, from client: AgentClient) async throws {
        let path = ProgramRoute.leases + RequestTarget.encode(name)
        (self.name, self.client, request) = (name, client, AgentRequest(.PUT, path, ["program": AgentClient.newName()]))
        var asked: Int?
        do {
            while true {
                let start = TimePoint.now
                let answer = try await client.ask(request)
                if let grant = Self.grant(in: answer.body, askedAt: start), grant.end > .now + Self.pause {
                    (fence, agent, end) = (grant.fence, answer.agent, SharedValue(grant.end))
                    return
                }
                asked = answer.agent
                if answer.body.json?["majority"] == .bool(false), client.calls.count > 1 {
                    await Self.withdraw(request, from: answer.agent, client)
                    client.leave(answer.agent)
                }
                try await Task.wait(for: Self.pause)
            }
        } catch {
            // The agent would go on taking the lease for this program, and let the others wait.
            if let asked { await Self.withdraw(request, from: asked, client) }
            throw error
        }
    }

    private static func grant(in body: [UInt8], askedAt start: TimePoint) -> (
        fence: UInt64, end: TimePoint
    )? {
        guard let object = try? JSONParser.parse(body), let fence = object["fence"]?.string.flatMap({ UInt64($0) }),
            let milliseconds = object["milliseconds"]?.integer, (0...60_000).contains(milliseconds)
        else { return nil }
        // The clock of the agent may run faster.
        return (fence, start + .milliseconds(milliseconds * 95 / 100))
    }

    /// Renews the lease, and throws when it has ended.
    func keep<Result: Sendable>() async throws -> Result {
        try await race([
            {
                while true {
                    try await Task.wait(for: Self.pause)
                    let start = TimePoint.now
                    guard let answer = try? await client.ask(request, of: agent),
                        let grant = Self.grant(in: answer.body, askedAt: start), grant.fence == fence
                    else { continue }
                    end.act { $0 = max($0, grant.end) }
                }
            },
            {
                while case let time = end.act({ $0 }), time > .now { try await Task.wait(until: time) }
                throw ClusterError(
                    .unavailable, "the lease '\(name.printable)' is lost, because its agent has not renewed it")
            },
        ])
    }

    func release() async { await Self.withdraw(request, from: agent, client) }

    private static func withdraw(_ request: AgentRequest, from agent: Int, _ client: AgentClient) async {
        var request = request
        (request.method, request.patience) = (.DELETE, .seconds(1))
        // A task of its own also runs after a cancellation.
        await Task { [request] in _ = try? await client.ask(request, of: agent) }.value
    }
}
