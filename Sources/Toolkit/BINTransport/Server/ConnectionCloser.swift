import NIOCore

/// The way in which an accepted connection is to end.
enum CloseRequest: Sendable {
    /// Stops reading at once, and sends the queued answers.
    case afterAnswers
    /// Sends the queued answers, and reads the packets that the peer has written.
    case afterPackets
    /// The consumer has stopped. If that loses packets, the connection is reset; otherwise it ends like `afterAnswers`.
    case abandoning
}

/// Ends an accepted connection when it gets a ``CloseRequest`` as an event.
///
/// To lose no packet, it closes only its own side, which tells the peer to stop, and reads until the peer has closed too.
final class ConnectionCloser: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let writer: AnswerWriter
    private let reader: PacketReadHandler
    private let acknowledger: Acknowledger?
    private let timeout: TimeAmount
    private let onCutOff: () -> Void
    private var isClosing = false
    private var readsToEnd = false
    private var hasRead = false

    private static let period = TimeAmount.milliseconds(20)
    /// The time without a byte after which a peer that does not close has nothing more to send.
    private static let silence = TimeAmount.milliseconds(500)

    /// - Parameter onCutOff: called if the connection ends inside a packet, or the time is over while packets still arrive.
    init(
        writer: AnswerWriter, reader: PacketReadHandler, acknowledger: Acknowledger?, timeout: Duration,
        onCutOff: @escaping () -> Void
    ) {
        self.writer = writer
        self.reader = reader
        self.acknowledger = acknowledger
        self.timeout = TimeAmount(timeout)
        self.onCutOff = onCutOff
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        hasRead = true
        context.fireChannelRead(data)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        acknowledger?.prepareToClose()
        context.close(mode: mode, promise: promise)
    }

    /// If the peer closes, SwiftNIO ends the connection without asking the handlers.
    func channelInactive(context: ChannelHandlerContext) {
        if readsToEnd, reader.pendingBytes > 0 { onCutOff() }
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        let channel = context.channel
        if case ChannelEvent.inputClosed = event { return channel.close(promise: nil) }
        guard let request = event as? CloseRequest else { return context.fireUserInboundEventTriggered(event) }
        acknowledger?.prepareToClose()
        if request == .abandoning {
            acknowledger?.acknowledge()
            if acknowledger?.hasUnacknowledgedBacklog == true { return channel.reset() }
        }
        let deadline = channel.eventLoop.now + timeout
        guard request == .afterPackets else { return closeAfterAnswers(channel) }
        guard !exchange(&isClosing, with: true) else { return }
        reader.readToEnd()
        if let progress = acknowledger?.acknowledgedProgress {
            return awaitConsumer(channel, at: progress.delivered, until: deadline)
        }
        readsToEnd = true
        channel.writeAndFlush(ByteBuffer()).whenSuccess { channel.close(mode: .output, promise: nil) }
        awaitEnd(channel, silentSince: channel.eventLoop.now, until: deadline)
    }

    private func closeAfterAnswers(_ channel: any Channel, isGentle: Bool = false) {
        isClosing = true
        guard writer.hasUnsentAnswers || isGentle else { return channel.close(promise: nil) }
        channel.writeAndFlush(ByteBuffer()).whenComplete { _ in channel.closeGently() }
        channel.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
    }

    /// Keeps an acknowledged connection while the consumer handles the queued packets, so that the sender repeats none.
    private func awaitConsumer(_ channel: any Channel, at former: UInt64, until deadline: NIODeadline) {
        guard channel.isActive, let (queued, delivered) = acknowledger?.acknowledgedProgress else { return }
        let now = channel.eventLoop.now
        let deadline = delivered > former ? now + timeout : deadline
        guard delivered < queued, now < deadline else {
            acknowledger?.acknowledge()
            return closeAfterAnswers(channel, isGentle: true)
        }
        channel.eventLoop.assumeIsolated().scheduleTask(in: Self.period) {
            self.awaitConsumer(channel, at: delivered, until: deadline)
        }
    }

    private func awaitEnd(_ channel: any Channel, silentSince: NIODeadline, until deadline: NIODeadline) {
        guard channel.isActive else { return }
        let now = channel.eventLoop.now
        let isReceiving = exchange(&hasRead, with: false) || reader.isPaused || reader.pendingBytes > 0
        let silentSince = isReceiving ? now : silentSince
        let isSilent = now - silentSince >= min(Self.silence, timeout)
        guard now < deadline, !isSilent || writer.hasUnsentAnswers else {
            if isSilent { return channel.close(promise: nil) }
            onCutOff()
            return channel.reset()
        }
        channel.eventLoop.assumeIsolated().scheduleTask(in: Self.period) {
            self.awaitEnd(channel, silentSince: silentSince, until: deadline)
        }
    }
}
