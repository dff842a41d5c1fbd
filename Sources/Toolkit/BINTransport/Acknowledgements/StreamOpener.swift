import BINWire
import Logging
import NIOCore

/// The sender's end of an acknowledged stream on one connection: sends OPEN, and reads each ACK (Spec/extensions/ack.md).
final class StreamOpener {
    private let channel: any Channel
    private let outbox: Outbox
    private let closing: CloseReasonBox
    private let logger: Logger
    /// Called after each ACK. Packets may be written after the first one.
    var onAck: (_ isFirst: Bool) -> Void = { _ in }
    private var isOpen = false
    private let openTimer: StallTimer
    private let ackTimer = StallTimer(limit: StreamOpener.silence)

    /// The time without an ACK after which a connection with unconfirmed packets is replaced (AK-8).
    static let silence = Duration.seconds(5)

    init(_ channel: any Channel, outbox: Outbox, timeout: Duration, closing: CloseReasonBox, logger: Logger) {
        self.channel = channel
        self.outbox = outbox
        self.closing = closing
        self.logger = logger
        openTimer = StallTimer(limit: timeout)
    }

    func open(stream: [UInt8]) {
        let open = StreamControl.open(stream: stream, confirmed: outbox.read { $0.confirmedThrough })
        channel.writeAndFlush(ByteBuffer(bytes: open.packet), promise: nil)
        openTimer.start(on: channel.eventLoop, isPending: { !self.isOpen }, onTimeout: { self.fail(.writeTimeout) })
    }

    private var awaitsConfirmation: Bool { outbox.read { $0.queue.awaitsConfirmation } }

    /// Call this for each write.
    func expectAck() {
        ackTimer.startUnlessRunning(on: channel.eventLoop, isPending: { self.awaitsConfirmation }) {
            self.logger.notice("closing the connection: the peer has stopped acknowledging")
            self.fail(.writeTimeout)
        }
    }

    func stop() {
        openTimer.cancel()
        ackTimer.cancel()
        onAck = { _ in }
    }

    func take(_ control: StreamControl?) {
        guard !closing.isSet else { return }
        guard case .ack(let delivered) = control,
            outbox.handle({ $0.acknowledge(through: delivered, resumes: !isOpen, at: .now(), &$1) })
        else {
            logger.warning("closing the connection: the peer has sent an invalid acknowledgement")
            return fail(.framing)
        }
        // An idle connection starts its time with the next write.
        if awaitsConfirmation { ackTimer.reset() } else { ackTimer.cancel() }
        onAck(!exchange(&isOpen, with: true))
    }

    private func fail(_ reason: CloseReason) {
        closing.set(reason)
        channel.close(promise: nil)
    }
}
