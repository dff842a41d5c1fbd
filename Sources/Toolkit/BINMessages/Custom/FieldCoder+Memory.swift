public import BINWire

// A coder is passed to users' code, and stored by `Codable`, so it cannot hold a span. It holds the address of its packet instead.
// That is safe, because only the functions of this file lend a packet or a buffer to a coder, and no coder outlives their call.

extension FieldCoder {
    /// The bytes that a coder reads.
    @usableFromInline @frozen @safe
    struct LentPacket: @unchecked Sendable {
        @usableFromInline let bytes: UnsafeRawBufferPointer

        @inlinable init(_ bytes: UnsafeRawBufferPointer) { unsafe self.bytes = bytes }
    }

    /// Creates a coder that does nothing.
    @inlinable
    init() {
        self.init(unsafe PacketWriter(lent: UnsafeMutableRawBufferPointer(start: nil, count: 0)), maximumLength: 0)
    }

    /// Calls `body` with a coder that does nothing until it is told which part of the packet to read.
    @inlinable @inline(always)
    package static func reading<Value>(_ packet: RawSpan, _ body: (inout FieldCoder) throws -> Value) rethrows -> Value
    {
        unsafe try packet.withUnsafeBytes { bytes in
            var coder = FieldCoder()
            coder.packet = unsafe LentPacket(bytes)
            return try body(&coder)
        }
    }

    /// Calls `body` with a coder that writes into a small buffer on the stack, and moves to the heap if that is full.
    @inlinable @inline(always)
    static func writing<Value>(_ body: (inout FieldCoder) throws -> Value) rethrows -> Value {
        unsafe try withUnsafeTemporaryAllocation(byteCount: 1024, alignment: 16) { buffer in
            var coder = FieldCoder(unsafe PacketWriter(lent: buffer), maximumLength: Self.packetLimit)
            return try body(&coder)
        }
    }

    /// Returns the packet that `body` writes, in an array that has room for the largest one. That saves copying it.
    @inlinable @inline(always)
    static func writingLargePacket(_ body: (inout FieldCoder) throws -> Void) rethrows -> [UInt8] {
        let capacity = packetLimit + PacketWriter.slack
        return unsafe try Array(unsafeUninitializedCapacity: capacity) { elements, count in
            let buffer = unsafe UnsafeMutableRawBufferPointer(start: elements.baseAddress, count: capacity)
            var coder = FieldCoder(unsafe PacketWriter(lent: buffer), maximumLength: packetLimit)
            try body(&coder)
            count = coder.writer.bytes.byteCount
        }
    }

    @inlinable @inline(always)
    func withPacket<Value>(_ body: (RawSpan) -> Value) -> Value {
        let bytes = unsafe packet.bytes
        return unsafe body(RawSpan(_unsafeBytes: bytes))
    }

    /// Reads from the unread part of the packet. Returns nil after an error.
    @inlinable @inline(always)
    mutating func read<Value>(_ name: StaticString, _ body: (inout FieldCursor) throws(WireError) -> Value) -> Value? {
        let bytes = unsafe packet.bytes
        do throws(WireError) {
            // `beginReading` has checked the range.
            var cursor = unsafe FieldCursor(RawSpan(_unsafeBytes: bytes), unchecked: unread)
            let value = try body(&cursor)
            unread = unsafe Range(uncheckedBounds: (cursor.offset, unread.upperBound))
            return value
        } catch {
            fail(error, in: name)
            return nil
        }
    }

    // MARK: Lists of numbers

    /// Codes a list of numbers in one piece. Returns false, having done nothing, for other elements and for damaged ones.
    @inlinable @inline(always)
    mutating func codeNumbers<Element>(_ name: StaticString, _ values: inout [Element]) -> Bool {
        // Each bit pattern of these types is valid. Packets are little-endian.
        let isWide = Element.self == Int.self || Element.self == Int64.self || Element.self == Double.self
        guard isWide || Element.self == UInt64.self || Element.self == Int32.self, 1.littleEndian == 1 else {
            return false
        }
        let size = MemoryLayout<Element>.size
        if isWriting {
            unsafe values.withUnsafeBytes { unsafe write(numbers: $0.bytes, of: size, as: name) }
            return true
        }
        guard isReading else { return false }
        let start = unread
        guard let count = beginList(name, count: 0), count > 0 else {
            values = []
            return true
        }
        var isWhole = false
        values = unsafe Array(unsafeUninitializedCapacity: count) { elements, initialised in
            let bytes = unsafe UnsafeMutableRawBufferPointer(start: elements.baseAddress, count: count * size)
            isWhole = unsafe read(numbers: bytes, of: size, as: name)
            initialised = isWhole ? count : 0
        }
        if !isWhole { unread = start }
        return isWhole
    }

    @usableFromInline
    mutating func write(numbers: RawSpan, of size: Int, as name: StaticString) {
        let count = size == 4 ? numbers.byteCount / 4 : numbers.byteCount / 8
        write(name, size: 4 + count * (size == 4 ? 4 : 10)) { writer throws(WireError) in
            try writer.write(Int32(clamping: count))
            if size == 4 { try writer.writeRaw(numbers) } else { try writer.cursor.writeValues(numbers) }
        }
    }

    @usableFromInline
    mutating func read(numbers: UnsafeMutableRawBufferPointer, of size: Int, as name: StaticString) -> Bool {
        let isWhole = read(name) { cursor throws(WireError) in
            guard size == 4 else { return unsafe cursor.readValues(into: numbers) }
            guard let text = try? cursor.readBytes(numbers.count) else { return false }
            unsafe numbers.baseAddress?.copy(cursor.bytes.extracting(text.range))
            return true
        }
        return isWhole == true
    }
}
