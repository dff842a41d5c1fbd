import BINAnalysis
import BINFormats
import BINServices
import BINWeb
import Phrases

/// No agent runs at an address. Commands with another source then fall back to it silently.
struct NoAgent: Error, CustomStringConvertible {
    let description: String

    /// Returns the error for a request that has got no answer.
    static func failure(_ error: any Error, at call: HTTPCall) -> any Error {
        let sentence = "no agent answers at http://\(call.server) (\(error))"
        guard error as? HTTPCallError != .timeout else { return CommandFailure(sentence) }
        return NoAgent(description: sentence + ": 'sudo opensips-bin agent setup' sets one up, and starts it")
    }
}

/// The state of a cluster, as the API of an agent tells it.
struct AgentState: Sendable {
    let call: HTTPCall
    /// The answer to `/v1/nodes`.
    let cluster: JSONValue
    let view: JSONValue
    let counts: [JSONValue]
    let findings: [Finding]
    let silenced: [SilencedFinding]
    let blindSpots: [String]
    let verdict: Verdict
    let takeovers: [JSONValue]

    init(from call: HTTPCall) async throws {
        self.call = call
        let client = AgentCall(call: call)
        cluster = try await client.list("nodes")
        view = cluster["view"] ?? .null
        let diagnosis = try await client.list("findings")
        findings = (diagnosis["findings"]?.array ?? []).compactMap(Finding.init(json:))
        silenced = (diagnosis["silenced"]?.array ?? []).compactMap(SilencedFinding.init(json:))
        blindSpots = (diagnosis["notChecked"]?.array ?? []).compactMap(\.string)
        verdict = Verdict(json: diagnosis["ledger"])
        takeovers = diagnosis["takeovers"]?.array ?? []
        counts = try await client.list("counts")["nodes"]?.array ?? []
    }

    var overall: OverallState { OverallState(findings, blindSpots: blindSpots) }

    func list(_ name: String) -> [JSONValue] { cluster[name]?.array ?? [] }

    /// The blind spots, and the configurations that were not compared. Those alone leave the cluster proved by its data.
    var unchecked: [String] { blindSpots + verdict.blindSpots(of: [.settings]) }

    var healthySummary: String {
        (unchecked.isEmpty ? "Nothing is wrong: " : "Nothing is wrong in what was checked: ")
            + list("nodes").count { $0["running"] == .bool(true) }.counted("node") + "."
            + (verdict.entries.isEmpty ? "" : "\n\(verdict.summary)")
    }
}
