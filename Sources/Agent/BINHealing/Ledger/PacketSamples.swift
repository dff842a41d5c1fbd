import BINWire

/// Some packets from which all others are stored as differences. Most of a contact is equal in all phones of one model.
///
/// zlib suits such short texts badly, because it prepares its dictionary anew for each.
struct PacketSamples: Sendable {
    /// The kinds of steps in a packed packet. The first byte of a step has the kind in its upper bits, and the length minus 1.
    private enum Step: UInt8 {
        /// These bytes follow.
        case literal = 0x00
        /// The bytes are those of the samples at the present position. Each step advances that by its length.
        case same = 0x40
        /// The same at another position, which follows in two bytes.
        case jump = 0x80
        /// The bytes occur earlier in this packet, such as the user's name in a URI. Their offset follows in one byte.
        case again = 0xC0

        static let longest = 64
    }

    private var bytes: [UInt8] = []
    /// A position in ``bytes`` for each hash of four bytes.
    private var positions = [UInt16](repeating: 0, count: 1 << 13)
    private var count = 0
    /// The number of packets that must still pack badly before one becomes a sample. That leaves room for later models.
    private var wait = 0

    private static let byteLimit = Int(UInt16.max)
    private static let sampleLimit = 2000

    private static func slot(_ word: UInt32) -> Int { Int((word &* 0x9E37_79B1) >> 19) }

    /// Appends a packet in its packed form.
    mutating func pack(_ packet: [UInt8], into output: inout [UInt8]) {
        let start = output.count
        append(steps: packet.span.bytes, to: &output)
        guard (output.count - start) * 5 > packet.count * 2, packet.count <= Self.sampleLimit,
            bytes.count + packet.count <= Self.byteLimit
        else { return }
        wait -= 1
        guard wait < 0 else { return }
        for offset in 0..<max(packet.count - 3, 0) {
            positions[Self.slot(packet.span.bytes.uint32(uncheckedAt: offset))] = UInt16(bytes.count + offset)
        }
        bytes += packet
        (wait, count) = (count * count, count + 1)
    }

    private func append(steps packet: RawSpan, to output: inout [UInt8]) {
        let samples = bytes.span.bytes
        // The bytes from `pending` to `offset` have no match.
        var (pending, offset, position) = (0, 0, 0)
        // The offset of a literal for each hash of four bytes.
        var literals = InlineArray<256, UInt8>(repeating: 0)
        while offset < packet.byteCount {
            var (step, length) = (Step.same, Self.match(packet, offset, samples, position))
            var earlier: UInt8 = 0
            if length < 8, offset + 4 <= packet.byteCount {
                let slot = Self.slot(packet.uint32(uncheckedAt: offset))
                let other = Int(positions[slot])
                let otherLength = Self.match(packet, offset, samples, other)
                earlier = literals[slot & 0xFF]
                let ownLength = earlier < offset ? Self.match(packet, offset, packet, Int(earlier)) : 0
                if otherLength > max(length + 2, 4, ownLength) {
                    (step, length, position) = (.jump, otherLength, other)
                } else if ownLength > max(length + 1, 3) {
                    (step, length) = (.again, ownLength)
                } else if length <= 2, let literal = UInt8(exactly: offset) {
                    literals[slot & 0xFF] = literal
                }
            }
            guard length > 2 else {
                (offset, position) = (offset + 1, position + 1)
                continue
            }
            Self.append(literal: packet.extracting(pending..<offset), to: &output)
            output.append(step.rawValue | UInt8(length - 1))
            if step == .jump { output.append(littleEndian: UInt16(position)) }
            if step == .again { output.append(earlier) }
            (offset, position) = (offset + length, position + length)
            pending = offset
        }
        Self.append(literal: packet.extracting(pending..<offset), to: &output)
    }

    /// Returns the number of equal bytes, as far as one step can have them.
    private static func match(_ packet: RawSpan, _ offset: Int, _ samples: RawSpan, _ position: Int) -> Int {
        let limit = min(packet.byteCount - offset, samples.byteCount - position, Step.longest)
        var length = 0
        while length < limit,
            packet.uint8(uncheckedAt: offset &+ length) == samples.uint8(uncheckedAt: position &+ length)
        {
            length &+= 1
        }
        return length
    }

    private static func append(literal: RawSpan, to output: inout [UInt8]) {
        for start in stride(from: 0, to: literal.byteCount, by: Step.longest) {
            let length = min(literal.byteCount - start, Step.longest)
            output.append(Step.literal.rawValue | UInt8(length - 1))
            output.append(literal.extracting(start..<start + length))
        }
    }

    /// Returns the packet that ``pack(_:into:)`` has turned into these bytes.
    func unpack(_ packed: RawSpan, length: Int) -> [UInt8] {
        let samples = bytes.span.bytes
        var (packet, offset, position) = ([UInt8](), 0, 0)
        packet.reserveCapacity(length)
        while offset < packed.byteCount {
            let head = packed.uint8(uncheckedAt: offset)
            let (step, length) = (head & 0xC0, Int(head & 0x3F) + 1)
            offset += 1
            if step == Step.literal.rawValue {
                packet.append(packed.extracting(offset..<offset + length))
                offset += length
            } else if step == Step.again.rawValue {
                let earlier = Int(packed.uint8(uncheckedAt: offset))
                for index in earlier..<earlier + length { packet.append(packet[index]) }
                offset += 1
            } else {
                if step == Step.jump.rawValue {
                    (position, offset) = (Int(packed.uint16(uncheckedAt: offset)), offset + 2)
                }
                packet.append(samples.extracting(position..<position + length))
            }
            position += length
        }
        return packet
    }
}
