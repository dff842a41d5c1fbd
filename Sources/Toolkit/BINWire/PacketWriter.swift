/// Builds packets in a buffer that is reused from packet to packet.
///
/// Begin a packet, append its fields, then finish it:
///
/// ```swift
/// var writer = PacketWriter()
/// try writer.begin(capability: "acme-tariff", type: 1)
/// try writer.write("49")
/// try writer.write(3)
/// try writer.finish(routing: Routing(cluster: 1, source: 1, destination: 2))
/// try await connection.send(writer.copyBytes())
/// ```
@safe public struct PacketWriter: ~Copyable {
    /// The end of the unfinished packet. An encoder works on a copy, which can stay in registers, and then stores that here.
    @usableFromInline
    package var cursor: WriteCursor
    @usableFromInline
    var finishedCount = 0
    @usableFromInline
    var framing = Framing.v2_3
    /// The maximum packet size in bytes.
    public let maximumLength: Int
    @usableFromInline
    let ownsBuffer: Bool
    /// The number of bytes after the largest packet that ``write(_:in:)`` may overwrite.
    @inlinable
    package static var slack: Int { 32 }

    /// Creates a writer. For peers of release 4.0 and later, pass `Framing.maximumLengthSince4_0`.
    public init(maximumLength: Int = Framing.maximumLength) {
        let capacity = Swift.min(Swift.max(maximumLength, 64), Framing.maximumLength)
        self.maximumLength = capacity
        cursor = unsafe WriteCursor(.allocate(byteCount: capacity + PacketWriter.slack, alignment: 16), limit: capacity)
        ownsBuffer = true
    }

    /// Creates a writer in memory of the caller, which must outlive the writer. The last ``slack`` bytes hold no packet.
    @inlinable @unsafe
    package init(lent buffer: UnsafeMutableRawBufferPointer) {
        maximumLength = Swift.max(0, buffer.count - PacketWriter.slack)
        // A writer without room never stores anything, so any address serves.
        let base = unsafe buffer.baseAddress ?? UnsafeMutableRawPointer(mutating: ("" as StaticString).utf8Start)
        cursor = unsafe WriteCursor(base, limit: maximumLength)
        ownsBuffer = false
    }

    @inlinable
    deinit {
        if ownsBuffer { unsafe cursor.base.deallocate() }
    }

    /// Moves an unfinished packet into a buffer for a larger size. Does nothing if the writer already allows that size.
    @usableFromInline
    package mutating func enlarge(to length: Int) {
        guard length > maximumLength else { return }
        var larger = PacketWriter(maximumLength: length)
        larger.cursor.copy(written, at: 0)
        larger.cursor.count = offset
        larger.cursor.lengthSize = cursor.lengthSize
        larger.framing = framing
        self = larger
    }

    /// The number of bytes that still fit.
    @inlinable
    package var room: Int { cursor.room }

    /// The finished packet; empty before the first one and after an error.
    @inlinable
    public var bytes: RawSpan {
        @_lifetime(borrow self)
        borrowing get {
            let span = unsafe RawSpan(_unsafeStart: cursor.base, byteCount: finishedCount)
            return unsafe _overrideLifetime(span, borrowing: self)
        }
    }

    /// All bytes so far, also those of an unfinished packet.
    @inlinable
    package var written: RawSpan {
        @_lifetime(borrow self)
        borrowing get {
            unsafe _overrideLifetime(RawSpan(_unsafeStart: cursor.base, byteCount: offset), borrowing: self)
        }
    }

    public func copyBytes() -> [UInt8] { bytes.array }

    @inlinable
    public var offset: Int { cursor.count }

    /// Begins a packet and discards an unfinished one.
    /// - Parameters:
    ///   - version: the version of the packet format; not sent in 2.1.
    ///   - undefinedBytes: the bytes that 2.2 leaves undefined. Pass them only to copy a packet exactly.
    /// - Throws: ``WireError/Code/badCapabilityLength`` if `capability` is empty or does not fit.
    @inlinable
    public mutating func begin(
        capability: RawSpan, type: Int32, version: Int16, framing: Framing, undefinedBytes: UInt32 = 0
    ) throws(WireError) {
        finishedCount = 0
        self.framing = framing
        cursor.lengthSize = framing.textLengthSize
        let nameLength = capability.byteCount
        guard nameLength > 0, framing.fixedHeaderSize + nameLength + 4 <= maximumLength else {
            throw WireError(.badCapabilityLength, at: framing.fixedHeaderSize - framing.textLengthSize)
        }
        cursor.store32(Framing.magic, at: 0)
        cursor.store32(0, at: 4)
        switch framing {
        case .v2_1:
            cursor.store32(UInt32(truncatingIfNeeded: nameLength), at: 8)
        case .v2_2:
            cursor.store16(UInt16(truncatingIfNeeded: undefinedBytes), at: 6)
            cursor.store16(UInt16(bitPattern: version), at: 8)
            cursor.store16(UInt16(truncatingIfNeeded: undefinedBytes >> 16), at: 10)
            cursor.store32(UInt32(truncatingIfNeeded: nameLength), at: 12)
        case .v2_3:
            cursor.store16(UInt16(bitPattern: version), at: 8)
            cursor.store16(UInt16(truncatingIfNeeded: nameLength), at: 10)
        }
        cursor.copy(capability, at: framing.fixedHeaderSize)
        let typeOffset = framing.fixedHeaderSize + nameLength
        cursor.store32(UInt32(bitPattern: type), at: typeOffset)
        cursor.count = typeOffset + 4
    }

    @inlinable @inline(__always)
    public mutating func write(_ value: Int32) throws(WireError) { try cursor.write(value) }

    /// Appends a length-prefixed string.
    @inlinable @inline(__always)
    public mutating func write(_ text: RawSpan) throws(WireError) { try cursor.write(text) }

    /// Copies the string `text` from `source`, and appends it with its length.
    @inlinable @inline(__always)
    public mutating func write(_ text: Text, in source: RawSpan) throws(WireError) {
        try cursor.write(text, in: source)
    }

    /// Appends a 64-bit number as a string of 8 bytes, little-endian.
    @inlinable @inline(__always)
    public mutating func writeValue(_ value: UInt64) throws(WireError) { try cursor.writeValue(value) }

    /// Appends a 32-bit number as a string of 4 bytes, little-endian.
    @inlinable @inline(__always)
    public mutating func writeValue(_ value: UInt32) throws(WireError) { try cursor.writeValue(value) }

    /// Appends bytes without a length field.
    @inlinable
    public mutating func writeRaw(_ bytes: RawSpan) throws(WireError) { try cursor.writeRaw(bytes) }

    /// Overwrites the integer at `offset`, which must already be written.
    @inlinable
    public mutating func patch(_ value: Int32, at offset: Int) { cursor.patch(value, at: offset) }

    /// Overwrites the version in the header of an unfinished packet.
    @inlinable
    package mutating func patch(version: Int16) {
        if framing != .v2_1 { cursor.store16(UInt16(bitPattern: version), at: 8) }
    }

    /// Discards the finished packet, so that ``bytes`` is empty until the next one.
    @inlinable
    package mutating func forget() { finishedCount = 0 }

    /// Removes all bytes from `offset` on.
    @inlinable
    package mutating func rewind(to offset: Int) { cursor.rewind(to: offset) }

    /// Appends `routing` as the trailer, unless it is nil, and fills in the length or checksum.
    @inlinable @inline(__always)
    public mutating func finish(routing: Routing? = nil) throws(WireError) {
        var cursor = cursor
        if let routing {
            try cursor.write(routing.cluster)
            if let destinationCluster = routing.destinationCluster { try cursor.write(destinationCluster) }
            try cursor.write(routing.source)
            try cursor.write(routing.destination)
        }
        let count = cursor.count
        switch framing {
        case .v2_1:
            let body = unsafe RawSpan(_unsafeStart: UnsafeRawPointer(cursor.base) + 8, byteCount: count - 8)
            cursor.store32(Checksum.compute(body), at: 4)
        case .v2_2:
            cursor.store16(UInt16(truncatingIfNeeded: count), at: 4)
        case .v2_3:
            cursor.store32(UInt32(truncatingIfNeeded: count), at: 4)
        }
        self.cursor.count = count
        finishedCount = count
    }
}

// `Sendable` is safe, because a writer cannot be copied: only one value owns the buffer.
extension PacketWriter: @unchecked Sendable {}
