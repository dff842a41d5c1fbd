package import BINCapture
package import BINMessages
package import BINWire
import Dispatch
import Synchronization

/// Prints packets as lines of JSON on other threads, while the caller reads the next packets.
///
/// Two threads format the batches in turn, and write them in their original order.
package final class JSONThreads {
    private struct Line: Sendable {
        /// The position of the packet in the bytes of the batch.
        let range: Range<Int>
        let origin: PacketOrigin
        let content: Content
    }

    private enum Content: Sendable {
        case packet(PacketHeader)
        case refused(Framing?, WireError)
    }

    private struct Batch: Sendable {
        private(set) var bytes: [UInt8] = []
        private(set) var lines: [Line] = []
        /// The description of each packet. Those after the last line are left from earlier use, and their memory is reused.
        private(set) var descriptions: [PacketDescription] = []
        /// The approximate memory of the packets and their descriptions, in bytes.
        private(set) var size = 0

        mutating func append(_ packet: RawSpan, _ content: Content, from origin: PacketOrigin) {
            let start = bytes.count
            bytes.append(packet)
            lines.append(Line(range: start..<bytes.count, origin: origin, content: content))
            if lines.count > descriptions.count { descriptions.append(PacketDescription()) }
            size += packet.byteCount
        }

        /// Gives the last packet its description, in exchange for an outdated one.
        mutating func describe(_ description: inout PacketDescription) {
            size += Batch.size(of: description)
            swap(&descriptions[lines.count - 1], &description)
        }

        mutating func removeAll() {
            for index in lines.indices where Batch.size(of: descriptions[index]) > 1 << 14 {
                // Only packets with many fields need so much memory.
                descriptions[index] = PacketDescription()
            }
            bytes.removeAll(keepingCapacity: true)
            lines.removeAll(keepingCapacity: true)
            size = 0
        }

        private static func size(of description: PacketDescription) -> Int {
            description.packets.reduce(description.nodes.count * MemoryLayout<FieldNode>.stride) {
                $0 + $1.bytes.count + size(of: $1.description)
            }
        }
    }

    private struct Printer {
        let output = OutputBuffer()
        let json: PacketJSON
        /// The description with all fields. Listing them here keeps them in the cache of this thread's processor.
        var complete = PacketDescription()

        init() { json = PacketJSON(output) }

        mutating func format(_ batch: borrowing Batch) {
            for index in batch.lines.indices {
                let line = batch.lines[index]
                let bytes = batch.bytes.span.bytes.extracting(line.range)
                switch line.content {
                case .packet(let header):
                    batch.descriptions[index].listFields(of: bytes, into: &complete)
                    json.packet(bytes, header, complete, from: line.origin)
                case .refused(let framing, let error): json.refused(bytes, framing, error, from: line.origin)
                }
            }
        }
    }

    /// One thread with its batches.
    private final class Lane: Sendable {
        let queue = DispatchQueue(label: "bin.json")
        let printer = Mutex(Printer())
        /// The batches to print, oldest first.
        let full = Mutex<[Batch]>([])
        /// Signalled when all earlier batches are written.
        let turn = DispatchSemaphore(value: 0)
    }

    /// The state that all threads share.
    private final class Shared: Sendable {
        /// Printed batches, to be used again.
        let spare = Mutex<[Batch]>([])
        let isClosed = Atomic(false)
    }

    /// The size at which a batch is printed, in bytes.
    private static let batchSize = 1 << 18

    /// The lane of the next batch, and the other one.
    private var lanes = (next: Lane(), other: Lane())
    /// Counts how many more batches may wait to be printed.
    private let room = DispatchSemaphore(value: 6)
    private let shared = Shared()
    private var batch = Batch()

    package init() { lanes.next.turn.signal() }

    /// Whether printing has failed, for example because the reader closed the pipe.
    package var isClosed: Bool { shared.isClosed.load(ordering: .relaxed) }

    /// Prints a packet. Replaces `description` with an outdated one, so that its memory can be reused.
    package func packet(
        _ bytes: RawSpan, _ header: PacketHeader, _ description: inout PacketDescription, from origin: PacketOrigin
    ) {
        batch.append(bytes.extracting(0..<header.length), .packet(header), from: origin)
        batch.describe(&description)
        if batch.size >= JSONThreads.batchSize { flush() }
    }

    package func refused(_ bytes: RawSpan, _ framing: Framing?, _ error: WireError, from origin: PacketOrigin) {
        batch.append(bytes, .refused(framing, error), from: origin)
        if batch.size >= JSONThreads.batchSize { flush() }
    }

    /// Passes all packets to a printing thread. Waits only if too many are waiting already.
    package func flush() {
        guard !batch.lines.isEmpty else { return }
        room.wait()
        var full = shared.spare.withLock { $0.popLast() } ?? Batch()
        swap(&full, &batch)
        let (lane, following) = lanes
        lanes = (following, lane)
        lane.full.withLock { [full] in $0.append(full) }
        lane.queue.async { [shared, room] in
            JSONThreads.printNext(of: lane, shared)
            following.turn.signal()
            room.signal()
        }
    }

    /// Waits until all packets are printed.
    package func finish() {
        flush()
        lanes.next.queue.sync {}
        lanes.other.queue.sync {}
    }

    private static func printNext(of lane: Lane, _ shared: Shared) {
        var batch = lane.full.withLock { $0.removeFirst() }
        lane.printer.withLock { printer in
            printer.format(batch)
            lane.turn.wait()
            if shared.isClosed.load(ordering: .relaxed) { printer.output.truncate(to: 0) }
            printer.output.flush()
            if printer.output.isClosed { shared.isClosed.store(true, ordering: .relaxed) }
        }
        batch.removeAll()
        shared.spare.withLock { [batch] in $0.append(batch) }
    }
}
