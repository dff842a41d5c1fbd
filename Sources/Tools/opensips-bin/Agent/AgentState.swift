import BINAnalysis
import BINFormats
import BINHTTPClient
import BINWeb
import BINWire
import ManagementProtocol
import NIOHTTP1

/// No agent runs at an address. Commands with another source then fall back to it silently.
struct NoAgent: Error, CustomStringConvertible {
    let description: String

    /// Returns the error for a request that has got no answer.
    static func failure(_ error: any Error, at call: HTTPCall) -> any Error {
        let sentence = "no agent answers at http://\(call.server) (\(error))"
        guard error as? HTTPCallError != .timeout else { return CommandFailure(sentence) }
        return NoAgent(description: sentence + ": 'systemctl enable --now opensips-bin' starts one")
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
        func get(_ name: String) async throws -> JSONValue {
            let answer: (status: HTTPResponseStatus, body: [UInt8])
            do { answer = try await call.ask(.GET, "/v1/\(name)") } catch { throw NoAgent.failure(error, at: call) }
            guard answer.status != .unauthorized else {
                throw CommandFailure(
                    "the agent at http://\(call.server) needs its token: "
                        + "run this with sudo, or name its file as 'token-file' below 'agent' in the configuration file"
                )
            }
            guard answer.status == .ok, let object = try? JSONParser.parse(answer.body),
                name != "nodes" || object["view"]?["others"] != nil
            else { throw NoAgent(description: "the program at http://\(call.server) is not an agent") }
            return object
        }
        self.call = call
        cluster = try await get("nodes")
        view = cluster["view"] ?? .null
        let diagnosis = try await get("findings")
        findings = (diagnosis["findings"]?.array ?? []).compactMap(Finding.init(json:))
        silenced = (diagnosis["silenced"]?.array ?? []).compactMap(SilencedFinding.init(json:))
        blindSpots = (diagnosis["notChecked"]?.array ?? []).compactMap(\.string)
        verdict = Verdict(json: diagnosis["ledger"])
        takeovers = diagnosis["takeovers"]?.array ?? []
        counts = try await get("counts")["nodes"]?.array ?? []
    }

    func list(_ name: String) -> [JSONValue] { cluster[name]?.array ?? [] }

    /// The blind spots, and the configurations that were not compared. Those alone leave the cluster proved by its data.
    var unchecked: [String] { blindSpots + verdict.blindSpots(of: [.settings]) }

    var healthySummary: String {
        (unchecked.isEmpty ? "Nothing is wrong: " : "Nothing is wrong in what was checked: ")
            + list("nodes").count { $0["running"] == .bool(true) }.counted("node") + "."
            + (verdict.entries.isEmpty ? "" : "\n\(verdict.summary)")
    }
}
