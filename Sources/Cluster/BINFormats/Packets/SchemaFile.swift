package import BINMessages
import BINWire
import FoundationEssentials

/// Reads a file in the format of `Spec/layouts.json`.
package enum SchemaFile {
    /// Returns `catalogue` with the messages of a file. An error has the name of the file, the line and the column.
    package static func read(
        _ saved: [UInt8], named name: String, into catalogue: Catalogue = .declared
    ) throws(SchemaError) -> Catalogue {
        guard saved.count <= SchemaLimits.megabytes << 20 else {
            throw SchemaError("a schema may have at most \(SchemaLimits.megabytes) MB", in: name)
        }
        guard let text = String(bytes: saved, encoding: .utf8) else {
            throw SchemaError("a schema must be JSON in UTF-8", in: name)
        }
        let bytes = Array(text.utf8)
        func place(_ offset: Int) -> String {
            let lines = String(decoding: bytes.prefix(offset), as: UTF8.self)
                .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            return "\(name):\(lines.count):\((lines.last?.count ?? 0) + 1)"
        }
        let root: JSONValue
        do { root = try JSONParser.parse(bytes) } catch { throw SchemaError(error.reason, in: place(error.offset)) }
        do { return try add(JSONPlace(root), to: catalogue) } catch {
            throw SchemaError(error.cause, in: place(JSONParser.offset(of: error.path, in: bytes)))
        }
    }

    private static func add(_ file: JSONPlace, to catalogue: Catalogue) throws(JSONPlace.Fault) -> Catalogue {
        try file.allow(["$schema", "releases", "messages"])
        let list = try file.member("messages")
        let entries = try list.elements()
        guard (1...SchemaLimits.messages).contains(entries.count) else {
            throw list.fault("a schema must have 1 to \(SchemaLimits.messages) messages")
        }
        let messages = try entries.map(message)
        do { return try catalogue.adding(messages, lasting: StaticString.init(interning:)) } catch {
            var place = entries[error.message]
            for index in error.fields {
                let part = place["element"] ?? place[index == 0 ? "key" : "value"]
                place = if let part { part } else { try place.member("fields").elements()[index] }
            }
            throw place.fault(error.cause)
        }
    }

    private static func message(_ entry: JSONPlace) throws(JSONPlace.Fault) -> MessageSchema {
        try entry.allow(["capability", "message", "type", "version", "framing", "routing", "layouts", "fields"])
        let capability = try entry.member("capability").text()
        let framing = try entry["framing"]?.choice(of: Framing.allCases) ?? .v2_3
        var identity = MessageIdentity.chunk(capability, version: framing == .v2_1 ? nil : 1)
        if let version = entry["version"] { identity.version = try version.unlessNull?.number() }
        identity.type = try entry.member("type").unlessNull?.number()
        let usual: RoutingKind = identity.type != nil && framing == .v2_3 ? .trailer : .none
        identity.routing = try entry["routing"]?.choice(of: [RoutingKind.none, .leading, .trailer]) ?? usual
        // A user's message does not depend on the release of its sender.
        let layouts = try (entry["layouts"]?.elements() ?? []).map { layout throws(JSONPlace.Fault) in
            try layout.allow(["name", "releases"])
            return (name: try layout.member("name").text(), releases: ReleaseSet())
        }
        return MessageSchema(
            name: try entry.member("message").text(), identity: identity, framing: framing, layouts: layouts,
            fields: try fields(of: entry, count: nil))
    }

    private enum FieldType: CaseIterable {
        case integer, text, fixedText, value64, value32, count, integers, texts, records, rest, condition, remainder,
            group
        case double, float, date, uuid, decimal, duration, optional, list, dictionary, growing

        /// The types that an element, a key or a value can have. The others depend on the fields around them.
        static let standalone: [FieldType] = [
            .integer, .text, .fixedText, .value64, .value32, .group, .double, .float, .date, .uuid, .decimal,
            .duration, .optional, .list, .dictionary, .growing,
        ]

        var members: [String] {
            let common = ["type", "name", "meaning", "note"]
            return switch self {
            case .integer, .value64, .value32: common + ["cases"]
            case .text, .rest: common
            case .double, .float, .date, .uuid, .decimal, .duration: ["type", "name", "note"]
            case .optional, .list: ["type", "name", "note", "element"]
            case .dictionary: ["type", "name", "note", "key", "value"]
            case .growing: ["type", "name", "note", "fields"]
            case .fixedText: common + ["size"]
            case .count: common + ["limit"]
            case .integers, .texts: common + ["count"]
            case .records: common + ["count", "fields"]
            case .group: common + ["fields"]
            case .condition: ["type", "note", "field", "fields"] + tests
            case .remainder: ["type", "note", "fields"]
            }
        }
    }

    private static let tests = ["equals", "differs", "equalsText", "isNoneOf", "isNotEmpty"]

    /// - Parameter count: the name of the last count before the fields.
    private static func fields(of owner: JSONPlace, count: String?) throws(JSONPlace.Fault) -> [FieldDeclaration] {
        var count = count
        return try owner.member("fields").elements().map { field throws(JSONPlace.Fault) in
            let type = try field.member("type").choice(of: FieldType.allCases)
            try field.allow(type.members + ["since"])
            let name = type == .remainder ? "" : try field.member(type == .condition ? "field" : "name").text()
            if type == .count { count = name }
            var declaration = try declaration(field, type, named: name, count: count)
            declaration.since = try field["since"]?.number() ?? 1
            return declaration
        }
    }

    private static func declaration(
        _ field: JSONPlace, _ type: FieldType, named name: String, count: String?
    ) throws(JSONPlace.Fault) -> FieldDeclaration {
        let note = try field["note"]?.text() ?? ""
        func shaped(_ shape: FieldDeclaration.Shape) throws(JSONPlace.Fault) -> FieldDeclaration {
            let meaning = try field["meaning"]?.choice(of: Meaning.allCases) ?? .plain
            var declaration = FieldDeclaration(name: name, shape: shape, meaning: meaning, note: note)
            if let list = field["cases"] { declaration.cases = try cases(list) }
            return declaration
        }
        func container(_ form: FieldForm, _ members: String...) throws(JSONPlace.Fault) -> FieldDeclaration {
            let parts = try members.map { member throws(JSONPlace.Fault) in try part(field.member(member)) }
            return FieldDeclaration(container: name, form, of: parts, note: note)
        }
        switch type {
        case .integer: return try shaped(.integer)
        case .text: return try shaped(.text)
        case .fixedText: return try shaped(.fixedText(size: field.member("size").number()))
        case .value64: return try shaped(.value64)
        case .value32: return try shaped(.value32)
        case .count: return try shaped(.count(limit: field["limit"]?.number() ?? Int32(Framing.maximumLength)))
        case .rest: return try shaped(.rest)
        case .remainder: return try shaped(.remainder(fields(of: field, count: count)))
        case .group: return try shaped(.group(fields(of: field, count: count)))
        case .condition: return try shaped(condition(field, fields(of: field, count: count)))
        case .integers, .texts, .records:
            let named = try field.member("count")
            let isCounted = type != .records || named.unlessNull != nil
            if isCounted, try named.text() != count {
                throw named.fault("'count' must name the last field of the type count before this list")
            }
            guard type == .records else { return try shaped(type == .texts ? .texts : .integers) }
            return try shaped(.records(counted: isCounted, fields(of: field, count: nil)))
        case .double: return FieldDeclaration(name: name, form: .double, note: note)
        case .float: return FieldDeclaration(name: name, form: .float, note: note)
        case .date: return FieldDeclaration(name: name, form: .date, note: note)
        case .uuid: return FieldDeclaration(name: name, form: .uuid, note: note)
        case .decimal: return FieldDeclaration(name: name, form: .decimal, note: note)
        case .duration: return FieldDeclaration(name: name, form: .duration, note: note)
        case .optional: return try container(.optional, "element")
        case .list: return try container(.list, "element")
        case .dictionary: return try container(.dictionary, "key", "value")
        case .growing:
            return FieldDeclaration(name: name, form: .growing, children: try fields(of: field, count: nil), note: note)
        }
    }

    /// Reads an element, a key or a value. Its container gives it a name.
    private static func part(_ part: JSONPlace) throws(JSONPlace.Fault) -> FieldDeclaration {
        let type = try part.member("type").choice(of: FieldType.standalone)
        try part.allow(type.members.filter { $0 != "name" })
        return try declaration(part, type, named: "", count: nil)
    }

    private static func cases(_ object: JSONPlace) throws(JSONPlace.Fault) -> [Int64: String] {
        var cases: [Int64: String] = [:]
        for (name, place) in try object.members() {
            guard cases.updateValue(name, forKey: try place.number()) == nil else {
                throw place.fault("two cases have the value \(place.value.text)")
            }
        }
        guard cases.count <= SchemaLimits.cases else {
            throw object.fault("a field may have at most \(SchemaLimits.cases) cases")
        }
        return cases
    }

    private static func condition(
        _ field: JSONPlace, _ inner: [FieldDeclaration]
    ) throws(JSONPlace.Fault) -> FieldDeclaration.Shape {
        guard tests.count(where: { field[$0] != nil }) == 1 else {
            throw field.fault("a condition needs exactly one of \(tests.joined(separator: ", "))")
        }
        if let value = field["equals"] { return .condition(.equals(try value.number()), inner) }
        if let value = field["differs"] { return .condition(.differs(from: try value.number()), inner) }
        if let value = field["equalsText"] { return .textCondition(.equals(try value.text()), inner) }
        if let list = field["isNoneOf"] {
            let texts = try list.elements().map { text throws(JSONPlace.Fault) in try text.text() }
            guard texts.count <= 16 else { throw list.fault("'isNoneOf' may have at most 16 texts") }
            return .textCondition(.isNone(of: texts), inner)
        }
        guard field["isNotEmpty"]?.value == .bool(true) else { throw field.fault("'isNotEmpty' must be true") }
        return .textCondition(.isNotEmpty, inner)
    }
}
