import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINServices
import BINWire

/// The packets of capture files, with the node and cluster ids from the command line.
final class ReplayedPackets: PacketSupply {
    private var files: CaptureFiles
    private let progress = Progress(smallest: 1 << 16, besideOutput: true)
    private var sink: Sink
    private let speed: ReplaySpeed
    private var firstTime: Int64?

    init(_ paths: [String], _ selection: FilterArguments, _ rewrite: NodeRewrite, _ speed: ReplaySpeed) throws {
        files = CaptureFiles(CaptureSet(paths, for: .streaming, showing: progress))
        sink = try Sink(filter: selection.filter, rewrite: rewrite, interpreter: selection.interpreter(for: nil))
        self.speed = speed
    }

    func next() throws -> OutgoingPacket? {
        while sink.position == sink.packets.count {
            sink.packets.removeAll(keepingCapacity: true)
            sink.position = 0
            guard try files.readFrame(into: &sink) else { break }
            progress.update(files.name, files.bytesRead, files.totalBytes)
        }
        guard sink.position < sink.packets.count else { return nil }
        defer { sink.position += 1 }
        var (packet, time) = sink.packets[sink.position]
        let first = firstTime ?? time.nanosecondsSinceEpoch
        firstTime = first
        let elapsed = time.nanosecondsSinceEpoch.subtractingReportingOverflow(first)
        if !elapsed.overflow { packet.due = speed.due(elapsed.partialValue) }
        return packet
    }

    private struct Sink: PacketSink {
        let filter: PacketFilter
        let rewrite: NodeRewrite
        var packets: [(packet: OutgoingPacket, time: CaptureTime)] = []
        /// The index in `packets` of the next packet to send.
        var position = 0
        var interpreter: Interpreter
        var description = PacketDescription()

        mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
            // These belong to the recorded connection. A receiver would take the packets after them for repetitions.
            guard !StreamControl.isControl(header, bytes) else { return }
            if !filter.isEmpty {
                interpreter.interpret(bytes, header, from: origin.source.address, into: &description)
                guard filter.matches(bytes, header, description, at: origin.time) else { return }
                for packet in description.packets
                where filter.matches(packet, inside: bytes, header, description, at: origin.time) {
                    append(packet.bytes.span.bytes, packet.header, origin.time)
                }
                guard description.packets.isEmpty else { return }
            }
            guard !rewrite.isIdentity, Envelope.isEnvelope(header, bytes) else {
                append(bytes, header, origin.time)
                return
            }
            var opener = EnvelopeOpener()
            do throws(WireError) {
                try opener.open(bytes, header) { append($0, $1, origin.time) }
            } catch {
                Terminal.complain("\(origin.source) → \(origin.destination): an envelope cannot be opened: \(error)")
            }
        }

        private mutating func append(_ bytes: RawSpan, _ header: PacketHeader, _ time: CaptureTime) {
            let packet = rewrite.applied(to: bytes.array, header)
            packets.append((OutgoingPacket(bytes: packet, framing: header.framing), time))
        }

        func refuse(
            _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
        ) {
            Terminal.complain("\(origin.source) → \(origin.destination): left out, not a packet: \(error)")
        }
    }
}
