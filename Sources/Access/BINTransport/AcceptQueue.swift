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

    private let inbox: PacketInbox
    private let limits: TransportLimits
    private let timeout: TimeAmount
    private let onCutOff: () -> Void
    private var connections: [IPAddress: [any Channel]] = [:]
    private var isClosing = false
    private var isReadDeferred = false

    /// How often a closing listener accepts connections. Peers that keep connecting must not keep it open.
    private static let closingRounds = 1000

    /// - Parameters:
    ///   - timeout: how long the closing waits for accepted connections to begin, which takes long on a busy machine.
    ///   - onCutOff: called if the listener is closed while connections still wait.
    init(inbox: PacketInbox, limits: TransportLimits, timeout: Duration, onCutOff: @escaping () -> Void) {
        (self.inbox, self.limits, self.onCutOff) = (inbox, limits, onCutOff)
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
        let earlier = connections[host, default: []].suffix(max(0, limits.connectionsPerAddress))
        connections[host, default: []].append(connection)
        connection.closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in
            self.connections[host]?.removeAll { $0 === connection }
            if self.connections[host]?.isEmpty == true { self.connections[host] = nil }
        }
        let ends = Dictionary(grouping: earlier) { ObjectIdentifier($0.eventLoop) }.values.map { others in
            others[0].eventLoop.flatSubmit {
                .andAllComplete(others.filter(\.hasEnded).map(\.closeFuture), on: others[0].eventLoop)
            }
        }
        EventLoopFuture.andAllComplete(ends, on: context.eventLoop).assumeIsolated().whenComplete { _ in
            if context.channel.isActive { context.fireChannelRead(data) } else { connection.close(promise: nil) }
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is Closing else { return context.fireUserInboundEventTriggered(event) }
        if !exchange(&isClosing, with: true) { closeWhenEmpty(context, by: context.eventLoop.now + timeout) }
    }

    private func closeWhenEmpty(_ context: ChannelHandlerContext, by deadline: NIODeadline, round: Int = 0) {
        guard context.channel.isActive else { return }
        let isWaiting = TCPState(context.channel)?.waitingConnections ?? 0 > 0
        let isEmpty = !isWaiting && connections.values.joined().allSatisfy(\.isActive)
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
