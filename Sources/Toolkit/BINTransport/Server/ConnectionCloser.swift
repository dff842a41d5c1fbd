import BINWire
import NIOCore
import Synchronization

/// The way in which an accepted connection is to end.
enum CloseRequest: Sendable {
    /// Stops reading at once, and sends the queued answers.
    case afterAnswers
    /// Sends the queued answers, and reads the packets that the peer has written.
    case afterPackets
    /// The consumer has stopped.
    case abandoning
}

/// Ends an accepted connection, after the peer has closed its half or when it gets a ``CloseRequest`` as an event.
///
/// With an ``Acknowledger``, an orderly end tells the sender that the consumer has handled all packets. Any other end is a
/// reset, also that of the process (AK-16).
final class ConnectionCloser: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let writer: AnswerWriter
    private let reader: PacketReadHandler
    private let acknowledger: Acknowledger?
    private let closing: CloseReasonBox
    private let timeout: TimeAmount
    private let onCutOff: () -> Void
    private var isClosing = false
    private var hasInputEnded = false
    private var hasRead = false
    /// Whether bytes have arrived since the listener began to close. A peer that was already silent loses nothing by it.
    private var hasReadWhileClosing = false
    /// The time at which to close this half, because the peer ignores STOP; nil after that.
    private var halfClosesAt: NIODeadline?

    private static let period = TimeAmount.milliseconds(20)
    /// The time without a byte after which a peer counts as finished. A tenth of `timeout` applies if that is longer.
    private static let silence = TimeAmount.milliseconds(500)

    /// - Parameter onCutOff: called if closing interrupts a packet, or the time is over while packets still arrive.
    init(
        writer: AnswerWriter, reader: PacketReadHandler, acknowledger: Acknowledger?, closing: CloseReasonBox,
        timeout: Duration, onCutOff: @escaping () -> Void
    ) {
        self.writer = writer
        self.reader = reader
        self.acknowledger = acknowledger
        self.closing = closing
        self.timeout = TimeAmount(timeout)
        self.onCutOff = onCutOff
    }

    /// The acknowledger, if only the end of the connection tells the sender how far the consumer has come.
    private var plainStream: Acknowledger? { acknowledger?.acknowledgedProgress == nil ? acknowledger : nil }

    /// Whether the peer can read the packets of ext-ack.
    private var readsControls: Bool { reader.framing == .v2_3 }

    func handlerAdded(context: ChannelHandlerContext) {
        if acknowledger != nil { context.channel.setResetsAtClose(true) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        hasRead = true
        hasReadWhileClosing = isClosing
        context.fireChannelRead(data)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        acknowledger?.prepareToClose()
        guard mode == .all, let plainStream else { return context.close(mode: mode, promise: promise) }
        if (closing.error as? WireError)?.code == .packetTooLong {
            stop(context.channel, because: "a packet exceeds its limit maximumPacketLength")
        }
        let isIntact = [.peer, .shutdown, .idle].contains(closing.value) && !closing.isLossy.load(ordering: .relaxed)
        let isOrderly = isIntact && !plainStream.isBusy && reader.pendingBytes == 0
        context.channel.setResetsAtClose(!isOrderly)
        // TLS would announce an orderly end, and then wait for the peer while its further packets are dropped.
        let endsTLS = isOrderly && hasInputEnded
        (endsTLS ? context : context.channel.tlsContext ?? context).close(promise: promise)
    }

    /// If the peer closes, SwiftNIO can end the connection without asking the handlers.
    func channelInactive(context: ChannelHandlerContext) {
        if hasReadWhileClosing, reader.pendingBytes > 0 { onCutOff() }
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        let channel = context.channel
        if case ChannelEvent.inputClosed = event { return endInput(channel) }
        guard let request = event as? CloseRequest else { return context.fireUserInboundEventTriggered(event) }
        acknowledger?.prepareToClose()
        switch request {
        case .afterPackets: closeAfterPackets(channel)
        case .abandoning where plainStream?.isBusy == true: channel.close(promise: nil)
        case .abandoning, .afterAnswers:
            acknowledger?.acknowledge()
            guard let plainStream else { return closeAfterAnswers(channel) }
            // After the end of the input, the connection already waits for the consumer.
            guard !hasInputEnded else { return }
            plainStream.whenHandled(reportsProgress: false) { self.closeAfterAnswers(channel) }
        }
    }

    private func endInput(_ channel: any Channel) {
        hasInputEnded = true
        guard let plainStream else { return channel.close(promise: nil) }
        plainStream.whenHandled(reportsProgress: readsControls) { self.closeAfterAnswers(channel) }
    }

    private func closeAfterPackets(_ channel: any Channel) {
        guard !exchange(&isClosing, with: true) else { return }
        let now = channel.eventLoop.now
        reader.readToEnd()
        guard acknowledger?.acknowledgedProgress == nil else { return awaitConsumer(channel, until: now + timeout) }
        let sendsStop = acknowledger != nil && readsControls
        if sendsStop, !hasInputEnded { stop(channel, because: "") }
        halfClosesAt = now + (sendsStop ? .nanoseconds(timeout.nanoseconds / 2) : .zero)
        hasRead = false
        awaitEnd(channel, silentSince: now, until: now + timeout)
    }

    private func stop(_ channel: any Channel, because reason: String) {
        channel.writeAndFlush(ByteBuffer(bytes: StreamControl.stop(reason: reason).packet), promise: nil)
    }

    private func closeAfterAnswers(_ channel: any Channel, isGentle: Bool = false) {
        guard writer.hasUnsentAnswers || isGentle else { return channel.close(promise: nil) }
        // For a plain stream, a gentle end would promise too much: further packets can arrive after it.
        let isAtOnce = plainStream != nil
        channel.writeAndFlush(ByteBuffer()).whenComplete { _ in
            if isAtOnce { channel.close(promise: nil) } else { channel.closeGently() }
        }
        channel.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
    }

    /// Keeps an acknowledged connection while the consumer handles the queued packets, so that the sender repeats none.
    private func awaitConsumer(_ channel: any Channel, until deadline: NIODeadline) {
        guard channel.isActive, let (queued, delivered) = acknowledger?.acknowledgedProgress else { return }
        guard delivered < queued, channel.eventLoop.now < deadline else {
            acknowledger?.acknowledge()
            return closeAfterAnswers(channel, isGentle: true)
        }
        channel.eventLoop.assumeIsolated().scheduleTask(in: Self.period) {
            self.awaitConsumer(channel, until: deadline)
        }
    }

    /// Reads until the peer has closed its half or is silent, and then waits for the consumer.
    private func awaitEnd(_ channel: any Channel, silentSince: NIODeadline, until deadline: NIODeadline) {
        guard channel.isActive else { return }
        let now = channel.eventLoop.now
        // A sender on a busy machine can pause inside a packet. A stranger has never completed one.
        let isStranger = reader.isInsideFirstPacket && !hasReadWhileClosing
        let isInPacket = reader.pendingBytes > 0 && !isStranger
        let isReceiving = exchange(&hasRead, with: false) || reader.isPaused || isInPacket
        let silentSince = isReceiving ? now : silentSince
        let patience = max(min(Self.silence, timeout), .nanoseconds(timeout.nanoseconds / 10))
        let isSilent = hasInputEnded || now - silentSince >= patience
        let isDone = isSilent && !writer.hasUnsentAnswers && acknowledger?.isBusy != true
        guard now < deadline, !isDone else {
            if isSilent { return channel.close(promise: nil) }
            if hasReadWhileClosing || reader.isPaused { onCutOff() }
            closing.isLossy.store(true, ordering: .relaxed)
            return channel.reset()
        }
        if !isSilent, let time = halfClosesAt, now >= time { halfClose(channel) }
        channel.eventLoop.assumeIsolated().scheduleTask(in: Self.period) {
            self.awaitEnd(channel, silentSince: silentSince, until: deadline)
        }
    }

    /// Tells a peer without the extension to stop. One with the extension must not take that for an orderly end (AK-18).
    private func halfClose(_ channel: any Channel) {
        halfClosesAt = nil
        if acknowledger != nil, readsControls { stop(channel, because: "it is closing, and packets still arrive") }
        channel.writeAndFlush(ByteBuffer()).whenSuccess { channel.close(mode: .output, promise: nil) }
    }
}
