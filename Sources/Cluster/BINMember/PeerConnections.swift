import BINMessages
package import BINTransport
package import BINWire
import NIOCore
import Scheduling
import Synchronization

/// The listener of a node, and one connection to each peer. A node sends its packets over connections that it opened
/// itself. On connections that peers opened, it only answers (TR-3, TR-4 in Spec/framing.md).
package final class PeerConnections: Sendable {
    private struct Peer {
        var client: any StreamClient
        var lastUse: TimePoint
    }

    private struct State {
        var peers: [BINEndpoint: Peer] = [:]
        var local: SocketAddress?
        var server: (any StreamListener)?
        /// The network of the task that runs the node.
        var network = Current.network
        var isClosed = false
    }

    private let client: TCPClient.Configuration
    private let server: TCPServer.Configuration
    private let limit: Int
    private let inbox: PacketInbox
    private let state = Mutex(State())

    /// - Parameter limit: the maximum number of outgoing connections.
    package init(_ configuration: TCPClient.Configuration, limit: Int = .max, inbox: PacketInbox) {
        var server = TCPServer.Configuration()
        server.framing = configuration.framing
        server.limits = configuration.limits
        server.logger = configuration.logger
        (server.readsToEnd, server.drainTimeout) = (false, .seconds(2))
        #if TLS
            server.tls = configuration.tls
        #endif
        var client = configuration
        // After a reconnect, the state machine creates new packets. Unsent older ones are outdated.
        client.mode = .perConnection
        client.limits.idleTimeout = nil
        self.server = server
        self.client = client
        self.limit = limit
        self.inbox = inbox
    }

    package func listen(on endpoint: BINEndpoint) async throws -> any StreamListener {
        let listener = try await Current.network.listen(on: endpoint, server, inbox: inbox)
        send(from: listener.localAddress.ipAddress ?? "")
        state.withLock { $0.server = listener }
        return listener
    }

    /// Sets the local address of outgoing connections. For a wildcard or a host name, the system chooses one.
    package func send(from address: String) {
        let isWildcard = ["0.0.0.0", "::"].contains(address)
        state.withLock { state in
            state.local = isWildcard ? nil : try? SocketAddress(ipAddress: address, port: 0)
            state.network = Current.network
        }
    }

    /// Queues one or more packets for the peer at `url`, and opens a connection if necessary.
    /// - Parameter run: called with each new connection, whose `run()` it must start.
    /// - Returns: false if the packets could not be queued.
    @discardableResult
    package func offer(_ packets: [UInt8], to url: BINEndpoint, run: (any StreamClient) -> Void) -> Bool {
        guard let client = client(to: url, run) else { return false }
        return (try? client.offer(packets.span.bytes)) != nil
    }

    /// Like ``offer(_:to:run:)``, for a packet whose answer returns on the same connection.
    /// - Returns: a function that tells whether the request or its answer is lost.
    package func offer(request: [UInt8], to url: BINEndpoint, run: (any StreamClient) -> Void) -> @Sendable () -> Bool {
        guard let used = client(to: url, run) else { return { true } }
        let before = failures(of: url)
        guard (try? used.offer(request.span.bytes)) != nil else { return { true } }
        return { self.failures(of: url) != before || self.client(to: url) !== used }
    }

    private func client(to url: BINEndpoint, _ run: (any StreamClient) -> Void) -> (any StreamClient)? {
        state.withLock { state in
            if state.isClosed { return nil }
            if let place = state.peers.index(forKey: url) {
                state.peers.values[place].lastUse = .now
                return state.peers.values[place].client
            }
            var configuration = client
            configuration.localAddress = state.local
            guard state.peers.count < limit,
                let client = try? state.network.client(to: url, configuration, inbox: inbox)
            else { return nil }
            state.peers[url] = Peer(client: client, lastUse: .now)
            run(client)
            return client
        }
    }

    /// The answer of a peer on a new connection.
    enum Answer: Sendable {
        case notConnected(reason: String)
        case node(Int32, cluster: Int32)
        case nothing
    }

    /// Sends packets over a new connection, and waits up to half a second for the id of the node at the other end.
    func ask(_ packets: [[UInt8]], at url: BINEndpoint) async -> Answer {
        var configuration = client
        configuration.localAddress = state.withLock { $0.local }
        configuration.connectTimeout = .milliseconds(400)
        guard let client = try? Current.network.client(to: url, configuration, inbox: nil) else { return .nothing }
        for packet in packets { _ = try? client.offer(packet.span.bytes) }
        return await withTaskGroup(of: Answer?.self) { group in
            group.addTask {
                try? await client.run()
                return nil
            }
            group.addTask {
                for await event in client.events {
                    if case .connectFailed(let reason, _) = event { return .notConnected(reason: reason) }
                }
                return nil
            }
            group.addTask {
                for await batch in client.packets {
                    let answer = batch.withPacket(at: 0) { bytes, header -> Answer? in
                        guard let packet = try? OpenedPacket(bytes, header), let node = packet.node,
                            let cluster = packet.cluster
                        else { return nil }
                        return .node(node, cluster: cluster)
                    }
                    if let answer { return answer }
                }
                return nil
            }
            group.addTask {
                try? await Task.wait(for: .milliseconds(500))
                return .nothing
            }
            defer { group.cancelAll() }
            for await answer in group { if let answer { return answer } }
            return .nothing
        }
    }

    /// Sends packets over a new connection from another local address, and closes it.
    func sendOnce(_ packets: [[UInt8]], from address: String, to url: BINEndpoint) async {
        var configuration = client
        configuration.localAddress = try? SocketAddress(ipAddress: address, port: 0)
        configuration.drainTimeout = .seconds(1)
        guard let client = try? Current.network.client(to: url, configuration, inbox: nil) else { return }
        for packet in packets { _ = try? client.offer(packet.span.bytes) }
        async let end: Void? = try? await client.run()
        // The first event is the connection or its failure.
        for await _ in client.events { break }
        client.shutdown()
        await end
    }

    func client(to url: BINEndpoint) -> (any StreamClient)? { state.withLock { $0.peers[url]?.client } }

    /// Returns the number of connections to a peer that ended or could not be opened.
    func failures(of url: BINEndpoint) -> Int {
        // The client drops its queue before it counts a failure. If the number is unchanged, no packet was dropped.
        client(to: url)?.failures ?? 0
    }

    /// Closes connections over which nothing was sent for `time`.
    package func closeIdle(after time: Duration) {
        let now = TimePoint.now
        close { now - $1.lastUse > time }
    }

    package func close(_ url: BINEndpoint) { close { other, _ in other == url } }

    /// Closes all connections except those to `urls`.
    func keep(_ urls: [BINEndpoint]) { close { url, _ in !urls.contains(url) } }

    private func close(where isUnused: (BINEndpoint, Peer) -> Bool) {
        let unused = state.withLock { state in
            let unused = state.peers.filter(isUnused)
            for url in unused.keys { state.peers[url] = nil }
            return unused.values
        }
        for peer in unused { peer.client.shutdown() }
    }

    /// Closes the listener and all connections. Packets that are already queued are still sent.
    package func close() {
        let (peers, server) = state.withLock { state in
            state.isClosed = true
            return (exchange(&state.peers, with: [:]), state.server)
        }
        for peer in peers.values { peer.client.shutdown() }
        server?.close()
    }
}
