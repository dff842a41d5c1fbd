import BINTransport
import BINWire
import NIOCore
import NIOHTTP1
import Synchronization

/// Serves the connections of an ``HTTPListener``: reads a request, checks its length and host name, and responds.
struct HTTPResponder: Sendable {
    private let configuration: HTTPListener.Configuration
    private let connections: HTTPConnections
    private let respond: @Sendable (HTTPRequest) async -> HTTPResponse
    #if TLS
        private let makeTLSHandler: (@Sendable (any Channel) throws -> any ChannelHandler)?
    #endif

    /// - Throws: an error if the certificates cannot be used.
    init(
        _ configuration: HTTPListener.Configuration, _ connections: HTTPConnections,
        _ respond: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
    ) throws {
        #if TLS
            makeTLSHandler = try configuration.tls?.serverHandlers()
        #endif
        self.configuration = configuration
        self.connections = connections
        self.respond = respond
    }

    /// Registers a connection, and reads its request. Must run on the event loop of `channel`.
    func accept(_ channel: any Channel, _ received: @escaping (ReceivedRequest, HTTPConnection) -> Void) throws {
        try channel.closeOnExec()
        #if TLS
            if let makeTLSHandler { try channel.pipeline.syncOperations.addHandler(makeTLSHandler(channel)) }
        #endif
        let connection = HTTPConnection(channel)
        try channel.readHTTPRequest(bodyBytes: configuration.bodyBytes) { request in
            connection.isIdle.store(false, ordering: .relaxed)
            connection.close(after: nil)
            received(request, connection)
        }
        connection.close(after: configuration.requestTimeout)
        connections.insert(connection)
    }

    func answer(_ request: ReceivedRequest, on connection: HTTPConnection) async {
        let caller = await HTTPCaller(of: connection.channel, isCertified: checksCertificates)
        let isKnownName = configuration.control != nil || request.hosts.allSatisfy(isOurs)
        let response = await request.response { await self.response(to: $0, from: caller, isKnownName: isKnownName) }
        do {
            try await request.send(response, on: connection.channel) { isWriting in
                connection.close(after: isWriting ? configuration.writeTimeout : nil)
            }
            // Closes only the sending side. The client reads the complete response, then closes the connection.
            connection.close(after: configuration.writeTimeout)
            connection.isIdle.store(true, ordering: .relaxed)
            try await connection.channel.close(mode: .output)
        } catch {
            connection.close(after: nil)
            connection.channel.close(promise: nil)
        }
    }

    private func response(to request: HTTPRequest, from caller: HTTPCaller, isKnownName: Bool) async -> HTTPResponse {
        let access = configuration.access?() ?? HTTPAccess(token: configuration.token)
        // Prevents DNS rebinding: a malicious site could let its own name point to this server and read the data. Browsers always
        // send the name; health checks, such as those of HAProxy, may not.
        guard isKnownName || access.isClosed || access.right(ofTokenIn: request) != nil else {
            return .text(.misdirectedRequest, "unknown host name; use the IP address of this server")
        }
        var checked = request
        checked.has = { await access.grants($0, to: caller, request) }
        return await respond(checked)
    }

    private var checksCertificates: Bool {
        #if TLS
            configuration.tls?.restrictsPeers == true
        #else
            false
        #endif
    }

    private func isOurs(_ text: String) -> Bool {
        guard let host = (try? HostAndPort(parsing: text, defaultPort: 80))?.host else { return false }
        return host == "localhost" || host == configuration.address.host || IPAddress(host) != nil
    }
}
