import BINAgent
import BINFormats
import BINWeb
import BINWire
import NIOHTTP1

/// Sends the requests of commands to an agent.
struct AgentCall: Sendable {
    typealias Query = [(name: String, value: String?)]

    struct Refusal: Error, CustomStringConvertible {
        let status: HTTPResponseStatus
        let description: String
    }

    let call: HTTPCall

    private func send(_ method: HTTPMethod, _ target: String, within timeout: Duration? = nil) async throws -> (
        status: HTTPResponseStatus, body: [UInt8]
    ) {
        var call = call
        call.timeout = timeout ?? call.timeout
        call.answerBytes = 256 << 20
        do { return try await call.ask(method, target, body: method == .POST ? Array("{}".utf8) : nil) } catch {
            throw NoAgent.failure(error, at: call)
        }
    }

    /// Returns the body of an answer. Throws an error with the agent's sentence if it refuses.
    /// - Parameters:
    ///   - argument: the last part of the path, if the route has one.
    ///   - query: parameters without a value are left out.
    func answer(_ route: AgentRoute, of argument: String = "", _ query: Query = [], within timeout: Duration? = nil)
        async throws
        -> [UInt8]
    {
        let parameters = query.compactMap { name, value in
            value.map { name + "=" + $0.utf8.map { "%" + [$0].hexadecimal }.joined() }
        }
        let target = route.target(argument) + (parameters.isEmpty ? "" : "?" + parameters.joined(separator: "&"))
        let answer = try await send(route.method, target, within: timeout)
        guard answer.status != .ok else { return answer.body }
        let sentence = String(wire: Array(answer.body.prefix { $0 != 10 }.prefix(1000)))
        // An agent answers so for a path that it does not know.
        guard !sentence.contains("unknown path"), !sentence.hasPrefix("only GET") else {
            throw CommandFailure(
                "the program at http://\(call.server) is not an agent of this version; restart the agent")
        }
        throw Refusal(status: answer.status, description: sentence)
    }

    /// Like ``answer(_:of:_:within:)``, for JSON.
    func object(_ route: AgentRoute, of argument: String = "", _ query: Query = [], within timeout: Duration? = nil)
        async throws
        -> JSONValue
    {
        let body = try await answer(route, of: argument, query, within: timeout)
        guard let object = try? JSONParser.parse(body) else {
            throw CommandFailure("the answer of the agent cannot be read")
        }
        return object
    }

    /// Repeats a request for a time, while it fails with errors that `mayPass` accepts. Then throws the latest error.
    func repeating<Value>(
        for limit: Duration, while mayPass: (any Error) -> Bool = { ($0 as? Refusal)?.status == .conflict },
        _ request: () async throws -> Value
    ) async throws -> Value {
        let deadline = ContinuousClock.now + limit
        while true {
            do { return try await request() } catch  where .now < deadline && mayPass(error) {
                try await Task.sleep(for: .milliseconds(500))
            }
        }
    }

    /// Returns a list of the console, such as `nodes`.
    func list(_ name: String) async throws -> JSONValue {
        let answer = try await send(.GET, "/v1/\(name)")
        guard answer.status != .unauthorized else {
            throw CommandFailure(
                "the agent at http://\(call.server) needs a token: run this with sudo on its machine, or name a --token-file"
            )
        }
        guard answer.status == .ok, let object = try? JSONParser.parse(answer.body),
            name != "nodes" || object["view"]?["others"] != nil
        else { throw NoAgent(description: "the program at http://\(call.server) is not an agent") }
        return object
    }
}
