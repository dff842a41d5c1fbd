import BINWire

/// Writes messages in the format of `Spec/layouts.json`, with one line per field.
package enum SchemaJSON {
    private typealias Members = [(name: String, json: String)]

    package static func file(_ messages: [MessageSchema], releases: [Release] = []) -> String {
        object([("releases", row(releases.map { quoted("\($0)") })), ("messages", lines(messages.map(message)))]) + "\n"
    }

    private static func message(_ message: MessageSchema) -> String {
        let identity = message.identity
        let layouts = message.layouts.map { layout in
            let ranges = layout.releases.ranges.map {
                row([$0.lowerBound, $0.upperBound].map { quoted("\(Release.known[$0])") })
            }
            return object([("name", quoted(layout.name)), ("releases", row(ranges))])
        }
        return object([
            ("capability", quoted(identity.capability)), ("message", quoted(message.name)),
            ("type", identity.type?.description ?? "null"), ("version", identity.version?.description ?? "null"),
            ("framing", quoted("\(message.framing)")), ("routing", quoted("\(identity.routing)")),
            ("layouts", row(layouts)), ("fields", fields(message.fields)),
        ])
    }

    /// - Parameter count: the name of the last count before `declarations`. It has the length of the next counted list.
    private static func fields(_ declarations: [FieldDeclaration], count: String? = nil) -> String {
        var count = count
        return lines(
            declarations.map { field in
                if case .count = field.shape { count = field.name }
                return object(members(field, count) + details(field))
            })
    }

    private static func details(_ field: FieldDeclaration) -> Members {
        var members: Members = []
        if field.meaning != .plain { members.append(("meaning", quoted("\(field.meaning)"))) }
        if !field.cases.isEmpty {
            members.append(("cases", object(field.cases.sorted { $0.key < $1.key }.map { ($1, "\($0)") })))
        }
        if field.since != 1 { members.append(("since", "\(field.since)")) }
        if !field.note.isEmpty { members.append(("note", quoted(field.note))) }
        return members
    }

    private static func members(_ field: FieldDeclaration, _ count: String?) -> Members {
        var counted: (String, String) { ("count", count.map(quoted) ?? "null") }
        var nested: (String, String) { ("fields", fields(field.children, count: count)) }
        func named(_ type: String, _ more: Members = []) -> Members {
            [("name", quoted(field.name)), ("type", quoted(type))] + more
        }
        func condition(_ test: String, _ value: String) -> Members {
            [("type", quoted("condition")), ("field", quoted(field.name)), (test, value), nested]
        }
        if field.isContainer {
            let parts = zip(field.form == .dictionary ? ["key", "value"] : ["element"], field.children).map {
                ($0, object(members($1, nil).filter { $0.name != "name" } + details($1)))
            }
            return named("\(field.form)", parts)
        }
        if field.form != .plain { return named("\(field.form)", field.form == .growing ? [nested] : []) }
        return switch field.shape {
        case .integer: named("integer")
        case .text: named("text")
        case .fixedText(let size): named("fixedText", [("size", "\(size)")])
        case .value64: named("value64")
        case .value32: named("value32")
        case .count(let limit): named("count", [("limit", "\(limit)")])
        case .integers: named("integers", [counted])
        case .texts: named("texts", [counted])
        case .rest: named("rest")
        case .records(let isCounted, let inner):
            named("records", [isCounted ? counted : ("count", "null"), ("fields", fields(inner))])
        case .condition(.equals(let value), _): condition("equals", "\(value)")
        case .condition(.differs(let value), _): condition("differs", "\(value)")
        case .textCondition(.equals(let text), _): condition("equalsText", quoted(text))
        case .textCondition(.isNone(let texts), _): condition("isNoneOf", row(texts.map(quoted)))
        case .textCondition(.isNotEmpty, _): condition("isNotEmpty", "true")
        case .remainder: [("type", quoted("remainder")), nested]
        case .group: named("group", [nested])
        }
    }

    private static func object(_ members: Members) -> String {
        "{" + members.map { "\"\($0.name)\": \($0.json)" }.joined(separator: ", ") + "}"
    }

    private static func row(_ elements: [String]) -> String { "[" + elements.joined(separator: ", ") + "]" }

    private static func lines(_ elements: [String]) -> String {
        "[" + elements.joined(separator: ",\n").split(separator: "\n").map { "\n  \($0)" }.joined() + "\n]"
    }

    private static func quoted(_ text: String) -> String {
        let escaped = text.unicodeScalars.map {
            $0 < " " || $0 == "\"" || $0 == "\\" ? "\\u00" + [UInt8($0.value)].hexadecimal : String($0)
        }
        return "\"" + escaped.joined() + "\""
    }
}
