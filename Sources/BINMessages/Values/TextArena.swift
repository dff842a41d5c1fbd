package import BINWire

/// The texts of a message that is being built. The message refers to them by offset and length.
package struct TextArena: Sendable {
    package private(set) var bytes: [UInt8] = []

    package init() {}

    /// Creates an arena that needs no further memory for `capacity` bytes.
    package init(capacity: Int) { bytes.reserveCapacity(capacity) }

    init(_ bytes: RawSpan) { self.bytes = bytes.array }

    /// A text as a string that keeps all its bytes.
    subscript(text: Text) -> String { text.isEmpty ? "" : String(wire: bytes(of: text)) }

    /// Returns the bytes of a text; none if it does not lie in this arena.
    @_lifetime(borrow self)
    package borrowing func bytes(of text: Text) -> RawSpan {
        let span = unsafe bytes.span.bytes
        return span.extracting(text.range.upperBound <= span.byteCount ? text.range : 0..<0)
    }

    /// Returns whether a text has only ASCII characters other than NUL.
    package func isPlain(_ text: Text) -> Bool { unsafe bytes.span.bytes.isPlain(text) }

    mutating func clear() { bytes.removeAll(keepingCapacity: true) }

    package mutating func add(_ string: borrowing String) -> Text {
        if string.mayHaveEscapes { return add(string.wireBytes) }
        let start = bytes.count
        bytes.append(contentsOf: string.utf8)
        return Text(start..<bytes.count)
    }

    package mutating func add(_ content: RawSpan) -> Text {
        let start = bytes.count
        bytes.append(content)
        return Text(start..<bytes.count)
    }

    /// Adds a text, in which it replaces invalid UTF-8.
    package mutating func add(repairing text: RawSpan) -> Text {
        if text.isPlain(Text(0..<text.byteCount)) { return add(text) }
        return add(unsafe text.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) })
    }

    package mutating func add(_ content: [UInt8]) -> Text {
        let start = bytes.count
        bytes += content
        return Text(start..<bytes.count)
    }

    /// Adds names as one text, separated by spaces.
    mutating func add(_ names: [String]) -> Text {
        let start = bytes.count
        for (index, name) in names.enumerated() {
            if index > 0 { bytes.append(UInt8(ascii: " ")) }
            _ = add(name)
        }
        return Text(start..<bytes.count)
    }

    /// Adds the text form of a map. It escapes zero bytes, so ``isClean`` does not find them: also check
    /// ``KeyValues/hasZeroByte``.
    mutating func add(_ map: KeyValues) -> Text {
        let start = bytes.count
        map.append(to: &bytes)
        return Text(start..<bytes.count)
    }

    /// Adds a list of strings in its wire form. Strings are cut at 65,535 bytes.
    package mutating func addList(_ strings: [some Collection<UInt8>]) -> TextList {
        let start = bytes.count
        for string in strings {
            let length = UInt16(clamping: string.count)
            bytes.append(littleEndian: length)
            bytes.append(contentsOf: string.prefix(Int(length)))
        }
        return TextList(extent: Text(start..<bytes.count), count: Int32(truncatingIfNeeded: strings.count))
    }

    /// Whether all texts can be sent: they have no zero bytes, and together less than 65,536 bytes.
    var isClean: Bool {
        guard bytes.count < 65536 else { return false }
        return unsafe !bytes.span.bytes.contains(0, in: Text(0..<bytes.count))
    }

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
    @inline(__always)
    mutating func encode(
        from arena: borrowing TextArena, in layout: Layout, into writer: inout PacketWriter
    ) throws(WireError) {
        unsafe try encodeBody(from: arena.bytes.span.bytes, in: layout, into: &writer)
    }
}
