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
        (self.inbox, self.limits, self.counters, self.logger) = (inbox, limits, counters, logger)
    }

    /// - Returns: the number of packets, with those in envelopes (DX-16), and whether the source may go on reading.
    func deliver(_ batch: InboundPackets) -> (packets: Int, hasRoom: Bool) {
        let survey = batch.survey
        counters.add(.bytesReceived, survey.bytes)
        guard limits.unpacksEnvelopes, survey.hasEnvelope else {
            counters.add(.packetsReceived, batch.count)
            return (batch.count, inbox.deliver(batch))
        }
        var (packets, bytes, start, hasRoom) = (0, 0, 0, true)
        func deliver(upTo end: Int) {
            if start < end, !inbox.deliver(batch.part(start..<end, unpackedBy: self)) { hasRoom = false }
            (start, bytes) = (end, 0)
        }
        for index in 0..<batch.count {
            let content = batch.withPacket(at: index) {
                Envelope.statedContent($0, $1) ?? (packets: 1, bytes: $1.length)
            }
            if bytes + content.bytes > BufferPool.received.bufferSize { deliver(upTo: index) }
            (packets, bytes) = (packets + content.packets, bytes + content.bytes)
        }
        deliver(upTo: batch.count)
        return (packets, hasRoom)
    }

    /// Replaces each envelope by its packets. A refused one stays, because the program may have its dictionary.
    func unpack(_ batch: InboundPackets) -> InboundPackets {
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
                guard counters.add(.packetsRefused, reason: error.code.metricName).isWorthALine else { return }
                logger.warning(
                    "cannot unpack an envelope", metadata: ["peer": "\(batch.connection.peer)", "reason": "\(error)"])
            }
        }
        var used = Optional(consume opener)
        self.opener.withLock { $0 = used.take() }
        counters.add(.packetsReceived, entries.count)
        defer { BufferPool.received.put(&buffer) }
        return InboundPackets(connection: batch.connection, buffer: buffer.compacted, entries: entries)
    }
}
