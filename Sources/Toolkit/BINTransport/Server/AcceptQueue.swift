import BINWire
import NIOCore

/// Decides when the connections of a listener begin, so that their packets are neither reordered nor lost.
///
/// Connections are read on several threads. A sender's new connection could thus overtake the last bytes of its former
/// one. So a connection waits until those of the same host that have ended are read to their end.
final class AcceptQueue: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias OutboundIn = Never

    /// The event that closes the listener after it has accepted the waiting connections. Their senders may have finished.
    struct Closing: Sendable {}

    /// The open connections of one address. They begin one after the other.
    private struct Host {
        var latestStart: EventLoopFuture<Void>
        var count = 0
        /// For those that have ended, the time at which they are read to their end.
        var ended: [UInt64: EventLoopFuture<Void>] = [:]
    }

    private let inbox: PacketInbox
    private let timeout: TimeAmount
    private let onCutOff: () -> Void
    private let ended = EndedSockets()
    private var connections: [UInt64: (channel: any Channel, host: IPAddress, isRead: EventLoopFuture<Void>)] = [:]
    private var hosts: [IPAddress: Host] = [:]
    private var lastID: UInt64 = 0
    private var isClosing = false
    private var isReadDeferred = false

    /// How often a closing listener accepts connections. Peers that keep connecting must not keep it open.
    private static let closingRounds = 1000

    /// - Parameters:
    ///   - timeout: how long the closing waits for accepted connections to begin, which takes long on a busy machine.
    ///   - onCutOff: called if the listener is closed while connections still wait.
    init(inbox: PacketInbox, timeout: Duration, onCutOff: @escaping () -> Void) {
        self.inbox = inbox
        self.onCutOff = onCutOff
        self.timeout = TimeAmount(max(timeout, .seconds(1)))
    }

    /// Pauses accepting while the inbox holds twice its limit. SwiftNIO reads an ended connection completely, even if the
    /// inbox is full, so many short connections could otherwise fill the memory.
    func read(context: ChannelHandlerContext) {
        guard inbox.unreadBytes / 2 > inbox.maximumUnreadBytes else { return context.read() }
        guard !exchange(&isReadDeferred, with: true) else { return }
        context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(100)) {
            self.isReadDeferred = false
            if context.channel.isActive { self.read(context: context) }
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let connection = unwrapInboundIn(data)
        guard let host = connection.remoteAddress.map({ IPAddress($0) }) else { return context.fireChannelRead(data) }
        lastID += 1
        let (id, loop) = (lastID, context.eventLoop)
        let isRead = loop.makePromise(of: Void.self)
        connections[id] = (connection, host, isRead.futureResult)
        let previous = hosts[host]?.latestStart ?? loop.makeSucceededVoidFuture()
        let start = previous.assumeIsolated().flatMap { self.endsOfEarlierConnections(of: host, on: loop) }
            .flatMap { [ended] in
                connection.eventLoop.submit {
                    ended.watch(connection, as: id)
                    try connection.pipeline.syncOperations.addHandler(EndOfInput { isRead.succeed() })
                }.recover { _ in }.hop(to: loop)
            }
            .map {
                if context.channel.isActive { context.fireChannelRead(data) } else { connection.close(promise: nil) }
            }.nonisolated()
        hosts[host, default: Host(latestStart: start)].count += 1
        hosts[host]?.latestStart = start
        connection.closeFuture.hop(to: loop).assumeIsolated().whenComplete { _ in
            isRead.succeed()
            self.connections[id] = nil
            self.hosts[host]?.ended[id] = nil
            self.hosts[host]?.count -= 1
            if self.hosts[host]?.count == 0 { self.hosts[host] = nil }
        }
    }

    /// Returns when the connections of a host that have ended by now are read to their end.
    private func endsOfEarlierConnections(of host: IPAddress, on loop: any EventLoop) -> EventLoopFuture<Void> {
        for id in ended.take() {
            if let (_, owner, isRead) = connections[id] { hosts[owner]?.ended[id] = isRead }
        }
        return .andAllComplete(hosts[host].map { Array($0.ended.values) } ?? [], on: loop)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is Closing else { return context.fireUserInboundEventTriggered(event) }
        if !exchange(&isClosing, with: true) { closeWhenEmpty(context, by: context.eventLoop.now + timeout) }
    }

    private func closeWhenEmpty(_ context: ChannelHandlerContext, by deadline: NIODeadline, round: Int = 0) {
        guard context.channel.isActive else { return }
        let isWaiting = TCPState(context.channel)?.waitingConnections ?? 0 > 0
        let isEmpty = !isWaiting && connections.values.allSatisfy(\.channel.isActive)
        guard !isEmpty, context.eventLoop.now < deadline, round < Self.closingRounds else {
            if !isEmpty { onCutOff() }
            return context.close(promise: nil)
        }
        if isWaiting { read(context: context) }
        context.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(1)) {
            self.closeWhenEmpty(context, by: deadline, round: round + (isWaiting ? 1 : 0))
        }
    }
}
