import BINWire

extension JSONValue: ExpressibleByStringInterpolation, ExpressibleByIntegerLiteral, ExpressibleByArrayLiteral,
    ExpressibleByDictionaryLiteral
{
    package init(stringLiteral value: String) { self = .string(value) }
    package init(integerLiteral value: Int64) { self = .of(value) }
    package init(arrayLiteral elements: JSONValue...) { self = .array(elements) }
    package init(dictionaryLiteral elements: (String, JSONValue)...) {
        self = .object(elements.map { (name: $0, value: $1) })
    }

    package static func of(_ value: some BinaryInteger) -> JSONValue { .number("\(value)") }

    /// Returns bytes as a JSON string if they are UTF-8, otherwise as `{"hex": …}`.
    package static func of(bytes: [UInt8]) -> JSONValue {
        if let text = String(validating: bytes, as: UTF8.self) { return .string(text) }
        return ["hex": .string(bytes.hexadecimal)]
    }

    /// Returns indented JSON. Values that do not fit into 150 columns get one line per element, down to `depth` levels.
    package func readable(depth: Int = .max) -> String { lines(depth, indent: "") + "\n" }

    private func lines(_ depth: Int, indent: String) -> String {
        let line = line
        guard depth > 0, line.utf8.count + indent.utf8.count > 150 else { return line }
        let inner = indent + "  "
        func block(_ open: String, _ elements: [String], _ close: String) -> String {
            "\(open)\n\(inner)\(elements.joined(separator: ",\n\(inner)"))\n\(indent)\(close)"
        }
        switch self {
        case .array(let values): return block("[", values.map { $0.lines(depth - 1, indent: inner) }, "]")
        case .object(let members):
            let elements = members.map { JSONValue.string($0).text + ": " + $1.lines(depth - 1, indent: inner) }
            return block("{", elements, "}")
        default: return line
        }
    }

    private var line: String {
        switch self {
        case .array(let values): "[" + values.map(\.line).joined(separator: ", ") + "]"
        case .object(let members):
            "{" + members.map { "\(JSONValue.string($0).text): \($1.line)" }.joined(separator: ", ") + "}"
        default: text
        }
    }
}
