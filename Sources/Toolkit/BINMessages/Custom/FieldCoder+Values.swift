public import BINWire

extension FieldCoder {
    /// Declares an integer of up to 64 bits. Types that fit into `Int32` take 4 bytes, and the others take 10.
    @inlinable
    public mutating func field<Number: FixedWidthInteger>(_ name: StaticString, _ value: inout Number) {
        let isShort = Number.bitWidth < 32 || Number.bitWidth == 32 && Number.isSigned
        if isWriting {
            let bits = Int64(truncatingIfNeeded: value)
            return isShort ? write(integer: bits, as: name) : write(value64: bits, as: name)
        }
        guard isReading else { return list(name, width: Number.bitWidth, isShort: isShort, isSigned: Number.isSigned) }
        let start = unread.lowerBound
        let bits = isShort ? readInteger(name) : readValue64(name)
        value = Number(truncatingIfNeeded: bits)
        if Int64(truncatingIfNeeded: value) != bits { refuseRange(name, at: start) }
    }

    /// Declares a truth value, which is sent as the integer 0 or 1.
    public mutating func field(_ name: StaticString, _ value: inout Bool) {
        if isWriting { return write(integer: value ? 1 : 0, as: name) }
        guard isReading else { return list(name, width: 1, isShort: true, isSigned: false) }
        let start = unread.lowerBound
        let number = readInteger(name)
        value = number == 1
        if number >> 1 != 0 { refuseRange(name, at: start) }
    }

    /// Declares a floating-point number. All its bits are sent, also those of a NaN.
    @inlinable
    public mutating func field(_ name: StaticString, _ value: inout Double) {
        if isWriting { return write(value64: Int64(bitPattern: value.bitPattern), as: name) }
        guard isReading else { return listDouble(name) }
        value = Double(bitPattern: UInt64(bitPattern: readValue64(name)))
    }

    public mutating func field(_ name: StaticString, _ value: inout Float) {
        switch work {
        case .writing: write(name, size: 6) { writer throws(WireError) in try writer.writeValue(value.bitPattern) }
        case .reading: readBytes(name, size: 4) { value = Float(bitPattern: $0.uint32(uncheckedAt: 0)) }
        case .listing: declare(FieldDeclaration(name: "\(name)", form: .float))
        case .nothing: break
        }
    }

    /// Declares a text. The decoder refuses bytes that are not UTF-8.
    @inlinable
    public mutating func field(_ name: StaticString, _ value: inout String) {
        if isWriting { return write(string: value, as: name) }
        if let string = readString(name) { value = string }
    }

    /// Declares bytes, which are sent like a text.
    public mutating func field(_ name: StaticString, _ value: inout [UInt8]) {
        switch work {
        case .writing: unsafe write(value.span.bytes, as: name)
        case .reading: readBytes(name) { value = $0.array }
        case .listing: declare("\(name)", .text, .opaque)
        case .nothing: break
        }
    }

    /// Codes a value that is sent as a text. `parse` returns nil to refuse a text.
    @inline(__always)
    mutating func code<Value>(
        _ name: StaticString, _ value: inout Value, _ form: FieldForm, text: (Value, (RawSpan) -> Void) -> Void,
        parse: (RawSpan) -> Value?
    ) {
        switch work {
        case .writing: text(value) { write($0, as: name) }
        case .reading:
            let start = unread.lowerBound
            var parsed: Value?
            readBytes(name) { parsed = parse($0) }
            if let parsed { value = parsed } else { refuse(name, at: start, "the text is not a \(Value.self)") }
        case .listing:
            if form == .plain {
                declare("\(name)", .text)
            } else {
                declare(FieldDeclaration(name: "\(name)", form: form))
            }
        case .nothing: break
        }
    }

    // MARK: Writing

    /// Calls `body` with a writer that has room for `size` bytes, unless they exceed the limit of the message.
    @inlinable @inline(always)
    mutating func write(_ name: StaticString?, size: Int, _ body: (inout PacketWriter) throws(WireError) -> Void) {
        if writer.room < size { writer.enlarge(to: maximumLength) }
        do { try body(&writer) } catch { overflow(in: name) }
    }

    @inlinable
    mutating func write(integer: Int64, as name: StaticString) {
        write(name, size: 4) { writer throws(WireError) in try writer.write(Int32(truncatingIfNeeded: integer)) }
    }

    @inlinable
    mutating func write(value64: Int64, as name: StaticString) {
        write(name, size: 10) { writer throws(WireError) in try writer.writeValue(UInt64(bitPattern: value64)) }
    }

    @usableFromInline
    mutating func write(string: borrowing String, as name: StaticString) { string.withBytes { write($0, as: name) } }

    mutating func write(_ bytes: RawSpan, as name: StaticString) {
        write(name, size: bytes.byteCount &+ 2) { writer throws(WireError) in try writer.write(bytes) }
    }

    // MARK: Reading

    /// Returns 0 after an error.
    @inlinable
    mutating func readInteger(_ name: StaticString) -> Int64 {
        read(name) { cursor throws(WireError) in Int64(try cursor.readInt32()) } ?? 0
    }

    /// Returns 0 after an error.
    @inlinable
    mutating func readValue64(_ name: StaticString) -> Int64 {
        read(name) { cursor throws(WireError) in Int64(bitPattern: try cursor.readValue64()) } ?? 0
    }

    /// Reads or lists a text. Returns nil unless it was read.
    @usableFromInline
    mutating func readString(_ name: StaticString) -> String? {
        if isListing { declare("\(name)", .text) }
        let start = unread.lowerBound
        var string: String?
        readBytes(name) { string = $0.validatedString() }
        if string == nil, isReading { fail(.reading(.notUTF8, offset: start, field: name)) }
        return string
    }

    /// Passes the next string to `body`, unless it is skipped, damaged, or has another size than `size`.
    @inline(__always)
    mutating func readBytes(_ name: StaticString, size: Int? = nil, _ body: (RawSpan) -> Void) {
        let start = unread.lowerBound
        guard isReading, let text = read(name, { cursor throws(WireError) in try cursor.readText() }) else { return }
        if let size, text.length != size { return fail(WireError(.wrongValueSize, at: start), in: name) }
        withPacket { body($0.extracting(text.range)) }
    }

    @usableFromInline
    mutating func refuseRange(_ name: StaticString, at offset: Int) {
        fail(WireError(.valueOutOfRange, at: offset), in: name)
    }

    // MARK: Listing

    @usableFromInline
    mutating func list(_ name: StaticString, width: Int, isShort: Bool, isSigned: Bool) {
        guard work == .listing else { return }
        guard width <= 64 else { return refuse("'\(name)' has more than 64 bits") }
        let meaning: Meaning = width == 1 ? .boolean : width == 64 && !isSigned ? .bits : .plain
        declare("\(name)", isShort ? .integer : .value64, meaning)
    }

    @usableFromInline
    mutating func listDouble(_ name: StaticString) {
        if isListing { declare(FieldDeclaration(name: "\(name)", form: .double)) }
    }
}
