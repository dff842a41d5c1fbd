import BINMessages
import BINTransport
import BINWire
import Logging
import NIOCore
import Synchronization

/// A cluster member that the runner plays. It answers PINGs and logs all packets that it receives.
final class ScriptedNode: Sendable {
    let id: Int32
    let host: String
    let log: PacketLog
    let target: ConformanceTarget
    let layout: ClustererLayout
    private let server: TCPServer
    private let state: Mutex<State>

    private struct State {
        var script: PacketScript
        var connection: PlainConnection?
        var answersPings = true
    }

    private init(id: Int32, host: String, target: ConformanceTarget, layout: ClustererLayout, server: TCPServer) {
        self.id = id
        self.host = host
        self.target = target
        self.layout = layout
        self.server = server
        log = PacketLog(target.release)
        state = Mutex(State(script: PacketScript(target, node: id, layout: layout)))
    }

    /// Creates a node with the id `target.node + offset`, and listens for connections.
    static func listening(_ offset: Int, _ target: ConformanceTarget) async throws -> ScriptedNode {
        guard let layout = target.layout else { throw ConformanceFault(description: target.fault ?? "") }
        let host = target.host(at: offset)
        var configuration = TCPServer.Configuration()
        configuration.logger = Logger(label: "conformance") { _ in SwiftLogNoOpLogHandler() }
        let endpoint = BINEndpoint(.bin, host: host, port: target.port(at: offset))
        let server: TCPServer
        do {
            server = try await TCPServer.bind(to: endpoint, configuration: configuration)
        } catch {
            throw ConformanceFault(description: "cannot listen on \(endpoint): \(SocketFailure(error))")
        }
        return ScriptedNode(
            id: target.node &+ Int32(offset), host: host, target: target, layout: layout, server: server)
    }

    var port: Int { server.localAddress.port ?? 0 }

    /// The URL that the node announces to the target.
    var url: String { BINEndpoint(.bin, host: host, port: port).description }

    func make<Result>(_ body: (inout PacketScript) throws -> Result) rethrows -> Result {
        try state.withLock { try body(&$0.script) }
    }

    func answerPings(_ answers: Bool) { state.withLock { $0.answersPings = answers } }

    /// Keeps the node running until `body` returns. Passes received packets to `answer`; by default, answers PINGs.
    /// - Parameter datagrams: a UDP socket whose packets the node also receives.
    func whileRunning<Result: Sendable>(
        with datagrams: UDPTransport? = nil, answering answer: (@Sendable (ReceivedPacket) async -> Void)? = nil,
        _ body: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        try await withThrowingTaskGroup(of: Result?.self) { group in
            for inbox in [server.packets, datagrams?.packets].compactMap(\.self) {
                group.addTask {
                    for await batch in inbox {
                        for index in 0..<batch.count {
                            let packet = self.log.add(batch.bytes(at: index), batch.header(at: index))
                            await (answer ?? self.answerPing)(packet)
                        }
                    }
                    return nil
                }
            }
            group.addTask {
                try await self.server.run()
                return nil
            }
            group.addTask {
                try await datagrams?.run()
                return nil
            }
            group.addTask { try await body() }
            defer {
                group.cancelAll()
                state.withLock { $0.connection }?.close()
            }
            while let result = try await group.next() {
                if let result { return result }
            }
            throw ConformanceFault(description: "node \(id) of the runner ended")
        }
    }

    private func answerPing(_ packet: ReceivedPacket) async {
        guard let ping = packet.message(Ping.self), ping.origin.source != id, state.withLock({ $0.answersPings })
        else { return }
        try? await send { try $0.pong() }
    }

    /// Opens a new connection to the target, from the local address `other` or from that of the node.
    func connect(from other: String? = nil) async throws -> PlainConnection {
        do {
            // On this connection, the target sends only PONG and UNKNOWN_ID, which need no answer.
            return try await PlainConnection.open(to: target.endpoint, from: other ?? host, log: log)
        } catch {
            throw ConformanceFault(
                description: "cannot connect to \(target.endpoint) from \(other ?? host): \(SocketFailure(error))")
        }
    }

    /// Sends packets one by one. Connects to the target first if necessary.
    func send(_ packets: [UInt8]...) async throws {
        var connection = state.withLock { $0.connection }
        if connection?.isEnded ?? true {
            let opened = try await connect()
            // If another task has connected in the meantime, its connection is used.
            connection = state.withLock { state in
                if let other = state.connection, !other.isEnded { return other }
                state.connection = opened
                return opened
            }
            if connection !== opened { opened.close() }
        }
        for packet in packets { try await connection?.write(packet) }
    }

    func send(_ packet: (inout PacketScript) throws -> [UInt8]) async throws { try await send(try make(packet)) }

    /// Sends a packet, and waits for a reaction of the target at this node or at `receiver`.
    /// - Returns: the first non-nil result of `match` for a received packet; nil after `limit`, which is
    ///   ``ConformanceTarget/promptness`` by default.
    func send<Value>(
        _ packet: [UInt8], awaitingAt receiver: ScriptedNode? = nil, within limit: Duration? = nil,
        _ match: (ReceivedPacket) -> Value?
    ) async throws -> Value? {
        let log = (receiver ?? self).log
        let count = log.count
        try await send(packet)
        return try await log.first(after: count, within: limit ?? target.promptness, match)
    }

    /// Sends a PING and waits for the PONG, which shows that the target has read all earlier packets.
    /// - Returns: the nodes that the PONG lists; nil if no PONG arrives in time.
    @discardableResult
    func ping(list: Bool = false, within limit: Duration? = nil) async throws -> [Int32]? {
        try await send(try make { try $0.ping(list: list) }, within: limit) { packet in
            guard let pong = packet.message(Pong.self), !list || !pong.nodes.isEmpty else { return nil }
            return pong.nodes
        }
    }
}
