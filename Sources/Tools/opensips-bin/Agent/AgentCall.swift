import BINFormats
import BINHTTPClient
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

    /// Returns the body of an answer. Throws an error with the agent's sentence if it refuses.
    /// - Parameter query: parameters without a value are left out.
    func answer(_ method: HTTPMethod, _ path: String, _ query: Query = [], within timeout: Duration? = nil) async throws
        -> [UInt8]
    {
        var call = call
        call.timeout = timeout ?? call.timeout
        call.answerBytes = 256 << 20
        let parameters = query.compactMap { name, value in
            value.map { name + "=" + $0.utf8.map { "%" + [$0].hexadecimal }.joined() }
        }
        let target = path + (parameters.isEmpty ? "" : "?" + parameters.joined(separator: "&"))
        let answer: (status: HTTPResponseStatus, body: [UInt8])
        do { answer = try await call.ask(method, target, body: method == .POST ? Array("{}".utf8) : nil) } catch {
            throw NoAgent.failure(error, at: call)
        }
        guard answer.status != .ok else { return answer.body }
        let sentence = String(wire: Array(answer.body.prefix { $0 != 10 }.prefix(1000)))
        // An agent answers so for a path that it does not know.
        guard !sentence.contains("unknown path"), !sentence.hasPrefix("only GET") else {
            throw CommandFailure(
                "the program at http://\(call.server) is not an agent of this version; restart the agent")
        }
        throw Refusal(status: answer.status, description: sentence)
    }

    /// Like ``answer(_:_:_:within:)``, for JSON.
    func object(_ method: HTTPMethod, _ path: String, _ query: Query = [], within timeout: Duration? = nil) async throws
        -> JSONValue
    {
        let body = try await answer(method, path, query, within: timeout)
        guard let object = try? JSONParser.parse(body) else {
            throw CommandFailure("the answer of the agent cannot be read")
        }
        return object
    }
}
