package import BINWire

/// The texts of a message that is being built. The message refers to them by offset and length.
package struct TextArena: Sendable {
    /// The texts, followed by room for more. Writing into that room is faster than appending to the array.
    private var storage: [UInt8] = []
    /// The number of bytes of all texts.
    package private(set) var count = 0

    package init() {}

    /// Creates an arena that needs no further memory for `capacity` bytes.
    package init(capacity: Int) { storage = [UInt8](repeating: 0, count: capacity) }

    /// Creates an arena whose texts lie in `bytes`, such as a packet. It shares their memory until a text is added.
    @inline(always)
    init(_ bytes: consuming [UInt8]) {
        count = bytes.count
        storage = bytes
    }

    /// All texts as an array, which is usually a copy.
    package var bytes: [UInt8] { count == storage.count ? storage : span.array }

    /// All texts.
    package var span: RawSpan {
        @inline(__always) @_lifetime(borrow self)
        borrowing get { unsafe _overrideLifetime(storage.span.bytes.extracting(first: count), borrowing: self) }
    }

    /// All texts and the room after them, from which an encoder can copy whole blocks.
    var spanWithRoom: RawSpan {
        @inline(__always) @_lifetime(borrow self)
        borrowing get { unsafe _overrideLifetime(storage.span.bytes, borrowing: self) }
    }

    /// Lends ``span`` from an arena that is the property of a class.
    @inline(always)
    func withSpan<Value>(_ body: (RawSpan) -> Value) -> Value { body(span) }

    /// A text as a string that keeps all its bytes.
    subscript(text: Text) -> String { text.isEmpty ? "" : String(wire: bytes(of: text)) }

    /// The same for a text that is known to have only ASCII characters.
    subscript(ascii text: Text) -> String { String(ascii: bytes(of: text)) }

    /// Returns the bytes of a text; none if it does not lie in this arena.
    @inline(__always)
    @_lifetime(borrow self)
    package borrowing func bytes(of text: Text) -> RawSpan {
        span.extracting(text.range.upperBound <= count ? text.range : 0..<0)
    }

    /// Returns whether a text has only ASCII characters other than NUL.
    package func isPlain(_ text: Text) -> Bool { span.isPlain(text) }

    mutating func clear() { count = 0 }

    /// Adds a text of `length` bytes, which `write` stores at the given address.
    @inline(always)
    private mutating func add(length: Int, _ write: (UnsafeMutableRawPointer) -> Void) -> Text {
        let start = count
        if length > storage.count &- start { grow(by: length) }
        unsafe storage.withUnsafeMutableBufferPointer {
            if let base = $0.baseAddress { unsafe write(UnsafeMutableRawPointer(base + start)) }
        }
        count = start &+ length
        return Text(offset: UInt32(truncatingIfNeeded: start), length: UInt32(truncatingIfNeeded: length))
    }

    @inline(never)
    private mutating func grow(by length: Int) {
        let room = max(length, storage.count, 64)
        storage.append(addingCapacity: room) { $0.append(repeating: 0, count: room) }
    }

    package mutating func add(_ string: borrowing String) -> Text {
        var isPlain = true
        return add(string, isPlain: &isPlain)
    }

    /// - Parameter isPlain: becomes false unless the string has only ASCII characters other than NUL.
    @inline(always)
    mutating func add(_ string: borrowing String, isPlain: inout Bool) -> Text {
        let plain = string.withBytes { text in
            unsafe text.isPlain ? add(length: text.byteCount) { unsafe $0.copy(text) } : nil
        }
        if let plain { return plain }
        isPlain = false
        return add(string.wireBytes)
    }

    package mutating func add(_ content: RawSpan) -> Text {
        unsafe add(length: content.byteCount) { unsafe $0.copy(content) }
    }

    @inline(always)
    mutating func append(_ byte: UInt8) { _ = unsafe add(length: 1) { unsafe $0.storeBytes(of: byte, as: UInt8.self) } }

    /// Appends a separator, and a text in double quotes.
    @inline(always)
    mutating func append(quoted text: RawSpan, after separator: UInt8) {
        _ = unsafe add(length: text.byteCount + 3) {
            unsafe $0.storeBytes(of: separator, as: UInt8.self)
            unsafe $0.storeBytes(of: UInt8(ascii: "\""), toByteOffset: 1, as: UInt8.self)
            unsafe ($0 + 2).copy(text)
            unsafe $0.storeBytes(of: UInt8(ascii: "\""), toByteOffset: text.byteCount + 2, as: UInt8.self)
        }
    }

    /// Adds a text, in which it replaces invalid UTF-8.
    package mutating func add(repairing text: RawSpan) -> Text {
        if text.isPlain { return add(text) }
        return add(unsafe text.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) })
    }

    package mutating func add(_ content: [UInt8]) -> Text { unsafe add(content.span.bytes) }

    /// Adds the text form of a map. It escapes zero bytes, so ``isClean`` does not find them: also check
    /// ``KeyValues/hasZeroByte``.
    mutating func add(_ map: borrowing KeyValues) -> Text {
        let start = count
        map.append(to: &self)
        return Text(start..<count)
    }

    /// Adds a list of strings in its wire form. Strings are cut at 65,535 bytes.
    package mutating func addList(_ strings: [some Collection<UInt8>]) -> TextList {
        var list: [UInt8] = []
        for string in strings {
            let length = UInt16(clamping: string.count)
            list.append(littleEndian: length)
            list.append(contentsOf: string.prefix(Int(length)))
        }
        return TextList(extent: add(list), count: Int32(truncatingIfNeeded: strings.count))
    }

    /// Whether all texts can be sent: they have no zero bytes, and together less than 65,536 bytes.
    var isClean: Bool { count < 65536 && !span.contains(0, in: Text(0..<count)) }

    /// Throws an error that names the first text with a zero byte or more than 65,535 bytes.
    static func check(_ texts: [(field: String, text: String)]) throws(ProductionFailure) {
        for (field, text) in texts {
            guard text.utf8.count < 65536 else { throw .textTooLong(field: field, length: text.utf8.count) }
            guard !text.utf8.contains(0) else { throw .zeroByte(field: field) }
        }
    }
}

extension FieldGroup {
    /// Appends the fields of this group to the packet in `writer`. `arena` contains their texts.
    @inline(always)
    mutating func encode(
        from arena: borrowing TextArena, in layout: Layout, into writer: inout PacketWriter
    ) throws(WireError) {
        try encodeBody(from: arena.span, in: layout, into: &writer)
    }
}
