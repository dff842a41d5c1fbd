import BINCapture
package import BINMessages
import BINReplica
import BINWire

/// A contact or dialog for output, with the same fields as in `inspect --json`.
package struct ListedRecord: Sendable {
    /// The buffer that contains the texts of ``fields``.
    package var bytes: [UInt8] = []
    package var fields: [FieldNode] = []
    /// The node that sent the last change of the record; nil if unknown.
    package var node: String?
    /// The nodes that have the record; empty if only one node was asked.
    package var holders: [String] = []
    /// The names of the fields whose values the source does not tell.
    package var unknown: Set<String> = []
    /// The compact form of the JSON object from which the record was parsed, if any. It is printed unchanged.
    package var json: [UInt8]?

    package init(bytes: [UInt8] = [], fields: [FieldNode] = [], node: String? = nil) {
        self.bytes = bytes
        self.fields = fields
        self.node = node
    }

    package mutating func append(_ name: StaticString, _ text: String, _ meaning: Meaning = .plain) {
        let start = bytes.count
        bytes += text.wireBytes
        fields.append(FieldNode(.text, name, meaning, text: Text(start..<bytes.count)))
    }

    package mutating func append(_ name: StaticString, _ number: Int64, _ meaning: Meaning = .plain) {
        fields.append(FieldNode(meaning == .contactID ? .value64 : .integer, name, meaning, value: number))
    }

    /// - Parameter protectsID: whether an id beyond 2⁵³ also comes as a text, whose name ends with `Text`.
    package func writeObject(to output: OutputBuffer, protectsID: Bool = false) {
        let values = FieldJSON(output)
        defer { output.append(UInt8(ascii: "}")) }
        if let json {
            output.append(json.span.bytes.extracting(droppingLast: 1))
            if protectsID, let id { values.appendText(of: id) }
            return
        }
        let source = bytes.span.bytes
        output.append(UInt8(ascii: "{"))
        for (index, field) in fields.enumerated() {
            output.append(member: field.name, afterComma: index > 0)
            if isKnown(field) { values.value(field, source) } else { output.append("null" as StaticString) }
        }
        if protectsID, let id { values.appendText(of: id) }
        if let node {
            output.append(",\"node\":" as StaticString)
            write(node: node, to: output)
        }
        if !holders.isEmpty {
            output.append(",\"on\":[" as StaticString)
            for (index, holder) in holders.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                write(node: holder, to: output)
            }
            output.append(UInt8(ascii: "]"))
        }
    }

    private var id: FieldNode? { fields.first { $0.meaning == .contactID && isKnown($0) } }

    private func write(node: String, to output: OutputBuffer) {
        if let id = Int64(node) { output.append(id) } else { JSONWriter(output: output).string(node) }
    }

    private func field(_ name: String) -> FieldNode? {
        name.withBytes { name in fields.first { name.isEqual($0.name) } }
    }

    private func isKnown(_ field: FieldNode) -> Bool { unknown.isEmpty || !unknown.contains(field.name.description) }

    /// The fields as JSON, in the form that stores keep.
    package var storedText: String {
        let output = OutputBuffer(descriptor: -1, flushThreshold: 1024)
        writeObject(to: output)
        return output.string
    }

    /// The record as JSON. An id can exceed 2⁵³, so it also comes as a text, whose name ends with `Text`.
    package var object: JSONValue {
        guard let id else { return .verbatim(storedText) }
        let output = OutputBuffer(descriptor: -1, flushThreshold: 1024)
        writeObject(to: output)
        output.truncate(to: output.count - 1)
        FieldJSON(output).appendDigitsAsText(of: id)
        output.append(UInt8(ascii: "}"))
        return .verbatim(output.string)
    }

    /// Returns the value of a field as JSON; null if the record does not have the field.
    package func json(of name: String) -> JSONValue {
        guard let field = field(name), isKnown(field) else { return .null }
        let output = OutputBuffer(descriptor: -1, flushThreshold: 512)
        FieldJSON(output).value(field, bytes.span.bytes)
        return .verbatim(output.string)
    }

    /// Returns the value of a field as a table cell; `-` if the record does not have the field.
    package func cell(_ name: String) -> String {
        if name == "node" { return node ?? "-" }
        if name == "on" { return holders.joined(separator: ", ") }
        guard let field = field(name), isKnown(field) else { return "-" }
        guard field.kind == .text else { return Self.cell(ofNumber: field) }
        let source = bytes.span.bytes
        guard let text = try? field.text.bytes(in: source), !text.isEmpty else { return "-" }
        return text.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
    }

    private static func cell(ofNumber field: FieldNode) -> String {
        if field.meaning == .unixTime {
            if field.value > 10 { return WallClock.local.text(secondsSinceEpoch: field.value) }
            return field.value == 0 ? "never" : "deleted"
        }
        return field.meaning.name(of: field.value) ?? String(field.value)
    }

    /// Appends a row with the same cells as ``cell(_:)``. Texts are copied as bytes, which is faster than making strings.
    package func appendRow(_ names: [String], to table: inout TextTable) {
        let source = bytes.span.bytes
        for name in names {
            guard name != "node", name != "on", let field = field(name), isKnown(field) else {
                table.append(cell: cell(name))
                continue
            }
            if field.kind != .text {
                table.append(cell: Self.cell(ofNumber: field))
            } else if let text = try? field.text.bytes(in: source), !text.isEmpty {
                table.append(cell: text)
            } else {
                table.append(cell: "-")
            }
        }
        table.endRow()
    }

    /// Whether the key/values, the variables or the profiles have a part that cannot be read. It is printed as it came.
    package var hasUnreadableText: Bool {
        let source = bytes.span.bytes
        for field in fields where field.kind == .text && !field.text.isEmpty {
            guard let text = try? field.text.bytes(in: source) else { return true }
            switch field.meaning {
            case .keyValues where !KeyValues.isReadable(text): return true
            case .typedVariables where DialogText.records(inAnyForm: text.array) == nil: return true
            case .typedProfiles where ProfileLink.links(in: text.array) == nil: return true
            default: continue
            }
        }
        return false
    }

    /// Returns the value of a numeric field; nil if the record does not have the field.
    package func number(_ name: String) -> Int64? { field(name)?.value }
}

extension ListedRecord {
    package init(_ contact: Contact, node: String?) {
        var insert = ContactInsert()
        insert.record = contact.record
        let layout = ReplicationLayouts.contact(withFlagBits: contact.record.branchFlags != 0)
        bytes = contact.texts.bytes
        var lister = FieldLister(source: bytes, capacity: 24)
        try? insert.fields(&lister, in: layout)
        // Leaves out the match fields, which only tell a receiver how to find the contact.
        fields = lister.finish()
        while let last = fields.last, last.name.withUTF8Buffer({ $0.starts(with: "match".utf8) }) {
            fields.removeLast()
        }
        self.node = node
    }
}

extension StaticString {
    /// Compares a name without making a string of it.
    package func equals(_ text: String) -> Bool { text.withBytes { $0.isEqual(self) } }
}
