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
///
/// The buffer is raw memory of a fixed size, because an array would check its uniqueness on every store. This is safe:
/// every offset is checked before a store, and no pointer leaves this file.
@safe public struct PacketWriter: ~Copyable {
    @usableFromInline
    let base: UnsafeMutableRawPointer
    /// The number of bytes written so far, including those of an unfinished packet.
    @usableFromInline
    var count = 0
    @usableFromInline
    var limit: Int
    @usableFromInline
    var finishedCount = 0
    @usableFromInline
    var framing = Framing.v2_3
    /// The size of the length field before each string, in bytes.
    @usableFromInline
    var lengthSize = 2
    /// The maximum packet size in bytes.
    public let maximumLength: Int
    /// The number of bytes after the largest packet that ``write(_:in:)`` may overwrite.
    @usableFromInline
    static var slack: Int { 32 }

    /// Creates a writer. For peers of release 4.0 and later, pass `Framing.maximumLengthSince4_0`.
    public init(maximumLength: Int = Framing.maximumLength) {
        let capacity = Swift.min(Swift.max(maximumLength, 64), Framing.maximumLength)
        self.maximumLength = capacity
        self.limit = capacity
        unsafe self.base = .allocate(byteCount: capacity + PacketWriter.slack, alignment: 16)
    }

    deinit {
        unsafe base.deallocate()
    }

    /// The finished packet; empty before the first one and after an error.
    public var bytes: RawSpan {
        @_lifetime(borrow self)
        borrowing get {
            let span = unsafe RawSpan(_unsafeStart: base, byteCount: finishedCount)
            return unsafe _overrideLifetime(span, borrowing: self)
        }
    }

    /// All bytes so far, also those of an unfinished packet.
    @inlinable
    package var written: RawSpan {
        @_lifetime(borrow self)
        borrowing get { unsafe _overrideLifetime(RawSpan(_unsafeStart: base, byteCount: count), borrowing: self) }
    }

    public func copyBytes() -> [UInt8] { bytes.array }

    @inlinable
    public var offset: Int { count }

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
        lengthSize = framing.textLengthSize
        limit = maximumLength
        let nameLength = capability.byteCount
        guard nameLength > 0, framing.fixedHeaderSize + nameLength + 4 <= limit else {
            throw WireError(.badCapabilityLength, at: framing.fixedHeaderSize - framing.textLengthSize)
        }
        store32(Framing.magic, at: 0)
        store32(0, at: 4)
        switch framing {
        case .v2_1:
            store32(UInt32(truncatingIfNeeded: nameLength), at: 8)
        case .v2_2:
            store16(UInt16(truncatingIfNeeded: undefinedBytes), at: 6)
            store16(UInt16(bitPattern: version), at: 8)
            store16(UInt16(truncatingIfNeeded: undefinedBytes >> 16), at: 10)
            store32(UInt32(truncatingIfNeeded: nameLength), at: 12)
        case .v2_3:
            store16(UInt16(bitPattern: version), at: 8)
            store16(UInt16(truncatingIfNeeded: nameLength), at: 10)
        }
        copy(capability, at: framing.fixedHeaderSize)
        let typeOffset = framing.fixedHeaderSize + nameLength
        store32(UInt32(bitPattern: type), at: typeOffset)
        count = typeOffset + 4
    }

    @inlinable @inline(__always)
    public mutating func write(_ value: Int32) throws(WireError) {
        guard limit &- count >= 4 else { throw WireError(.packetFull, at: count) }
        store32(UInt32(bitPattern: value), at: count)
        count &+= 4
    }

    /// Appends the length of a string. Throws an error if the string itself would not fit.
    @inlinable @inline(__always)
    mutating func beginText(_ length: Int) throws(WireError) {
        guard limit &- count >= length &+ lengthSize else { throw WireError(.packetFull, at: count) }
        // If the length has two bytes, the string overwrites the other two.
        store32(UInt32(truncatingIfNeeded: length), at: count)
        count &+= lengthSize
    }

    /// Appends a length-prefixed string.
    @inlinable @inline(__always)
    public mutating func write(_ text: RawSpan) throws(WireError) {
        try beginText(text.byteCount)
        copy(text, at: count)
        count &+= text.byteCount
    }

    /// Copies the string `text` from `source`, and appends it with its length.
    @inlinable @inline(__always)
    public mutating func write(_ text: Text, in source: RawSpan) throws(WireError) {
        let start = Int(text.offset)
        let length = Int(text.length)
        let size = PacketWriter.slack
        guard length <= size, start &+ size <= source.byteCount, limit &- count >= length &+ lengthSize else {
            count = try unsafe PacketWriter.copy(text, in: source, to: base, at: count, limit, lengthSize)
            return
        }
        // Copying a whole block is faster than copying the exact length. The next field overwrites the bytes after the
        // text.
        store32(UInt32(truncatingIfNeeded: length), at: count)
        count &+= lengthSize
        unsafe source.withUnsafeBytes { bytes in
            let block = unsafe bytes.loadUnaligned(fromByteOffset: start, as: SIMD4<UInt64>.self)
            unsafe base.storeBytes(of: block, toByteOffset: count, as: SIMD4<UInt64>.self)
        }
        count &+= length
    }

    /// Writes a text of any length at `count`. Returns the offset after it. Takes the writer's fields as parameters, so
    /// that the writer itself can stay in registers.
    @usableFromInline @inline(never)
    static func copy(
        _ text: Text, in source: RawSpan, to base: UnsafeMutableRawPointer, at count: Int, _ limit: Int,
        _ lengthSize: Int
    ) throws(WireError) -> Int {
        let bytes = try text.bytes(in: source)
        guard limit &- count >= bytes.byteCount &+ lengthSize else { throw WireError(.packetFull, at: count) }
        unsafe base.storeBytes(of: text.length.littleEndian, toByteOffset: count, as: UInt32.self)
        let start = unsafe base + count + lengthSize
        unsafe bytes.withUnsafeBytes { bytes in
            if let first = bytes.baseAddress { unsafe start.copyMemory(from: first, byteCount: bytes.count) }
        }
        return count &+ lengthSize &+ bytes.byteCount
    }

    /// Appends a 64-bit number as a string of 8 bytes, little-endian.
    @inlinable @inline(__always)
    public mutating func writeValue(_ value: UInt64) throws(WireError) {
        try beginText(8)
        store64(value, at: count)
        count &+= 8
    }

    /// Appends a 32-bit number as a string of 4 bytes, little-endian.
    @inlinable @inline(__always)
    public mutating func writeValue(_ value: UInt32) throws(WireError) {
        try beginText(4)
        store32(value, at: count)
        count &+= 4
    }

    /// Appends bytes without a length field.
    @inlinable
    public mutating func writeRaw(_ bytes: RawSpan) throws(WireError) {
        guard limit &- count >= bytes.byteCount else { throw WireError(.packetFull, at: count) }
        copy(bytes, at: count)
        count &+= bytes.byteCount
    }

    /// Overwrites the integer at `offset`, which must already be written.
    @inlinable
    public mutating func patch(_ value: Int32, at offset: Int) {
        precondition(offset >= 0 && offset <= count - 4, "only written bytes can be patched")
        store32(UInt32(bitPattern: value), at: offset)
    }

    /// Overwrites the version in the header of an unfinished packet.
    package mutating func patch(version: Int16) {
        if framing != .v2_1 { store16(UInt16(bitPattern: version), at: 8) }
    }

    /// Discards the finished packet, so that ``bytes`` is empty until the next one.
    package mutating func forget() { finishedCount = 0 }

    /// Removes all bytes from `offset` on.
    package mutating func rewind(to offset: Int) {
        precondition(offset >= 0 && offset <= count, "only written bytes can be removed")
        count = offset
    }

    /// Appends `routing` as the trailer, unless it is nil, and fills in the length or checksum.
    @inlinable
    public mutating func finish(routing: Routing? = nil) throws(WireError) {
        if let routing {
            try write(routing.cluster)
            if let destinationCluster = routing.destinationCluster { try write(destinationCluster) }
            try write(routing.source)
            try write(routing.destination)
        }
        switch framing {
        case .v2_1:
            let body = unsafe RawSpan(_unsafeStart: UnsafeRawPointer(base) + 8, byteCount: count - 8)
            store32(Checksum.compute(body), at: 4)
        case .v2_2:
            store16(UInt16(truncatingIfNeeded: count), at: 4)
        case .v2_3:
            store32(UInt32(truncatingIfNeeded: count), at: 4)
        }
        finishedCount = count
    }

    @inlinable @inline(__always)
    mutating func store16(_ value: UInt16, at offset: Int) {
        unsafe base.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt16.self)
    }

    @inlinable @inline(__always)
    mutating func store32(_ value: UInt32, at offset: Int) {
        unsafe base.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt32.self)
    }

    @inlinable @inline(__always)
    mutating func store64(_ value: UInt64, at offset: Int) {
        unsafe base.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt64.self)
    }

    @inlinable @inline(__always)
    mutating func copy(_ bytes: RawSpan, at offset: Int) {
        unsafe bytes.withUnsafeBytes { source in
            if let start = source.baseAddress {
                unsafe (base + offset).copyMemory(from: start, byteCount: source.count)
            }
        }
    }
}

// `Sendable` is safe, because a writer cannot be copied: only one value owns the buffer.
extension PacketWriter: @unchecked Sendable {}
