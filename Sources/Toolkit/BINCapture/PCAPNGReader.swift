import BINWire

/// Reads the pcapng format. Each section has its own byte order, and each block has its length at both ends.
struct PCAPNGReader {
    /// The block type of a section header. It reads the same in both byte orders.
    static let sectionHeader: UInt32 = 0x0A0D_0D0A
    private static let byteOrderMagic: UInt32 = 0x1A2B_3C4D
    /// The maximum number of interfaces per section, which limits the memory for their descriptions.
    private static let mostInterfaces = 65_536

    private enum BlockType {
        static let interfaceDescription: UInt32 = 1
        static let packet: UInt32 = 2
        static let simplePacket: UInt32 = 3
        static let enhancedPacket: UInt32 = 6
    }

    struct Interface {
        var linkType: LinkType
        /// The maximum number of captured bytes per frame; 0 means unlimited.
        var snapLength: Int
        var clock = PCAPNGClock()
    }

    private var isBigEndian = false
    private var interfaces: [Interface] = []
    private var latestTime = CaptureTime(nanosecondsSinceEpoch: 0)

    mutating func next(
        in window: inout ByteWindow, _ beforeReading: () -> Void
    ) throws(CaptureError) -> CapturedFrame? {
        while true {
            guard try window.fill(12, beforeReading: beforeReading) else { return nil }
            let type = try blockType(window.bytes, at: window.offset)
            let length = Int(window.bytes.uint32(at: 4, bigEndian: isBigEndian))
            guard length >= minimumLength(type), length % 4 == 0, length <= CaptureFileReader.largestBlock else {
                throw .malformed(offset: window.offset, .badBlockLength(length))
            }
            try window.fill(length, beforeReading: beforeReading)
            let trailing = Int(window.bytes.uint32(at: length - 4, bigEndian: isBigEndian))
            guard trailing == length else {
                throw .malformed(offset: window.offset, .blockLengthsDiffer(length, trailing))
            }
            let frame = try read(
                type, window.bytes.extracting(8..<(length - 4)), blockOffset: window.offset, position: window.start + 8)
            window.consume(length)
            if let frame {
                latestTime = frame.time
                return frame
            }
        }
    }

    /// Returns the type of a block. A section header also sets the byte order.
    private mutating func blockType(_ block: RawSpan, at offset: UInt64) throws(CaptureError) -> UInt32 {
        guard block.uint32(bigEndianAt: 0) == PCAPNGReader.sectionHeader else {
            return block.uint32(at: 0, bigEndian: isBigEndian)
        }
        if block.uint32(bigEndianAt: 8) == PCAPNGReader.byteOrderMagic {
            isBigEndian = true
        } else if block.uint32(bigEndianAt: 8) == PCAPNGReader.byteOrderMagic.byteSwapped {
            isBigEndian = false
        } else {
            throw .malformed(offset: offset, .badByteOrderMagic)
        }
        interfaces.removeAll(keepingCapacity: true)
        return PCAPNGReader.sectionHeader
    }

    /// Returns the minimum size of a block, including its type and two lengths.
    private func minimumLength(_ type: UInt32) -> Int {
        switch type {
        case PCAPNGReader.sectionHeader: 28
        case BlockType.interfaceDescription: 20
        case BlockType.packet, BlockType.enhancedPacket: 32
        case BlockType.simplePacket: 16
        default: 12
        }
    }

    /// Reads the body of a block. The caller has checked its minimum length.
    private mutating func read(
        _ type: UInt32, _ body: RawSpan, blockOffset: UInt64, position: Int
    ) throws(CaptureError) -> CapturedFrame? {
        switch type {
        case PCAPNGReader.sectionHeader:
            let version = Int(body.uint16(at: 4, bigEndian: isBigEndian))
            guard version == 1 else { throw .malformed(offset: blockOffset, .unknownVersion(version)) }
            return nil
        case BlockType.interfaceDescription:
            guard interfaces.count < PCAPNGReader.mostInterfaces else {
                throw .malformed(offset: blockOffset, .tooManyInterfaces)
            }
            interfaces.append(interface(body))
            return nil
        case BlockType.enhancedPacket, BlockType.packet:
            // The interface number has 16 bits in the obsolete packet block, and 32 in the enhanced one.
            let number =
                type == BlockType.packet
                ? Int(body.uint16(at: 0, bigEndian: isBigEndian)) : Int(body.uint32(at: 0, bigEndian: isBigEndian))
            guard number < interfaces.count else { throw .malformed(offset: blockOffset, .unknownInterface(number)) }
            let stamp =
                UInt64(body.uint32(at: 4, bigEndian: isBigEndian)) << 32
                | UInt64(body.uint32(at: 8, bigEndian: isBigEndian))
            return try frame(
                interfaces[number], time: interfaces[number].clock.time(stamp),
                captured: Int(body.uint32(at: 12, bigEndian: isBigEndian)),
                original: Int(body.uint32(at: 16, bigEndian: isBigEndian)),
                room: body.byteCount - 20, blockOffset: blockOffset, position: position + 20)
        case BlockType.simplePacket:
            guard let interface = interfaces.first else { throw .malformed(offset: blockOffset, .unknownInterface(0)) }
            let original = Int(body.uint32(at: 0, bigEndian: isBigEndian))
            let room = body.byteCount - 4
            // Simple packet blocks omit the captured length. It is the original or, if smaller, the snap length.
            let limit = interface.snapLength > 0 ? Swift.min(interface.snapLength, original) : original
            return try frame(
                interface, time: latestTime, captured: limit, original: original, room: room, blockOffset: blockOffset,
                position: position + 4)
        default:
            return nil
        }
    }

    private func frame(
        _ interface: Interface, time: CaptureTime, captured: Int, original: Int, room: Int, blockOffset: UInt64,
        position: Int
    ) throws(CaptureError) -> CapturedFrame {
        guard captured <= room else { throw .malformed(offset: blockOffset, .capturedLengthPastBlock(captured)) }
        guard captured <= Swift.max(CaptureFileReader.largestFrame, interface.snapLength) else {
            throw .malformed(offset: blockOffset, .capturedLengthTooLarge(captured))
        }
        return CapturedFrame(
            time: time, linkType: interface.linkType, originalLength: original, capturedLength: captured,
            position: position)
    }

    /// Reads an interface description, up to the first option that does not fit into the block.
    private func interface(_ body: RawSpan) -> Interface {
        var interface = Interface(
            linkType: LinkType(rawValue: UInt32(body.uint16(at: 0, bigEndian: isBigEndian))),
            snapLength: Int(body.uint32(at: 4, bigEndian: isBigEndian)))
        var offset = 8
        while offset <= body.byteCount - 4 {
            let code = body.uint16(at: offset, bigEndian: isBigEndian)
            let length = Int(body.uint16(at: offset + 2, bigEndian: isBigEndian))
            let value = offset + 4
            guard code != 0, length <= body.byteCount - value else { break }
            if code == 9, length >= 1 { interface.clock.resolution = body.uint8(uncheckedAt: value) }
            if code == 14, length >= 8 {
                interface.clock.offsetSeconds = Int64(bitPattern: body.uint64(at: value, bigEndian: isBigEndian))
            }
            offset = value + (length + 3) & ~3
        }
        return interface
    }
}

/// The unit and offset of an interface's time stamps in a pcapng file.
struct PCAPNGClock {
    /// The unit of the time stamps (`if_tsresol`): 6 means 10^-6 seconds. If the top bit is set, the base is 2, not 10.
    var resolution: UInt8 = 6
    /// The seconds to add to each time stamp (`if_tsoffset`).
    var offsetSeconds: Int64 = 0

    /// Converts a time stamp to nanoseconds. Rounds down, and clamps to the range of `Int64`.
    func time(_ stamp: UInt64) -> CaptureTime {
        let scaled = Int128(stamp) * 1_000_000_000
        let exponent = Int(resolution & 0x7F)
        var nanoseconds: Int128 = 0
        if resolution & 0x80 != 0 {
            nanoseconds = scaled >> exponent
        } else if exponent <= 28 {  // With a finer resolution, the largest stamp is below one nanosecond.
            nanoseconds = scaled / (0..<exponent).reduce(1) { power, _ in power * 10 }
        }
        // Clamps before adding the offset, which could otherwise bring an overflow back into range.
        nanoseconds = Int128(Int64(clamping: nanoseconds)) + Int128(offsetSeconds) * 1_000_000_000
        return CaptureTime(nanosecondsSinceEpoch: Int64(clamping: nanoseconds))
    }
}
