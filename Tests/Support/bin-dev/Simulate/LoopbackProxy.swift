import NIOCore
import NIOPosix
import Synchronization

/// A proxy between processes on this machine that simulates network partitions and lost datagrams.
///
/// For example, node 2 listens on 127.0.20.2 but announces 127.0.21.2, where the proxy listens. If node 1 sends a
/// packet to 127.0.21.2, node 2 receives it from 127.0.21.1, the address that node 1 announces.
final class LoopbackProxy: Sendable {
    /// The network faults that the proxy simulates.
    struct Rules {
        /// The side of the partition, 0 or 1, for each node from node 1 on; empty without a partition.
        var sides: [Int] = []
        /// The fraction of datagrams to drop, from 0 to 1.
        var loss = 0.0

        func isOpen(_ source: Int, _ destination: Int) -> Bool {
            sides.isEmpty || sides[source - 1] == sides[destination - 1]
        }
    }

    private struct State {
        var rules = Rules()
        var sockets: [Int: any Channel] = [:]
        var servers: [any Channel] = []
        var streams: [ObjectIdentifier: (channel: any Channel, source: Int, destination: Int)] = [:]
    }

    /// The first three parts of the addresses on which the nodes listen, such as `127.0.20`.
    let real: String
    /// The first three parts of the addresses that the nodes announce, such as `127.0.21`.
    let shown: String
    let port: Int
    let count: Int
    private let state = Mutex(State())

    init(count: Int, real: String, shown: String, port: Int) {
        (self.count, self.real, self.shown, self.port) = (count, real, shown, port)
    }

    /// Returns the number of a node, which is the last part of its address.
    private static func number(_ address: SocketAddress?) -> Int? {
        address?.ipAddress?.split(separator: ".").last.flatMap { Int($0) }
    }

    func start() async throws {
        for node in 1...count {
            let socket = try await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(DatagramRelay(proxy: self, node: node))
                    }
                }
                .bind(host: "\(shown).\(node)", port: port).get()
            let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.autoRead, value: false)
                .childChannelInitializer { [self] channel in accept(channel, for: node) }
                .bind(host: "\(shown).\(node)", port: port).get()
            state.withLock { state in
                state.sockets[node] = socket
                state.servers.append(server)
            }
        }
    }

    /// Sets the faults to simulate, and closes all connections across a new partition.
    func setRules(_ rules: Rules) {
        let broken = state.withLock { state in
            state.rules = rules
            return state.streams.values.filter { !rules.isOpen($0.source, $0.destination) }.map(\.channel)
        }
        for channel in broken { channel.close(promise: nil) }
    }

    func close() {
        let channels = state.withLock { $0.servers + Array($0.sockets.values) + $0.streams.values.map(\.channel) }
        for channel in channels { channel.close(promise: nil) }
    }

    /// Forwards a datagram, unless a partition or the simulated loss prevents it.
    fileprivate func relay(_ data: ByteBuffer, from source: SocketAddress, to destination: Int) {
        guard let source = Self.number(source), (1...count).contains(source) else { return }
        let (rules, socket) = state.withLock { ($0.rules, $0.sockets[source]) }
        guard let socket, rules.isOpen(source, destination), rules.loss == 0 || Double.random(in: 0..<1) >= rules.loss,
            let address = try? SocketAddress(ipAddress: "\(real).\(destination)", port: port)
        else { return }
        socket.writeAndFlush(AddressedEnvelope(remoteAddress: address, data: data), promise: nil)
    }

    /// Connects to the destination of an accepted connection, and forwards data in both directions.
    private func accept(_ channel: any Channel, for destination: Int) -> EventLoopFuture<Void> {
        guard let source = Self.number(channel.remoteAddress), (1...count).contains(source),
            state.withLock({ $0.rules.isOpen(source, destination) }),
            let local = try? SocketAddress(ipAddress: "\(shown).\(source)", port: 0)
        else { return channel.close() }
        let (near, far) = (StreamRelay(), StreamRelay())
        near.peer = far
        far.peer = near
        let bound = NIOLoopBound((near, far), eventLoop: channel.eventLoop)
        return ClientBootstrap(group: channel.eventLoop)
            .channelOption(.autoRead, value: false)
            .bind(to: local)
            .channelInitializer { out in
                out.eventLoop.makeCompletedFuture { try out.pipeline.syncOperations.addHandler(bound.value.1) }
            }
            .connect(host: "\(real).\(destination)", port: port)
            .flatMapThrowing { _ in
                try channel.pipeline.syncOperations.addHandler(bound.value.0)
                self.enter(channel, source, destination)
            }
            .flatMapError { _ in channel.close() }
    }

    private func enter(_ channel: any Channel, _ source: Int, _ destination: Int) {
        let id = ObjectIdentifier(channel)
        state.withLock { $0.streams[id] = (channel, source, destination) }
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.streams[id] = nil } }
    }
}

/// Receives the datagrams that are sent to one node.
private final class DatagramRelay: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    private let proxy: LoopbackProxy
    private let node: Int

    init(proxy: LoopbackProxy, node: Int) {
        self.proxy = proxy
        self.node = node
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        proxy.relay(envelope.data, from: envelope.remoteAddress, to: node)
    }

    // Datagrams to a killed node cause an error. It is ignored, so that the socket stays open for the other nodes.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}

/// One end of a forwarded connection. Both ends run on the same event loop.
private final class StreamRelay: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer
    var peer: StreamRelay?
    private var context: ChannelHandlerContext?

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    // The channel becomes active only after both ends are connected, so reading can begin.
    func channelActive(context: ChannelHandlerContext) { context.read() }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        peer = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        peer?.context?.writeAndFlush(data, promise: nil)
        context.read()
    }

    func channelInactive(context: ChannelHandlerContext) { peer?.context?.close(promise: nil) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
