package import BINWire
package import NIOHTTP1

/// A runtime that carries HTTP requests without the sockets of the system, as a simulation does.
package protocol HTTPNetwork: Sendable {
    /// Sends a request, and passes each part of the response until `take` returns false.
    func exchange(
        _ head: HTTPRequestHead, body: [UInt8], with server: HostAndPort,
        _ take: (HTTPClientResponsePart) async throws -> Bool
    ) async throws
}
