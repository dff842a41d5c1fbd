import BINWire

/// The text form of dialog variables and of the profiles of a dialog (Spec/dialog.md, vars and profiles).
///
/// The text is a sequence of records that end with `|`. In names and values, `\` escapes `|`, `#` and `\`.
public enum DialogText {
    public enum Form: Hashable, Sendable {
        /// The form up to 3.3, `name#value|`.
        case untyped
        /// The form of 3.4 and later, `name#T#value|`, where T is 1 for a string and 2 for a decimal integer.
        case typed
    }

    /// A name and its value, with escapes resolved.
    public struct Record: Hashable, Sendable {
        /// The name of the variable or profile. Shared profiles end with `/b` (over BIN) or `/s` (over a cachedb).
        public var name: [UInt8]
        /// The type of the value: 1 for a string, 2 for a decimal integer. Always 1 in the untyped form.
        public var type: UInt8
        public var value: [UInt8]

        public init(name: [UInt8], type: UInt8 = 1, value: [UInt8]) {
            self.name = name
            self.type = type
            self.value = value
        }
    }

    /// Parses all records of `text`. Returns nil if the text is not in the given form. ``write(_:_:)`` is the inverse.
    public static func records(_ text: RawSpan, _ form: Form) -> [Record]? {
        var records: [Record] = []
        var position = 0
        while position < text.byteCount {
            guard let name = part(text, &position, until: UInt8(ascii: "#")) else { return nil }
            var type = UInt8(1)
            if form == .typed {
                guard position + 1 < text.byteCount, text.uint8(uncheckedAt: position + 1) == UInt8(ascii: "#") else {
                    return nil
                }
                type = text.uint8(uncheckedAt: position) &- UInt8(ascii: "0")
                guard type == 1 || type == 2 else { return nil }
                position += 2
            }
            guard let value = part(text, &position, until: UInt8(ascii: "|")) else { return nil }
            if type == 2 {
                guard let number = Int32(String(decoding: value, as: UTF8.self)), Array("\(number)".utf8) == value
                else {
                    return nil
                }
            }
            records.append(Record(name: name, type: type, value: value))
        }
        return records
    }

    /// Parses a text of an unknown release. The older form cannot be mistaken for the newer one, because it escapes `#`.
    package static func records(inAnyForm text: [UInt8]) -> [Record]? {
        unsafe records(text.span.bytes, .typed) ?? records(text.span.bytes, .untyped)
    }

    public static func write(_ records: [Record], _ form: Form) -> [UInt8] {
        var text: [UInt8] = []
        for record in records {
            escape(record.name, into: &text)
            text.append(UInt8(ascii: "#"))
            if form == .typed {
                text.append(UInt8(ascii: "0") + record.type)
                text.append(UInt8(ascii: "#"))
            }
            escape(record.value, into: &text)
            text.append(UInt8(ascii: "|"))
        }
        return text
    }

    /// Returns whether `text` has the given form, without copying anything.
    static func isWellFormed(_ text: Text, _ form: Form, in source: RawSpan) -> Bool {
        guard let bytes = try? text.bytes(in: source) else { return false }
        var position = 0
        while position < bytes.byteCount {
            guard skipPart(bytes, &position, until: UInt8(ascii: "#")) else { return false }
            if form == .typed {
                guard position + 1 < bytes.byteCount, bytes.uint8(uncheckedAt: position + 1) == UInt8(ascii: "#") else {
                    return false
                }
                let type = bytes.uint8(uncheckedAt: position)
                guard type == UInt8(ascii: "1") || type == UInt8(ascii: "2") else { return false }
                position += 2
            }
            guard skipPart(bytes, &position, until: UInt8(ascii: "|")) else { return false }
        }
        return true
    }

    private static func isSpecial(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "|") || byte == UInt8(ascii: "#") || byte == UInt8(ascii: "\\")
    }

    /// Reads a name or value up to the byte `end`, and skips that byte. Returns nil if the text is malformed.
    private static func part(_ text: RawSpan, _ position: inout Int, until end: UInt8) -> [UInt8]? {
        let start = position
        guard skipPart(text, &position, until: end) else { return nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(position - start)
        var index = start
        while index < position - 1 {
            if text.uint8(uncheckedAt: index) == UInt8(ascii: "\\") { index += 1 }
            bytes.append(text.uint8(uncheckedAt: index))
            index += 1
        }
        return bytes
    }

    private static func skipPart(_ text: RawSpan, _ position: inout Int, until end: UInt8) -> Bool {
        while position < text.byteCount {
            let byte = text.uint8(uncheckedAt: position)
            position += 1
            if byte == end { return true }
            guard isSpecial(byte) else { continue }
            guard byte == UInt8(ascii: "\\"), position < text.byteCount, isSpecial(text.uint8(uncheckedAt: position))
            else { return false }
            position += 1
        }
        return false
    }

    private static func escape(_ bytes: [UInt8], into text: inout [UInt8]) {
        for byte in bytes {
            if isSpecial(byte) { text.append(UInt8(ascii: "\\")) }
            text.append(byte)
        }
    }
}

/// The notation of profile names in dialogs: a name, followed by a suffix if the profile is shared.
public enum DialogProfile {
    /// Splits off the suffix of a shared profile: `/b` if shared over BIN, `/s` if shared over a cachedb.
    public static func split(_ name: [UInt8]) -> (name: [UInt8], suffix: String) {
        guard name.count >= 2, name[name.count - 2] == UInt8(ascii: "/") else { return (name, "") }
        switch name[name.count - 1] {
        case UInt8(ascii: "b"): return (Array(name.dropLast(2)), "/b")
        case UInt8(ascii: "s"): return (Array(name.dropLast(2)), "/s")
        default: return (name, "")
        }
    }
}
