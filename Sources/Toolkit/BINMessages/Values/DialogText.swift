import BINWire

/// The text form of dialog variables and of the profiles of a dialog (Spec/dialog.md, vars and profiles).
///
/// The text is a sequence of records that end with `|`. In names and values, `\` escapes `|`, `#` and `\`.
public enum DialogText {
    package enum Form: Hashable, Sendable {
        /// The form up to 3.3, `name#value|`.
        case untyped
        /// The form of 3.4 and later, `name#T#value|`, where T is the ``Record/type``.
        case typed
    }

    /// Parses all records of `text`. Returns nil if one is not readable. ``write(_:_:)`` is the inverse.
    package static func records(_ text: RawSpan, _ form: Form) -> [Record]? {
        let records = records(keepingUnreadable: text, form)
        return records.allSatisfy(\.isReadable) ? records : nil
    }

    /// Parses a text of an unknown release. Leaves out deleted variables, and returns nil if another record is not readable.
    package static func records(inAnyForm text: [UInt8]) -> [Record]? {
        let records = records(keepingUnreadableInAnyForm: text).filter { $0.type != Record.deletedType }
        return records.allSatisfy(\.isReadable) ? records : nil
    }

    /// Parses a text without losing a byte of it (DL-47). If its syntax breaks off, the last record has the rest.
    package static func records(keepingUnreadable text: RawSpan, _ form: Form) -> [Record] {
        var records: [Record] = []
        var position = 0
        while position < text.byteCount {
            let start = position
            guard let record = record(text, &position, form) else {
                return records + [Record(rest: text.extracting(start...).array)]
            }
            records.append(record)
        }
        return records
    }

    /// Parses a text of an unknown release without losing a byte. The first record shows the form, because the older one escapes `#`.
    package static func records(keepingUnreadableInAnyForm text: [UInt8]) -> [Record] {
        let typed = unsafe records(keepingUnreadable: text.span.bytes, .typed)
        guard typed.first?.isRest == true else { return typed }
        return unsafe records(keepingUnreadable: text.span.bytes, .untyped)
    }

    /// Returns the text of some records. Those that are not readable keep their bytes in both forms.
    package static func write(_ records: [Record], _ form: Form) -> [UInt8] {
        var text: [UInt8] = []
        text.reserveCapacity(records.reduce(0) { $0 + $1.name.count + $1.value.count + 4 })
        for record in records {
            guard !record.isRest else {
                text += record.value
                continue
            }
            escape(record.name, into: &text)
            text.append(UInt8(ascii: "#"))
            if form == .typed || !record.isReadable {
                text.append(UInt8(ascii: "0") &+ record.type)
                text.append(UInt8(ascii: "#"))
            }
            escape(record.value, into: &text)
            text.append(UInt8(ascii: "|"))
        }
        return text
    }

    /// Returns the text that a release reads. Booleans become integers for a release without them (DL-48).
    package static func write(_ records: [Record], for release: Release) -> [UInt8] {
        let form: Form = release >= Release(3, 4, 0) ? .typed : .untyped
        return write(release.hasBooleanVariables ? records : records.map(\.withoutBoolean), form)
    }

    /// Returns whether `text` has the syntax of a form, whatever its types are. Copies nothing.
    static func isWellFormed(_ text: Text, _ form: Form, in source: RawSpan) -> Bool {
        guard let bytes = try? text.bytes(in: source) else { return false }
        var position = 0
        while position < bytes.byteCount {
            guard skipPart(bytes, &position, until: UInt8(ascii: "#")) else { return false }
            guard type(bytes, &position, form) != nil else { return false }
            guard skipPart(bytes, &position, until: UInt8(ascii: "|")) else { return false }
        }
        return true
    }

    /// Reads one record. Returns nil if the text is malformed.
    private static func record(_ text: RawSpan, _ position: inout Int, _ form: Form) -> Record? {
        guard let name = part(text, &position, until: UInt8(ascii: "#")), let type = type(text, &position, form),
            let value = part(text, &position, until: UInt8(ascii: "|"))
        else { return nil }
        return Record(name: name, type: type, value: value)
    }

    /// Reads the type of a record, and skips the `#` after it. Returns nil if the text is malformed.
    private static func type(_ text: RawSpan, _ position: inout Int, _ form: Form) -> UInt8? {
        guard form == .typed else { return Record.stringType }
        guard position + 1 < text.byteCount, text.uint8(uncheckedAt: position + 1) == UInt8(ascii: "#") else {
            return nil
        }
        let type = text.uint8(uncheckedAt: position) &- UInt8(ascii: "0")
        position += 2
        return type <= 9 || type == Record.unnamedType ? type : nil
    }

    private static func isSpecial(_ byte: UInt8) -> Bool {
        byte == UInt8(ascii: "|") || byte == UInt8(ascii: "#") || byte == UInt8(ascii: "\\")
    }

    /// Reads a name or value up to the byte `end`, and skips that byte. Returns nil if the text is malformed.
    private static func part(_ text: RawSpan, _ position: inout Int, until end: UInt8) -> [UInt8]? {
        let start = position
        guard skipPart(text, &position, until: end) else { return nil }
        let place = start..<(position - 1)
        guard text.contains(UInt8(ascii: "\\"), in: Text(place)) else { return text.extracting(place).array }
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
        guard bytes.contains(where: isSpecial) else { return text += bytes }
        for byte in bytes {
            if isSpecial(byte) { text.append(UInt8(ascii: "\\")) }
            text.append(byte)
        }
    }
}

/// The notation of profile names in dialogs: a name, followed by a suffix if the profile is shared.
package enum DialogProfile {
    /// Splits off the suffix of a shared profile: `/b` if shared over BIN, `/s` if shared over a cachedb.
    package static func split(_ name: [UInt8]) -> (name: [UInt8], suffix: String) {
        guard name.count >= 2, name[name.count - 2] == UInt8(ascii: "/") else { return (name, "") }
        switch name[name.count - 1] {
        case UInt8(ascii: "b"): return (Array(name.dropLast(2)), "/b")
        case UInt8(ascii: "s"): return (Array(name.dropLast(2)), "/s")
        default: return (name, "")
        }
    }
}
