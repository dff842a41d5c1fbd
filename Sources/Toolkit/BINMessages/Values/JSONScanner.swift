public import BINWire

/// Reads the tokens of JSON text (RFC 8259).
@usableFromInline
package struct JSONScanner: ~Escapable {
    @usableFromInline let text: RawSpan
    /// The offset of the next byte.
    @usableFromInline package var position = 0

    @_lifetime(copy text)
    package init(_ text: RawSpan) {
        self.text = text
    }

    package var isAtEnd: Bool { position == text.byteCount }

    @inlinable
    package var next: UInt8? { position < text.byteCount ? text.uint8(uncheckedAt: position) : nil }

    /// Skips the next byte if it is `byte`. Otherwise returns false.
    @inlinable @_lifetime(self: copy self)
    package mutating func take(_ byte: UInt8) -> Bool {
        guard next == byte else { return false }
        position += 1
        return true
    }

    /// Skips the spaces that JSON allows.
    @inlinable @_lifetime(self: copy self)
    package mutating func skipBlanks() {
        while let byte = next, byte <= 0x20, byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 {
            position += 1
        }
    }

    /// Skips the bytes up to a space, a comma or a closing bracket, and returns them.
    @_lifetime(copy self)
    package mutating func word() -> RawSpan {
        let start = position
        while let byte = next, byte > 0x20, byte != UInt8(ascii: ","), byte | 0x20 != UInt8(ascii: "}") {
            position += 1
        }
        return text.extracting(start..<position)
    }

    /// Skips spaces as C's `isspace` defines them, like OpenSIPS does. Does nothing if `isAllowed` is false.
    @_lifetime(self: copy self)
    mutating func skipSpaces(if isAllowed: Bool = true) {
        while isAllowed, let byte = next, byte == 0x20 || (0x09...0x0D).contains(byte) { position += 1 }
    }

    /// Skips the next JSON value. Returns false if that value is missing or incomplete.
    @_lifetime(self: copy self)
    mutating func skipValue() -> Bool {
        skipSpaces()
        guard let first = next else { return false }
        if first == UInt8(ascii: "\"") { return string() != nil }
        guard first == UInt8(ascii: "{") || first == UInt8(ascii: "[") else {
            // The value is a number, true, false or null.
            let start = position
            while let byte = next, isWordByte(byte) { position += 1 }
            return position > start
        }
        var nesting = JSONNesting()
        while let byte = next {
            nesting.take(byte)
            position += 1
            if nesting.depth == 0 { return true }
        }
        return false
    }

    private func isWordByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "E"),
            UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."):
            true
        default: false
        }
    }

    /// Reads a 32-bit integer. Returns nil unless it is written in its shortest form.
    @_lifetime(self: copy self)
    mutating func integer() -> Int32? {
        let start = position
        let isNegative = take(UInt8(ascii: "-"))
        let digits = position
        var value: Int64 = 0
        while let byte = next, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) {
            // More digits than any 32-bit integer has need no exact value.
            if position - digits < 11 { value = value * 10 + Int64(byte - UInt8(ascii: "0")) }
            position += 1
        }
        let hasLeadingZero = position > digits && text.uint8(uncheckedAt: digits) == UInt8(ascii: "0")
        let isWhole = next != UInt8(ascii: ".") && next != UInt8(ascii: "e") && next != UInt8(ascii: "E")
        guard position > digits, isWhole, !hasLeadingZero || (position == digits + 1 && !isNegative),
            let integer = Int32(exactly: isNegative ? -value : value)
        else {
            position = start
            return nil
        }
        return integer
    }

    /// Skips a string of ASCII characters without escapes, except for quotes and backslashes. Returns false for others.
    @_lifetime(self: copy self)
    mutating func skipSimpleString() -> Bool {
        let start = position
        guard take(UInt8(ascii: "\"")) else { return false }
        while let byte = next, (0x20..<0x80).contains(byte) {
            position += 1
            if byte == UInt8(ascii: "\"") { return true }
            if byte == UInt8(ascii: "\\"), !take(UInt8(ascii: "\"")), !take(UInt8(ascii: "\\")) { break }
        }
        position = start
        return false
    }

    /// Reads a string. Returns nil if it is missing or not valid.
    @_lifetime(self: copy self)
    package mutating func string(ofAnyBytes: Bool = false) -> String? {
        let start = position
        guard take(UInt8(ascii: "\"")) else { return nil }
        while let byte = next, byte >= 0x20, byte != UInt8(ascii: "\""), byte != UInt8(ascii: "\\") { position += 1 }
        let beginning = text.extracting((start + 1)..<position)
        if take(UInt8(ascii: "\"")) {
            if beginning.isPlain { return String(ascii: beginning) }
            return ofAnyBytes ? String(wire: beginning) : beginning.validatedString() ?? rewind(start)
        }
        var bytes = beginning.array
        while let byte = next {
            position += 1
            switch byte {
            case UInt8(ascii: "\""):
                if ofAnyBytes { return String(wire: bytes) }
                guard let string = String(validating: bytes, as: UTF8.self) else { return rewind(start) }
                return string
            case UInt8(ascii: "\\"):
                guard escape(into: &bytes) else { return rewind(start) }
            case 0..<0x20:
                return rewind(start)
            default:
                bytes.append(byte)
            }
        }
        return rewind(start)
    }

    @_lifetime(self: copy self)
    private mutating func rewind(_ start: Int) -> String? {
        position = start
        return nil
    }

    @_lifetime(self: copy self)
    private mutating func escape(into bytes: inout [UInt8]) -> Bool {
        guard let byte = next else { return false }
        position += 1
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): bytes.append(byte)
        case UInt8(ascii: "b"): bytes.append(0x08)
        case UInt8(ascii: "f"): bytes.append(0x0C)
        case UInt8(ascii: "n"): bytes.append(0x0A)
        case UInt8(ascii: "r"): bytes.append(0x0D)
        case UInt8(ascii: "t"): bytes.append(0x09)
        case UInt8(ascii: "u"): return unicodeEscape(into: &bytes)
        default: return false
        }
        return true
    }

    @_lifetime(self: copy self)
    private mutating func unicodeEscape(into bytes: inout [UInt8]) -> Bool {
        guard let first = hexQuad() else { return false }
        var code = UInt32(first)
        if (0xD800..<0xDC00).contains(first) {
            guard take(UInt8(ascii: "\\")), take(UInt8(ascii: "u")), let second = hexQuad(),
                (0xDC00..<0xE000).contains(second)
            else { return false }
            code = 0x10000 + (UInt32(first) - 0xD800) << 10 + (UInt32(second) - 0xDC00)
        }
        guard let scalar = Unicode.Scalar(code) else { return false }
        bytes.append(contentsOf: String(Character(scalar)).utf8)
        return true
    }

    @_lifetime(self: copy self)
    private mutating func hexQuad() -> UInt16? {
        guard position + 4 <= text.byteCount else { return nil }
        let digits = text.extracting(position..<(position + 4)).validatedString() ?? ""
        guard digits.allSatisfy(\.isHexDigit), let value = UInt16(digits, radix: 16) else { return nil }
        position += 4
        return value
    }
}
