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
    public var isEmpty: Bool { entries.isEmpty }

    /// Whether a key or value contains a zero byte, at which servers would cut the text off.
    var hasZeroByte: Bool {
        entries.contains { entry in
            if entry.key.utf8.contains(0) { return true }
            return if case .string(let string) = entry.value { string.utf8.contains(0) } else { false }
        }
    }

    /// The text form that servers write (UL-10): a JSON object without spaces, or an empty string for an empty map.
    public var text: String {
        var bytes: [UInt8] = []
        append(to: &bytes)
        return String(wire: bytes)
    }

    /// Returns whether a text has the form of ``text``. For some rare texts of this form, the answer is false.
    static func isNormal(_ text: Text, in texts: TextArena) -> Bool {
        guard !text.isEmpty else { return true }
        var scanner = JSONScanner(texts.bytes(of: text))
        guard scanner.take(UInt8(ascii: "{")) else { return false }
        repeat {
            guard scanner.skipSimpleString(), scanner.take(UInt8(ascii: ":")),
                scanner.skipSimpleString() || scanner.integer() != nil
            else { return false }
        } while scanner.take(UInt8(ascii: ","))
        return scanner.take(UInt8(ascii: "}")) && scanner.isAtEnd
    }

    func append(to bytes: inout [UInt8]) {
        guard !entries.isEmpty else { return }
        var separator = UInt8(ascii: "{")
        for entry in entries {
            bytes.append(separator)
            separator = UInt8(ascii: ",")
            KeyValues.append(entry.key, to: &bytes)
            bytes.append(UInt8(ascii: ":"))
            switch entry.value {
            case .string(let string): KeyValues.append(string, to: &bytes)
            case .integer(let integer): bytes.append(contentsOf: "\(integer)".utf8)
            }
        }
        bytes.append(UInt8(ascii: "}"))
    }

    private static func append(_ string: String, to bytes: inout [UInt8]) {
        let backslash = UInt8(ascii: "\\")
        bytes.append(UInt8(ascii: "\""))
        defer { bytes.append(UInt8(ascii: "\"")) }
        guard
            string.mayHaveEscapes
                || string.utf8.contains(where: { $0 < 0x20 || $0 == UInt8(ascii: "\"") || $0 == backslash })
        else {
            return bytes.append(contentsOf: string.utf8)
        }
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
    }
}
