package import BINFormats
import NIOHTTP1

/// A client for the HTTP API of a running gossip member (``GossipSite``) or failover node (``FailoverSite``).
package struct GossipClient: Sendable {
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    private let call: HTTPCall
    private let address: String
    private let hint: String

    /// - Parameter hint: the end of the error if no member answers.
    package init(_ call: HTTPCall, hint: String = "") {
        (self.call, self.hint) = (call, hint)
        address = "http://\(call.server)"
    }

    package func object(_ path: String) async throws -> JSONValue {
        let (status, body) = try await ask(.GET, path)
        guard status == .ok else { throw Failure(description: "\(address) refuses the request: \(firstLine(body))") }
        guard let value = try? JSONParser.parse(body) else {
            throw Failure(description: "\(address) sent an answer that is not JSON: \(firstLine(body))")
        }
        return value
    }

    /// Sets a key in the shared state of the member, or deletes it if `value` is nil.
    /// - Returns: the answer, which is `ok` unless it has a warning.
    @discardableResult
    package func set(_ key: String, to value: String?, lifetime: Int32? = nil) async throws -> String {
        try await change(
            GossipRoute.values + RequestTarget.encode(key) + (lifetime.map { "?lifetime=\($0)" } ?? ""), to: value)
    }

    /// Sends a PUT request with `value`, or a DELETE request if `value` is nil.
    @discardableResult
    package func change(_ path: String, to value: String?) async throws -> String {
        let (status, answer) = try await ask(value == nil ? .DELETE : .PUT, path, value.map { Array($0.utf8) })
        guard status == .ok else { throw Failure(description: firstLine(answer)) }
        return firstLine(answer)
    }

    /// Calls `receive` for each event of the member, until `receive` returns false.
    package func followEvents(_ receive: (JSONValue) -> Bool) async throws {
        var isDone = false
        do {
            try await call.follow(.GET, GossipRoute.events) { status, line in
                guard status == .ok else {
                    throw Failure(description: "\(address) refuses the request: \(line.prefix(200))")
                }
                guard line.hasPrefix("data: "), let event = try? JSONParser.parse(Array(line.utf8.dropFirst(6)))
                else { return true }
                isDone = !receive(event)
                return !isDone
            }
        } catch {
            throw notReached(error)
        }
        guard isDone else { throw Failure(description: "the member at \(address) closed the connection") }
    }

    private func ask(
        _ method: HTTPMethod, _ path: String, _ body: [UInt8]? = nil
    ) async throws -> (status: HTTPResponseStatus, body: [UInt8]) {
        do {
            return try await call.ask(method, path, body: body, type: "application/octet-stream")
        } catch {
            throw notReached(error)
        }
    }

    private func notReached(_ error: any Error) -> any Error {
        if error is CancellationError || error is Failure { return error }
        return Failure(description: "no member of the gossip answers at \(address): \(error)\(hint)")
    }

    private func firstLine(_ body: [UInt8]) -> String {
        String(decoding: body.prefix { $0 != UInt8(ascii: "\n") }.prefix(200), as: UTF8.self)
    }
}
