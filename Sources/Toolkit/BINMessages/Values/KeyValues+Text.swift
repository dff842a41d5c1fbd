import BINWire

extension KeyValues: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, Value)...) {
        for (key, value) in elements { self[key] = value }
    }
}

extension KeyValues.Value: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral {
    public init(stringLiteral value: String) { self = .string(value) }

    public init(integerLiteral value: Int32) { self = .integer(value) }
}

extension KeyValues {
    public var isEmpty: Bool { entries.isEmpty && isReadable }

    /// Whether a key or value contains a zero byte, at which servers would cut the text off.
    var hasZeroByte: Bool {
        if unreadableText?.contains(0) == true { return true }
        return entries.contains { entry in
            if entry.key.utf8.contains(0) { return true }
            return if case .string(let string) = entry.value { string.utf8.contains(0) } else { false }
        }
    }

    /// The text form that servers write (UL-10): a JSON object without spaces, or an empty string for an empty map.
    public var text: String {
        var texts = TextArena()
        append(to: &texts)
        return String(wire: texts.span)
    }

    /// Returns whether a text has the form of ``text``. For some rare texts of this form, the answer is false.
    package static func isNormal(_ text: RawSpan) -> Bool {
        guard !text.isEmpty, !isTag(text) else { return true }
        var scanner = JSONScanner(text)
        guard scanner.take(UInt8(ascii: "{")) else { return false }
        repeat {
            guard scanner.skipSimpleString(), scanner.take(UInt8(ascii: ":")),
                scanner.skipSimpleString() || scanner.integer() != nil
            else { return false }
        } while scanner.take(UInt8(ascii: ","))
        return scanner.take(UInt8(ascii: "}")) && scanner.isAtEnd
    }

    /// Returns whether a text has only a sharing tag without escapes, as most maps do.
    @inline(always)
    private static func isTag(_ text: RawSpan) -> Bool {
        let end = text.byteCount &- 2
        return end >= 8 && text.extracting(first: 8).isEqual(#"{"_st":""#) && text.extracting(last: 2).isEqual(#""}"#)
            && text.extracting(8..<end).needsNoEscapeInJSON
    }

    /// Returns the string value of a key in the text form of a map. Parses the whole map only if it has escapes.
    /// - Parameter text: a text of the form of ``text``.
    static func string(for key: StaticString, in text: RawSpan) -> String? {
        var scanner = JSONScanner(text)
        while scanner.take(UInt8(ascii: "{")) || scanner.take(UInt8(ascii: ",")) {
            let start = scanner.position + 1
            guard scanner.skipSimpleString() else { break }
            let isWanted = text.extracting(start..<(scanner.position - 1)).isEqual(key)
            guard scanner.take(UInt8(ascii: ":")) else { break }
            if isWanted { return scanner.string(ofAnyBytes: true) }
            guard scanner.skipSimpleString() || scanner.integer() != nil else { break }
            if scanner.take(UInt8(ascii: "}")) { return nil }
        }
        guard !text.isEmpty, case .string(let string)? = KeyValues(received: text)[key.description] else { return nil }
        return string
    }

    func append(to texts: inout TextArena) {
        if let unreadableText {
            _ = texts.add(unreadableText)
            return
        }
        guard !entries.isEmpty else { return }
        var separator = UInt8(ascii: "{")
        for index in entries.indices {
            KeyValues.append(entries[index].key, after: separator, to: &texts)
            separator = UInt8(ascii: ",")
            switch entries[index].value {
            case .string(let string): KeyValues.append(string, after: UInt8(ascii: ":"), to: &texts)
            case .integer(let integer): _ = texts.add(":\(integer)")
            }
        }
        texts.append(UInt8(ascii: "}"))
    }

    /// Appends a separator, and a string in quotes.
    @inline(always)
    private static func append(_ string: borrowing String, after separator: UInt8, to texts: inout TextArena) {
        let isAppended = string.withBytes { text in
            guard text.needsNoEscapeInJSON else { return false }
            texts.append(quoted: text, after: separator)
            return true
        }
        if !isAppended { unsafe texts.append(quoted: escaped(string).span.bytes, after: separator) }
    }

    private static func escaped(_ string: borrowing String) -> [UInt8] {
        let backslash = UInt8(ascii: "\\")
        var bytes: [UInt8] = []
        for byte in string.wireBytes {
            switch byte {
            case UInt8(ascii: "\""), backslash: bytes += [backslash, byte]
            case 0x08: bytes += [backslash, UInt8(ascii: "b")]
            case 0x09: bytes += [backslash, UInt8(ascii: "t")]
            case 0x0A: bytes += [backslash, UInt8(ascii: "n")]
            case 0x0C: bytes += [backslash, UInt8(ascii: "f")]
            case 0x0D: bytes += [backslash, UInt8(ascii: "r")]
            case 0..<0x20: bytes += "\\u00\(byte < 16 ? "0" : "")\(String(byte, radix: 16))".utf8
            default: bytes.append(byte)
            }
        }
        return bytes
    }
}
