import BINMessages
import BINWire
import CReference
import Measuring

/// A contact insert with a packet number in the CSeq, and a connection number in the source node of the trailer.
struct StampedPacket {
    let bytes: [UInt8]
    let sequenceOffset: Int
    let sourceOffset: Int

    init() throws {
        let plain = try ContactPacket().bytes
        let header = try PacketHeader(parsing: plain.span.bytes, framing: .v2_3)
        let body = header.bodyOffset..<(header.length - 12)
        var message = try ContactInsert(decoding: plain.span.bytes, range: body, in: .k)
        message.record.cseq = 0x7a7a_7a7a
        var writer = PacketWriter()
        try writer.begin(
            capability: Array("usrloc-contact-repl".utf8).span.bytes, type: header.type, version: header.version,
            framing: .v2_3)
        try message.encode(from: plain.span.bytes, in: .k, into: &writer)
        try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
        let marked = writer.copyBytes()
        guard let place = (0...(marked.count - 4)).first(where: { marked[$0..<($0 + 4)].allSatisfy { $0 == 0x7a } })
        else { throw ChildProcess.Failure(description: "the contact holds no CSeq") }
        bytes = plain
        sequenceOffset = place
        sourceOffset = plain.count - 8
    }

    func withC<Result>(_ body: (UnsafePointer<c_stamped>) -> Result) -> Result {
        bytes.withUnsafeBytes { bytes in
            var stamped = c_stamped()
            stamped.bytes = bytes.bindMemory(to: CChar.self).baseAddress
            stamped.size = CInt(bytes.count)
            stamped.sequence_offset = CInt(sequenceOffset)
            stamped.source_offset = CInt(sourceOffset)
            return body(&stamped)
        }
    }

    /// Writes packets with consecutive numbers until `buffer` is full, or `sequence` reaches `end`. Returns their length.
    func fill(_ buffer: inout [UInt8], from sequence: inout UInt64, to end: UInt64) -> Int {
        var length = 0
        buffer.withUnsafeMutableBytes { buffer in
            bytes.withUnsafeBytes { bytes in
                while sequence < end, length + bytes.count <= buffer.count {
                    UnsafeMutableRawBufferPointer(rebasing: buffer[length...]).copyMemory(from: bytes)
                    let number = UInt32(truncatingIfNeeded: sequence).littleEndian
                    buffer.storeBytes(of: number, toByteOffset: length + sequenceOffset, as: UInt32.self)
                    (length, sequence) = (length + bytes.count, sequence + 1)
                }
            }
        }
        return length
    }
}

/// Detects lost and reordered packets, separately for each source.
struct SequenceCheck {
    private var next = [UInt32](repeating: 0, count: Int(C_SOURCES))
    private(set) var reordered = 0

    mutating func note(_ sequence: UInt32, source: UInt32) {
        let index = Int(source) & (next.count - 1)
        if next[index] != sequence { reordered += 1 }
        next[index] = sequence &+ 1
    }
}
