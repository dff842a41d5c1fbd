import BINMessages
import BINWire

/// The Kaitai type of a message or of a repeated group, with the merged fields of all layouts. A field that some
/// layouts lack gets a condition on the parameter `layout`.
struct KaitaiGroup {
    /// The fields of the message in one layout.
    struct Variant {
        var layout: String
        var framing: Framing
        var fields: [FieldDeclaration]
    }

    let id: String
    let doc: String
    /// The section of the specification that describes the message.
    let reference: String
    /// The fields in each layout, oldest layout first.
    private(set) var variants: [Variant] = []

    /// The wire format of a field, without the fields nested in it.
    private enum Kind: Hashable {
        case plain(FieldDeclaration.Shape)
        case records(counted: Bool)
    }

    /// A condition on the value of an earlier field in the same message.
    private struct Condition: Hashable {
        var field: String
        var condition: FieldCondition
    }

    private struct Field {
        var name: String
        var kind: Kind
        var meaning: Meaning
        var note: String
        /// For a list, the name of the field that contains the number of elements.
        var count: String?
        var conditions: [Condition]
        var layouts: Set<String>

        func isSame(as other: Field) -> Bool {
            name == other.name && kind == other.kind && conditions == other.conditions && count == other.count
        }
    }

    /// Adds the fields of one layout. If the layout was added before, its fields must be the same.
    mutating func add(_ variant: Variant) {
        if let known = variants.first(where: { $0.layout == variant.layout }) {
            precondition(
                known.fields == variant.fields, "\(id) has two different sequences of fields in \(variant.layout)")
            return
        }
        variants.append(variant)
        variants.sort { $0.layout < $1.layout }
    }

    var meanings: Set<Meaning> { Set(sequence.map(\.meaning)) }

    /// Writes the Kaitai type. Its parameter `layout` has the enum type `layoutEnum`.
    func write(to text: inout KaitaiText, layoutEnum: String) {
        let fields = sequence
        text.nested(id) { text in
            text.pair("doc", doc)
            text.pair("doc-ref", reference)
            text.nested("params") { text in
                text.element(id: "layout") { text in
                    text.line("type: u1")
                    text.pair("enum", layoutEnum)
                }
            }
            text.nested("seq") { text in
                for field in fields { write(field, among: fields, to: &text, layoutEnum: layoutEnum) }
            }
            text.nested("instances") { text in
                text.nested("len_size") { text in
                    text.line("doc: number of bytes in the length of a string")
                    let short = Set(variants.filter { $0.framing == .v2_3 }.map(\.layout))
                    if let condition = condition(short, layoutEnum) {
                        text.pair("value", "\(short.isEmpty ? "4" : "(\(condition)) ? 2 : 4")")
                    } else {
                        text.line("value: 2")
                    }
                }
            }
        }
    }

    private func write(_ field: Field, among fields: [Field], to text: inout KaitaiText, layoutEnum: String) {
        var id = KaitaiText.identifier(field.name)
        if fields.contains(where: { $0.name == field.name && $0.kind != field.kind }) {
            id += field.kind == .plain(.text) ? "_text" : "_integer"
        }
        text.element(id: id) { text in
            text.pair("-orig-id", field.name)
            switch field.kind {
            case .plain(.integer):
                text.line("type: s4")
                if field.meaning.numberNames != nil {
                    text.pair("enum", KaitaiEnum.id(of: field.meaning))
                } else if field.meaning.flagNames != nil {
                    text.pair("-bits", KaitaiEnum.id(of: field.meaning))
                }
            case .plain(.count(let limit)):
                text.line("type: s4")
                text.nested("valid") { text in
                    text.line("min: 0")
                    text.line("max: \(limit)")
                }
            case .plain(.value64): text.line("type: number_64(len_size)")
            case .plain(.value32): text.line("type: number_32(len_size)")
            case .plain(.text), .plain(.texts): text.line("type: text(len_size)")
            case .records: text.line("type: \(KaitaiGroup.recordType(field.name))(layout)")
            case .plain(let shape): preconditionFailure("this export does not support \(shape)")
            }
            if let count = field.count {
                text.line("repeat: expr")
                text.line("repeat-expr: \(KaitaiText.identifier(count))")
            } else if case .records = field.kind {
                text.line("repeat: eos")
            }
            let layouts = condition(field.layouts, layoutEnum)
            let values = field.conditions.map { expression($0, among: fields) }
            let all = [layouts.map { values.isEmpty ? $0 : "(\($0))" }].compactMap(\.self) + values
            if !all.isEmpty { text.pair("if", all.joined(separator: " and ")) }
            text.pair("doc", field.note)
        }
    }

    private func expression(_ condition: Condition, among fields: [Field]) -> String {
        let id = KaitaiText.identifier(condition.field)
        let meaning = fields.first { $0.name == condition.field }?.meaning ?? .plain
        let (relation, value) =
            switch condition.condition {
            case .equals(let value): ("==", value)
            case .differs(let value): ("!=", value)
            }
        if let name = meaning.name(of: Int64(value)) {
            return "\(id) \(relation) \(KaitaiEnum.id(of: meaning))::\(KaitaiText.identifier(name))"
        }
        return "\(id) \(relation) \(value)"
    }

    /// Returns a Kaitai expression that is true only for the given layouts; nil if `layouts` contains every layout.
    private func condition(_ layouts: Set<String>, _ layoutEnum: String) -> String? {
        guard variants.contains(where: { !layouts.contains($0.layout) }) else { return nil }
        let present = variants.filter { layouts.contains($0.layout) }.map(\.layout)
        let absent = variants.filter { !layouts.contains($0.layout) }.map(\.layout)
        func join(_ names: [String], _ relation: String, _ word: String) -> String {
            names.map { "layout \(relation) \(layoutEnum)::\(KaitaiText.identifier($0))" }.joined(separator: word)
        }
        return present.count <= absent.count ? join(present, "==", " or ") : join(absent, "!=", " and ")
    }

    /// Returns the name of the Kaitai type for the elements of a list: the singular of the list's name.
    static func recordType(_ list: String) -> String {
        let id = KaitaiText.identifier(list)
        return id.hasSuffix("s") ? String(id.dropLast()) : id
    }

    /// The fields of all layouts, merged into one list. The fields of each layout stay in wire order.
    private var sequence: [Field] {
        var sequence: [Field] = []
        for variant in variants {
            var fields: [Field] = []
            var count: String?
            KaitaiGroup.flatten(variant.fields, [], variant.layout, &count, into: &fields)
            var position = 0
            for field in fields {
                if let known = sequence[position...].firstIndex(where: { $0.isSame(as: field) }) {
                    sequence[known].layouts.insert(variant.layout)
                    position = known + 1
                } else {
                    sequence.insert(field, at: position)
                    position += 1
                }
            }
        }
        return sequence
    }

    private static func flatten(
        _ declarations: [FieldDeclaration], _ conditions: [Condition], _ layout: String, _ count: inout String?,
        into fields: inout [Field]
    ) {
        for declaration in declarations {
            var kind = Kind.plain(declaration.shape)
            var counted: String?
            switch declaration.shape {
            case .condition(let condition, let inner):
                let added = Condition(field: declaration.name, condition: condition)
                flatten(inner, conditions + [added], layout, &count, into: &fields)
                continue
            case .count: count = declaration.name
            case .texts, .integers: counted = count
            case .records(let isCounted, _):
                kind = .records(counted: isCounted)
                counted = isCounted ? count : nil
            default: break
            }
            fields.append(
                Field(
                    name: declaration.name, kind: kind, meaning: declaration.meaning, note: declaration.note,
                    count: counted, conditions: conditions, layouts: [layout]))
        }
    }
}

/// The Kaitai enums for fields whose values have names.
enum KaitaiEnum {
    static func id(of meaning: Meaning) -> String { KaitaiText.identifier("\(meaning)") }

    /// Returns the numeric values of an enum with their names. For flags, these are the values of the single bits.
    static func values(of meaning: Meaning) -> [(value: Int64, name: String)] {
        if let (base, names) = meaning.numberNames {
            return names.enumerated().map { (base + Int64($0), $1) }
        }
        guard let flags = meaning.flagNames else { return [] }
        var values = flags.nameOfAll.map { [(value: Int64(-1), name: $0)] } ?? []
        for (bit, name) in flags.names.enumerated() where !name.isEmpty { values.append((1 << Int64(bit), name)) }
        return values
    }
}
