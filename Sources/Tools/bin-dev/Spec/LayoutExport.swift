import BINFormats
import BINMessages

/// Generates `Spec/layouts.json`, which contains every layout of every message.
enum LayoutExport {
    static var text: String {
        let messages = Catalogue.declared.capabilities.flatMap { capability in
            capability.families.flatMap { $0.candidates.map(message) }
        }
        let file: JSONValue = [
            "$schema": "layouts.schema.json", "releases": .array(Release.known.map { "\($0)" }),
            "messages": .array(messages),
        ]
        return file.readable()
    }

    /// Returns the JSON object for a message in one layout, or in several layouts with the same fields.
    private static func message(_ candidate: MessageCandidate) -> JSONValue {
        let identity = candidate.identity
        return [
            "capability": .string(identity.capability), "message": .string(candidate.name.description),
            "type": identity.type.map { .of($0) } ?? .null, "version": identity.version.map { .of($0) } ?? .null,
            "framing": "\(candidate.framing)", "routing": "\(identity.routing)",
            "layouts": .array(
                candidate.layouts.map { ["name": .string($0.name), "releases": .array(ranges($0.releases))] }),
            "fields": .array(fields(candidate.fields)),
        ]
    }

    /// Returns the releases as ranges, each a pair of the first and the last release.
    static func ranges(_ releases: ReleaseSet) -> [JSONValue] {
        releases.ranges.map { ["\(Release.known[$0.lowerBound])", "\(Release.known[$0.upperBound])"] }
    }

    /// - Parameter count: the name of the last count field before `declarations`. That field contains the length of the
    ///   next counted list.
    private static func fields(_ declarations: [FieldDeclaration], count: String? = nil) -> [JSONValue] {
        var count = count
        return declarations.map { field in
            if case .count = field.shape { count = field.name }
            return self.field(field, count)
        }
    }

    private static func field(_ field: FieldDeclaration, _ count: String?) -> JSONValue {
        let name = ("name", JSONValue.string(field.name))
        let counted = ("count", count.map { JSONValue.string($0) } ?? .null)
        func nested(_ inner: [FieldDeclaration]) -> (String, JSONValue) {
            ("fields", .array(fields(inner, count: count)))
        }
        func condition(_ operation: String, _ value: JSONValue, _ inner: [FieldDeclaration]) -> JSONValue {
            .object([("type", "condition"), ("field", .string(field.name)), (operation, value), nested(inner)])
        }
        var members: [(name: String, value: JSONValue)]
        switch field.shape {
        case .integer: members = [name, ("type", "integer")]
        case .text: members = [name, ("type", "text")]
        case .fixedText(let size): members = [name, ("type", "fixedText"), ("size", .of(size))]
        case .value64: members = [name, ("type", "value64")]
        case .value32: members = [name, ("type", "value32")]
        case .count(let limit): members = [name, ("type", "count"), ("limit", .of(limit))]
        case .integers: members = [name, ("type", "integers"), counted]
        case .texts: members = [name, ("type", "texts"), counted]
        case .rest: members = [name, ("type", "rest")]
        case .records(let isCounted, let inner):
            members = [
                name, ("type", "records"), isCounted ? counted : ("count", .null), ("fields", .array(fields(inner))),
            ]
        case .condition(.equals(let value), let inner): return condition("equals", .of(value), inner)
        case .condition(.differs(let value), let inner): return condition("differs", .of(value), inner)
        case .textCondition(.equals(let text), let inner): return condition("equalsText", .string(text), inner)
        case .textCondition(.isNone(let texts), let inner):
            return condition("isNoneOf", .array(texts.map { .string($0) }), inner)
        case .textCondition(.isNotEmpty, let inner): return condition("isNotEmpty", .bool(true), inner)
        case .remainder(let inner): return .object([("type", "remainder"), nested(inner)])
        case .group(let inner): return .object([name, ("type", "group"), nested(inner)])
        }
        if field.meaning != .plain { members.append(("meaning", "\(field.meaning)")) }
        if !field.note.isEmpty { members.append(("note", .string(field.note))) }
        return .object(members)
    }
}
