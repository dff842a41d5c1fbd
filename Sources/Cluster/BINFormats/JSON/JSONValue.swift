import BINWire

/// A JSON value. Numbers keep their text, so that 64-bit integers stay exact.
package enum JSONValue: Equatable, Sendable {
    case null
    case bool(Bool)
    case number(String)
    case string(String)
    case array([JSONValue])
    case object([(name: String, value: JSONValue)])

    /// Compares strings and numbers byte by byte. The entries of objects may be in any order.
    package static func == (left: JSONValue, right: JSONValue) -> Bool {
        switch (left, right) {
        case (.null, .null): return true
        case (.bool(let left), .bool(let right)): return left == right
        // Swift's `==` ignores differences in Unicode normalisation.
        case (.number(let left), .number(let right)), (.string(let left), .string(let right)):
            return left.hasBytes(of: right)
        case (.array(let left), .array(let right)): return left == right
        case (.object(let left), .object(let right)):
            return left.count == right.count
                && left.allSatisfy { member in
                    right.contains { $0.name.hasBytes(of: member.name) && $0.value == member.value }
                }
        default: return false
        }
    }

    package subscript(name: String) -> JSONValue? {
        guard case .object(let members) = self else { return nil }
        return members.position(of: name).map { members[$0].value }
    }

    /// Returns a copy of the object without its first entry named `name`.
    package func withoutFirst(_ name: String) -> JSONValue {
        guard case .object(var members) = self, let index = members.position(of: name) else { return self }
        members.remove(at: index)
        return .object(members)
    }

    package var string: String? { if case .string(let string) = self { string } else { nil } }
    package var array: [JSONValue]? { if case .array(let values) = self { values } else { nil } }

    /// The value of a whole number. It may end in `.0`, unless it is so large that a `Double` may have rounded it.
    package var integer: Int64? {
        guard case .number(let digits) = self else { return nil }
        if let integer = Int64(digits) { return integer }
        guard digits.hasSuffix(".0"), let integer = Int64(digits.dropLast(2)) else { return nil }
        return integer.magnitude < 1 << 53 ? integer : nil
    }

    /// The bit pattern of a signed or unsigned 64-bit integer, such as a contact id; nil for other values.
    package var bits64: Int64? {
        if case .number(let digits) = self {
            integer ?? UInt64(digits).map { Int64(bitPattern: $0) }
        } else {
            nil
        }
    }

    /// The bytes of a string, or of an object `{"hex": …}`; nil for other values.
    package var bytes: [UInt8]? {
        if case .string(let string) = self { return string.withBytes { $0.array } }
        guard case .object(let members) = self, members.count == 1, let hex = self["hex"]?.string else { return nil }
        return [UInt8](hexadecimal: hex)
    }

    /// Returns a value that is written exactly as `json`, which must be valid JSON.
    package static func verbatim(_ json: String) -> JSONValue { .number(json) }

    /// The value as compact JSON text.
    package var text: String {
        let output = OutputBuffer(descriptor: -1, flushThreshold: 2048)
        writeCompact(to: JSONWriter(output: output))
        return output.string
    }

    /// Writes the value as JSON without spaces, as OpenSIPS does.
    package func writeCompact(to writer: JSONWriter) {
        let output = writer.output
        switch self {
        case .null: output.append("null" as StaticString)
        case .bool(let value): output.append(value ? "true" as StaticString : "false" as StaticString)
        case .number(let digits): output.append(digits)
        case .string(let string): writer.string(string)
        case .array(let values):
            output.append(UInt8(ascii: "["))
            for (index, value) in values.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                value.writeCompact(to: writer)
            }
            output.append(UInt8(ascii: "]"))
        case .object(let members):
            output.append(UInt8(ascii: "{"))
            for (index, member) in members.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                writer.string(member.name)
                output.append(UInt8(ascii: ":"))
                member.value.writeCompact(to: writer)
            }
            output.append(UInt8(ascii: "}"))
        }
    }
}

extension [(name: String, value: JSONValue)] {
    /// Returns the index of the first member with a name, among at most `limit`.
    func position(of name: String, among limit: Int = .max) -> Int? {
        let length = name.utf8.count
        let members = span.extracting(first: limit)
        for index in members.indices where members[index].name.utf8.count == length {
            if members[index].name.hasBytes(of: name) { return index }
        }
        return nil
    }
}
