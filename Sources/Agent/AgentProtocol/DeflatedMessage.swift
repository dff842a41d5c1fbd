import BINWire

/// The compressed form of a message between agents (AG-30).
enum DeflatedMessage {
    private static let magic = Array("AGNZ".utf8)

    /// Returns the message itself if compressing does not shorten it.
    static func deflate(_ message: [UInt8]) -> [UInt8] {
        let head = magic + [UInt8(truncatingIfNeeded: message.count), UInt8(truncatingIfNeeded: message.count >> 8)]
        var deflater = Deflater(capacity: message.count - head.count)
        return deflater.deflate(message.span.bytes) ? head + deflater.bytes.array : message
    }

    /// Returns the bytes themselves if they are not compressed.
    static func inflate(_ bytes: [UInt8]) throws(AgentFault) -> [UInt8] {
        guard bytes.starts(with: magic), bytes.count > magic.count + 2 else { return bytes }
        let size = Int(bytes[magic.count]) | Int(bytes[magic.count + 1]) << 8
        let payload = Array(bytes.dropFirst(magic.count + 2))
        var inflater = Inflater(limits: InflationLimits(maximumSize: AgentMessage.sizeLimit, maximumRatio: .max))
        do { try inflater.inflate(payload.span.bytes, exactly: size) } catch { throw .malformed }
        return inflater.bytes.array
    }
}
