import BINWire
import Logging
import NIOCore
import Synchronization

/// Counts the received packets of a transport, and passes them to its inbox.
///
/// Envelopes stay packed until the consumer takes them. So inflating neither delays the event loop, nor multiplies the
/// memory of unread packets.
final class PacketIntake: Sendable {
    let inbox: PacketInbox
    let limits: TransportLimits
    let counters: TransportCounters
    private let logger: Logger
    private let opener = Mutex<EnvelopeOpener?>(nil)

    init(inbox: PacketInbox, limits: TransportLimits, counters: TransportCounters, logger: Logger) {
        self.inbox = inbox
        self.limits = limits
        self.counters = counters
        self.logger = logger
    }

    /// - Returns: the number of packets, with those in envelopes (DX-16), and whether the source may go on reading.
    func deliver(_ batch: InboundPackets) -> (packets: Int, hasRoom: Bool) {
        let survey = batch.survey
        counters.add(.bytesReceived, survey.bytes)
        var packets = 0
        /// Delivers the next `count` packets of the batch.
        func deliver(_ part: consuming InboundPackets, count: Int) -> Bool {
            if let first = batch.receipt.map({ $0.numbers.lowerBound + UInt64(packets) }) {
                part.receipt?.numbers = first..<(first + UInt64(count))
            }
            packets += count
            return inbox.deliver(part)
        }
        // The envelopes of an acknowledged stream are always unpacked, because a part of one can be a repetition.
        guard survey.hasEnvelope, limits.unpacksEnvelopes || batch.receipt?.stream.isAcknowledged == true else {
            counters.add(.packetsReceived, batch.count)
            return (batch.count, deliver(batch, count: batch.count))
        }
        var (part, start, hasRoom) = ((packets: 0, bytes: 0), 0, true)
        func endPart(at end: Int) {
            if start < end, !deliver(batch.part(start..<end, unpackedBy: self), count: part.packets) { hasRoom = false }
            start = end
            part = (0, 0)
        }
        for index in 0..<batch.count {
            let content = batch.withPacket(at: index) {
                Envelope.statedContent($0, $1) ?? (packets: 1, bytes: $1.length)
            }
            if part.bytes + content.bytes > BufferPool.received.bufferSize { endPart(at: index) }
            part = (part.packets + content.packets, part.bytes + content.bytes)
        }
        endPart(at: batch.count)
        return (packets, hasRoom)
    }

    /// Replaces each envelope by its packets. A refused one stays, because the program may have its dictionary.
    /// - Returns: nil if an acknowledged stream has a refused envelope (AK-14).
    func unpack(_ batch: InboundPackets) -> InboundPackets? {
        var hasRefused = false
        var buffer = BufferPool.received.take()
        var entries: [InboundPackets.Entry] = []
        func add(_ packet: RawSpan, _ header: PacketHeader) {
            entries.append(.init(header: header, start: buffer.writerIndex))
            buffer.writeBytes(packet)
        }
        var opener = self.opener.withLock { $0.take() } ?? EnvelopeOpener(maximumLength: limits.maximumPacketLength)
        batch.forEach { packet, header in
            do throws(WireError) { try opener.open(packet, header, add) } catch {
                add(packet, header)
                hasRefused = true
                guard counters.add(.packetsRefused, reason: error.code.metricName).isWorthALine else { return }
                logger.warning(
                    "cannot unpack an envelope", metadata: ["peer": "\(batch.connection.peer)", "reason": "\(error)"])
            }
        }
        var used = Optional(consume opener)
        self.opener.withLock { $0 = used.take() }
        defer { BufferPool.received.put(&buffer) }
        if let receipt = batch.receipt, receipt.stream.isAcknowledged,
            hasRefused || entries.count != receipt.repeated + receipt.numbers.count
        {
            receipt.withdraw()
            return nil
        }
        counters.add(.packetsReceived, entries.count)
        return InboundPackets(connection: batch.connection, buffer: buffer.compacted, entries: entries)
    }
}
