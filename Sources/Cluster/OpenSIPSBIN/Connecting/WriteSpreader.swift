import BINFormats
import BINMember
import ManagementProtocol
import Scheduling

/// Gives a write to as many agents as it takes to reach all servers. During a partition, that is one on each side (PG-23).
struct WriteSpreader: Sendable {
    private struct Outcome {
        let result: Result<JSONValue, ClusterError>

        /// The servers that may lack the write; nil if the agent has not tried it.
        var unreached: Set<Int32>? {
            switch result {
            case .success(let answer): Set((answer["unreached"]?.array ?? []).compactMap(\.int32))
            case .failure(let error): error.kind == .notConfirmed && !error.nodes.isEmpty ? Set(error.nodes) : nil
            }
        }

        var answer: JSONValue? { try? result.get() }
    }

    private let client: AgentClient
    /// The server of each agent, as far as it has told.
    private let nodes = SharedValue<[Int: Int32]>([:])
    /// An agent on a dead host must not slow down each write.
    private let silentUntil = SharedValue<[Int: TimePoint]>([:])

    private static let rest = Duration.seconds(8)

    init(_ client: AgentClient) { self.client = client }

    /// Returns the answer of an agent that has succeeded.
    func write(_ request: AgentRequest) async throws(ClusterError) -> JSONValue {
        var best = await outcome { () async throws(ClusterError) in try await client.ask(request) }
        guard var lacking = best.unreached else { return try best.result.get() }
        for agent in client.order.dropFirst() where !lacking.isEmpty && mayHelp(agent, reaching: lacking) {
            let other = await outcome { () async throws(ClusterError) in try await client.ask(request, of: agent) }
            guard let unreached = other.unreached else {
                silentUntil.act { $0[agent] = .now + Self.rest }
                continue
            }
            if unreached.count < best.unreached?.count ?? 0 { client.prefer(agent) }
            lacking.formIntersection(unreached)
            if best.answer == nil { best = other }
        }
        guard case .failure(let error) = best.result else { return try best.result.get() }
        guard lacking.isEmpty else { throw ClusterError(.notConfirmed, error.description, nodes: lacking.sorted()) }
        return .object([])
    }

    private func mayHelp(_ agent: Int, reaching lacking: Set<Int32>) -> Bool {
        if let end = silentUntil.act({ $0[agent] }), end > TimePoint.now { return false }
        return nodes.act { $0[agent] }.map(lacking.contains) != false
    }

    private func outcome(of ask: () async throws(ClusterError) -> AgentClient.Answer) async -> Outcome {
        do {
            let answer = try await ask()
            guard let object = answer.body.json else { return Outcome(result: .failure(.unreadable)) }
            nodes.act { $0[answer.agent] = object["node"]?.int32 }
            return Outcome(result: .success(object))
        } catch {
            return Outcome(result: .failure(error))
        }
    }
}
