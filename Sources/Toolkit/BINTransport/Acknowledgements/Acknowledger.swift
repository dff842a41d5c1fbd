import BINWire
import Logging
import NIOCore

/// Tells the sender on an accepted connection how far the consumer has come.
///
/// A sender that begins with OPEN gets ACK packets (Spec/extensions/ack.md). Any other sender can only learn of a loss:
/// while the consumer lags behind, the end of the process resets the connection instead of closing it.
final class Acknowledger: BatchTap {
    private let channel: any Channel
    private let table: StreamTable
    private let closing: CloseReasonBox
    private let logger: Logger
    /// Whether the connection is not being read because of a limit.
    var isPaused: () -> Bool = { false }

    /// Nil until the first packet has arrived.
    private var stream: ReceivedStream?
    /// The number of the next packet on this connection.
    private var next: UInt64 = 1
    private var lastAck = (number: UInt64(0), time: NIODeadline.distantPast)
    private var queuedAtLastTick: UInt64 = 0
    private var resetsAtClose = false
    private var tick: Scheduled<Void>?
    private var isClosing = false

    private static let period = TimeAmount.milliseconds(100)
    /// The time after which a busy receiver repeats its ACK (AK-11).
    private static let heartbeat = TimeAmount.seconds(1)

    init(_ channel: any Channel, table: StreamTable, closing: CloseReasonBox, logger: Logger) {
        self.channel = channel
        self.table = table
        self.closing = closing
        self.logger = logger
    }

    /// The progress of the consumer; nil unless the sender has asked for acknowledgements.
    var acknowledgedProgress: (queued: UInt64, delivered: UInt64)? {
        stream?.isAcknowledged == true ? stream?.progress : nil
    }

    var isBusy: Bool { stream.map(\.progress).map { $0.delivered < $0.queued } ?? false }

    // MARK: Received packets

    func inspect(_ batch: inout InboundPackets) {
        if stream == nil { begin(with: &batch) }
        // The sender repeats these packets for the next consumer.
        guard let stream, !(isClosing && stream.isAcknowledged) else { return batch.entries.removeAll() }
        batch.receipt = ReceivedStream.Receipt(stream, numbers: next..<next)
    }

    func passed(_ packets: Int) {
        next += UInt64(packets)
        scheduleTick()
    }

    private func begin(with batch: inout InboundPackets) {
        let connection = batch.connection
        guard batch.withPacket(at: 0, { StreamControl.isControl($1, $0) }) else {
            stream = ReceivedStream(isAcknowledged: false, host: connection.host)
            channel.closeFuture.whenComplete { [stream] _ in stream?.setBeforeLastPacket(nil) }
            return
        }
        guard !isClosing, case .open(let id, let confirmed) = batch.withPacket(at: 0, { StreamControl($0, $1) }) else {
            if !isClosing { logger.notice("closing the connection: its first packet of ext-ack is not a valid OPEN") }
            stream = ReceivedStream(isAcknowledged: true, host: connection.host)
            isClosing = true
            closing.set(.framing)
            return channel.close(promise: nil)
        }
        batch.entries.removeFirst()
        let (opened, bound) = (
            table.stream(id, from: connection.host), NIOLoopBound(self, eventLoop: channel.eventLoop)
        )
        let delivered = opened.attach(connection.id, confirmed: confirmed) { request in
            bound.eventLoop.execute { bound.value.obey(request) }
        }
        channel.closeFuture.whenComplete { [table, connection = connection.id] _ in
            opened.detach(connection)
            table.noteUse(id, of: opened)
        }
        stream = opened
        next = delivered + 1
        send(delivered)
        scheduleTick()
    }

    // MARK: Telling the sender

    private func obey(_ request: ReceivedStream.Request) {
        switch request {
        case .acknowledge: acknowledge()
        case .close:
            isClosing = true
            closing.set(.broken)
            channel.close(promise: nil)
        }
    }

    /// Sends an ACK if the consumer has come further, or if `repeats` is true.
    func acknowledge(repeats: Bool = false) {
        // A sender that reads nothing must not fill the memory. The next tick tries again.
        guard let delivered = acknowledgedProgress?.delivered, channel.isActive, channel.isWritable else { return }
        if delivered > lastAck.number || repeats { send(delivered) }
    }

    private func send(_ delivered: UInt64) {
        lastAck = (delivered, channel.eventLoop.now)
        channel.writeAndFlush(ByteBuffer(bytes: StreamControl.ack(delivered: delivered).packet), promise: nil)
    }

    private func scheduleTick() {
        guard tick == nil else { return }
        tick = channel.eventLoop.assumeIsolated().scheduleTask(in: Self.period) {
            self.tick = nil
            if self.report() { self.scheduleTick() }
        }
    }

    /// Returns whether there will be more to report.
    private func report() -> Bool {
        guard let stream, channel.isActive else { return false }
        let (queued, delivered) = stream.progress
        guard stream.isAcknowledged else {
            if !isClosing { setResetsAtClose(Self.lags(delivered, behind: exchange(&queuedAtLastTick, with: queued))) }
            return delivered < queued
        }
        let isBusy = delivered < queued || isPaused()
        acknowledge(repeats: isBusy && channel.eventLoop.now >= lastAck.time + Self.heartbeat)
        return isBusy || lastAck.number < delivered
    }

    /// The packet that the consumer is handling does not count, because many programs end with their last packet.
    private static func lags(_ delivered: UInt64, behind queued: UInt64) -> Bool { delivered + 1 < queued }

    private func setResetsAtClose(_ resets: Bool) {
        guard exchange(&resetsAtClose, with: resets) != resets else { return }
        channel.setResetsAtClose(resets)
        stream?.setBeforeLastPacket(nil)
        guard resets else { return }
        // A program that exits inside its last packet has lost nothing, and the next tick would come too late.
        let bound = NIOLoopBound(self, eventLoop: channel.eventLoop)
        stream?.setBeforeLastPacket { try? await bound.eventLoop.submit { bound.value.setResetsAtClose(false) }.get() }
    }

    // MARK: Closing

    /// Call this before the connection is closed on purpose. An acknowledged stream then accepts no further packets.
    func prepareToClose() {
        guard !exchange(&isClosing, with: true) else { return }
        setResetsAtClose(false)
        acknowledge()
    }

    /// Whether the end of the consumer would lose packets that the sender will not repeat.
    var hasUnacknowledgedBacklog: Bool {
        guard let stream, !stream.isAcknowledged else { return false }
        let (queued, delivered) = stream.progress
        return Self.lags(delivered, behind: queued)
    }
}
