import BINMessages

/// The display fields of the Wireshark dissector, one for each combination of field name and value type.
struct WiresharkFields {
    enum Kind: String {
        case integer, text, value64, id, bytes, list
    }

    struct Entry {
        /// The name of the field in display filters, without the prefix `opensips-bin.`.
        var key: String
        /// The name of the field in the declarations.
        var name: String
        var kind: Kind
        /// The description of the field in its first declaration.
        var note: String
        /// The interpretation of the field's values; nil if the declarations disagree.
        var meaning: Meaning?
    }

    /// The filter names that the dissector already uses for the header, the trailer and its own messages.
    static let reserved: Set<String> = [
        "framing", "magic", "length", "checksum", "undefined", "version", "capability", "type", "message", "layout",
        "releases", "routing", "undecoded", "trailing", "malformed", "undeclared",
    ]

    private(set) var entries: [Entry] = []

    init(_ catalogue: Catalogue) {
        for capability in catalogue.capabilities {
            for family in capability.families {
                for field in family.candidates.flatMap(\.fields).flatMap(\.flattened) {
                    guard let kind = WiresharkFields.kind(field) else { continue }
                    add(field.name, kind, field.meaning, field.note)
                }
            }
        }
        add("size", .integer, .plain, "number of bytes in the chunk")
        add("marker", .integer, .chunkMarker, "101010101, before the content of a chunk")
    }

    /// Returns the filter name of a declared field; nil if no field has this name and value type.
    func key(_ name: String, _ kind: Kind) -> String? { entries.first { $0.name == name && $0.kind == kind }?.key }

    /// Returns the value type of a declared field; nil if the declaration only contains other fields.
    static func kind(_ field: FieldDeclaration) -> Kind? {
        switch field.shape {
        case .integer, .value32, .count, .integers: .integer
        case .text, .texts: .text
        case .fixedText: field.meaning == .rawAddress ? .bytes : .text
        case .value64: field.meaning == .contactID ? .id : .value64
        case .rest: field.meaning == .chunks || field.meaning == .unsizedChunks ? .list : .bytes
        case .records, .group: .list
        case .condition, .textCondition, .remainder: nil
        }
    }

    private mutating func add(_ name: String, _ kind: Kind, _ meaning: Meaning, _ note: String) {
        if let place = entries.firstIndex(where: { $0.name == name && $0.kind == kind }) {
            if entries[place].meaning != meaning { entries[place].meaning = nil }
            return
        }
        let isTaken = WiresharkFields.reserved.contains(name) || entries.contains { $0.name == name }
        let key = isTaken ? "\(name)_\(kind.rawValue)" : name
        entries.append(Entry(key: key, name: name, kind: kind, note: note, meaning: meaning))
    }
}
