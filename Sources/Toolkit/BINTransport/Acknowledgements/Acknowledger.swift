import BINWire
import Logging
import NIOCore
import Synchronization

/// Tells the sender on an accepted connection how far the consumer has come.
///
/// A sender that begins with OPEN gets ACK packets (Spec/extensions/ack.md). Any other sender gets them only after it has
/// closed its half, and learns the result from the way in which the ``ConnectionCloser`` ends the connection.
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
    private var connection: PacketConnection?
    private var gauges: BacklogGauges?
    /// Whether bytes of an incomplete packet have arrived since the last ACK.
    private var isReceiving = false
    /// Whether a sender without OPEN may get ACK packets.
    private var reportsProgress = false
    private var onHandled: (() -> Void)?
    private var dropsPackets = false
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

    var isBusy: Bool { stream.map { $0.progress.delivered + 1 < next } ?? false }

    // MARK: Received packets

    func inspect(_ batch: inout InboundPackets) {
        if stream == nil { begin(with: &batch) }
        // The sender repeats these packets for the next consumer.
        guard let stream, !(isClosing && stream.isAcknowledged) else { return batch.entries.removeAll() }
        guard !dropsPackets else {
            batch.entries.removeAll()
            closing.isLossy.store(true, ordering: .relaxed)
            return channel.close(promise: nil)
        }
        batch.receipt = ReceivedStream.Receipt(stream, numbers: next..<next)
    }

    func passed(_ packets: Int) {
        next += UInt64(packets)
        scheduleTick()
    }

    func passedPartOfPacket() {
        isReceiving = true
        scheduleTick()
    }

    private func begin(with batch: inout InboundPackets) {
        let connection = batch.connection
        self.connection = connection
        channel.closeFuture.assumeIsolated().whenComplete { _ in self.forget() }
        guard batch.withPacket(at: 0, { StreamControl.isControl($1, $0) }) else {
            stream = ReceivedStream(isAcknowledged: false, host: connection.host)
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
        // A reset could discard the last ACK.
        channel.setResetsAtClose(false)
        let opened = table.stream(id, from: connection.host)
        let missedBefore = opened.missed
        let delivered = attach(to: opened, as: connection, confirmed: confirmed)
        channel.closeFuture.whenComplete { [table] _ in table.noteUse(id, of: opened) }
        connection.missed.store(opened.missed, ordering: .relaxed)
        if opened.missed > missedBefore {
            logger.notice(
                "an earlier listener has got the beginning of this stream", metadata: ["missed": "\(opened.missed)"])
        }
        stream = opened
        next = delivered + 1
        send(delivered)
        scheduleTick()
    }

    private func attach(to stream: ReceivedStream, as connection: PacketConnection, confirmed: UInt64) -> UInt64 {
        let bound = NIOLoopBound(self, eventLoop: channel.eventLoop)
        return stream.attach(connection.id, confirmed: confirmed) { request in
            bound.eventLoop.execute { bound.value.obey(request) }
        }
    }

    private func forget() {
        if let id = connection.take()?.id { stream?.detach(id) }
        onHandled = nil
        gauges = nil
    }

    // MARK: Telling the sender

    private func obey(_ request: ReceivedStream.Request) {
        switch request {
        case .acknowledge:
            acknowledge()
            if !isBusy { onHandled.take()?() }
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
        isReceiving = false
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
        if gauges == nil, let connection { gauges = BacklogGauges(.listener, peer: connection.peer) }
        gauges?.record(queued: queued, finished: delivered)
        let pause = channel.eventLoop.now - lastAck.time
        guard stream.isAcknowledged else {
            let isDue = reportsProgress && delivered > lastAck.number && pause * 2 >= Self.heartbeat
            if isDue, channel.isWritable { send(delivered) }
            return delivered < queued
        }
        let isBusy = delivered < queued || isPaused() || isReceiving
        acknowledge(repeats: isBusy && pause >= Self.heartbeat)
        return isBusy || lastAck.number < delivered
    }

    // MARK: Closing

    /// Call this before the connection is closed on purpose. An acknowledged stream then accepts no further packets.
    func prepareToClose() {
        if !exchange(&isClosing, with: true) { acknowledge() }
    }

    /// Calls `work` when the consumer has handled all packets of a sender without OPEN. A further packet ends the connection.
    /// - Parameter reportsProgress: whether to send ACK packets until then (AK-17).
    func whenHandled(reportsProgress: Bool, _ work: @escaping () -> Void) {
        dropsPackets = true
        if let stream, let connection { _ = attach(to: stream, as: connection, confirmed: 0) }
        guard isBusy else { return work() }
        self.reportsProgress = reportsProgress
        lastAck.time = channel.eventLoop.now
        onHandled = work
    }
}
