package import BINWeb
package import BINWire
import NIOCore
package import NIOHTTP1
import Scheduling

extension SimulatedProcess: HTTPNetwork {
    /// Answers the HTTP requests to all ports of its host, until the process ends.
    package func serve(_ respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse) {
        host.website = (self, respond)
    }

    package func exchange(
        _ head: HTTPRequestHead, body: [UInt8], with server: HostAndPort,
        _ take: (HTTPClientResponsePart) async throws -> Bool
    ) async throws {
        try await Task.wait(for: SimulatedSite.latency)
        guard let other = IPAddress(server.host).flatMap({ host.site.route(from: host, to: $0) }) else {
            throw HTTPCallError.timeout
        }
        guard let (process, respond) = other.website, process.isAlive,
            var request = HTTPRequest(head.method, target: head.uri, body: body)
        else { throw HTTPCallError.refused }
        for (name, value) in head.headers { request.headers[name] = value }
        func pass(_ part: HTTPClientResponsePart) async throws {
            guard process.isAlive else { throw HTTPCallError.noAnswer }
            guard try await run({ try await take(part) }) else { throw ReaderLeft() }
        }
        do {
            try await process.run {
                let response = await respond(request)
                try await pass(.head(HTTPResponseHead(version: .http1_1, status: response.status)))
                switch response.body {
                case .bytes(let bytes): try await pass(.body(ByteBuffer(bytes: bytes)))
                case .stream(let write): try await write { try await pass(.body($0)) }
                }
                try await pass(.end(nil))
            }
        } catch is ReaderLeft {}
    }
}

private struct ReaderLeft: Error {}
