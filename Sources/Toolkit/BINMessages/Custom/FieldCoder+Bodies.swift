import BINWire

// The body of a packet, and the key and the row in the entry of a table.

extension FieldCoder {
    /// Returns the place and the version of the fields in a packet; nil if it has another capability or type.
    @usableFromInline
    static func body(of packet: RawSpan, _ capability: String, _ type: Int32) throws -> (Range<Int>, version: Int16)? {
        do throws(WireError) {
            let header = try PacketHeader(datagram: packet, framing: .v2_3)
            let name = packet.extracting(header.capability.range)
            guard header.type == type, capability.withBytes({ name.isEqual($0) }) else { return nil }
            let trailer = try Routing(trailerOf: packet, header: header)
            return (header.bodyOffset..<(header.length - trailer.size), header.version)
        } catch {
            throw DecodingFailure(.wire(error.code), offset: Int(error.offset), capability: capability)
        }
    }

    /// Reads the fields of a message from a part of the packet.
    @inlinable
    package mutating func read<Message: CustomMessage>(_: Message.Type, in range: Range<Int>, version: Int16) throws
        -> Message
    {
        beginReading(range, version: version)
        return try result(of: Message.self) { coder throws(CodingStopped) in try Message.takeFields(&coder) }
    }

    @inlinable
    package mutating func read<Key>(key _: Key.Type, of row: (some CustomMessage).Type, in range: Range<Int>) throws
        -> Key
    {
        beginReading(range, version: 1)
        return try result(of: row) { coder throws(CodingStopped) in try coder.take("id", Key.self) }
    }

    /// Writes the fields of a message without a header, and passes their bytes and their version to `body`.
    @inlinable
    package mutating func write<Message: CustomMessage>(_ message: Message, _ body: (RawSpan, Int16) -> Void) throws {
        beginWriting()
        message.putFields(&self)
        try check(Message.self)
        withWritten(body)
    }

    @inlinable
    package mutating func write<Key>(key: Key, of row: (some CustomMessage).Type, _ body: (RawSpan) -> Void) throws {
        beginWriting()
        put("id", key)
        try check(row)
        withWritten { bytes, _ in body(bytes) }
    }

    @inlinable @inline(__always)
    mutating func result<Value>(
        of message: (some CustomMessage).Type, _ take: (inout FieldCoder) throws(CodingStopped) -> Value
    ) throws -> Value {
        do throws(CodingStopped) {
            let value = try take(&self)
            finishFields()
            if !hasFault { return value }
        } catch {}
        try check(message)
        preconditionFailure("reading gives a value or a fault")
    }
}
