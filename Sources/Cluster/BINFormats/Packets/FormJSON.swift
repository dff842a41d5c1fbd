import BINMessages
import BINWire

/// Writes the optionals, lists, dictionaries and values of a schema as JSON. ``FieldJSON`` writes the structs inside.
struct FormJSON {
    let fields: FieldJSON
    let output: OutputBuffer
    let nodes: [FieldNode]

    /// Writes the value that begins at `index`, and moves `index` past it. A value that damage has cut off is null.
    func value(at index: inout Int, _ bytes: RawSpan) {
        guard hasValue(at: &index) else { return output.append("null" as StaticString) }
        let node = nodes[index]
        index += 1
        switch node.kind {
        case .beginGroup where node.form == .optional:
            output.append("null" as StaticString)
            index += 1
        case .beginGroup: fields.object(nodes, from: &index, bytes)
        case .beginList:
            sequence("[", "]", at: &index) { value(at: &$0, bytes) }
        case .beginRecords: dictionary(at: &index, bytes)
        default:
            guard let value = FormValue(node, bytes) else { return fields.value(node, bytes) }
            value.json.writeCompact(to: JSONWriter(output: output))
        }
    }

    /// Skips implied counts. Returns false at the end of the enclosing list or entry.
    private func hasValue(at index: inout Int) -> Bool {
        while index < nodes.count, nodes[index].form == .implied { index += 1 }
        return index < nodes.count && !nodes[index].isEnd
    }

    private func sequence(
        _ opening: StaticString, _ closing: StaticString, at index: inout Int, _ element: (inout Int) -> Void
    ) {
        output.append(opening)
        var isFirst = true
        while hasValue(at: &index) {
            if !exchange(&isFirst, with: false) { output.append(UInt8(ascii: ",")) }
            element(&index)
        }
        index += 1
        output.append(closing)
    }

    /// Writes an object if each key can be the name of a member, and otherwise a list of keys with their values.
    private func dictionary(at index: inout Int, _ bytes: RawSpan) {
        guard var names = memberNames(from: index, bytes)?.makeIterator() else {
            return sequence("[", "]", at: &index) { index in
                index += 1
                output.append("{\"key\":" as StaticString)
                value(at: &index, bytes)
                output.append(",\"value\":" as StaticString)
                value(at: &index, bytes)
                output.append(UInt8(ascii: "}"))
                index += 1
            }
        }
        sequence("{", "}", at: &index) { index in
            index += 2
            let name = names.next() ?? []
            JSONWriter(output: output).text(name.span.bytes)
            output.append(UInt8(ascii: ":"))
            value(at: &index, bytes)
            index += 1
        }
    }

    /// Returns the keys of the dictionary whose entries begin at `start`; nil unless all are distinct texts or integers.
    private func memberNames(from start: Int, _ bytes: RawSpan) -> [[UInt8]]? {
        var (names, depth) = ([[UInt8]](), 0)
        for index in start..<nodes.count where !nodes[index].isField {
            if depth == 0 {
                if nodes[index].isEnd { break }
                guard index + 1 < nodes.count, let name = memberName(nodes[index + 1], bytes) else { return nil }
                names.append(name)
            }
            depth += nodes[index].isEnd ? -1 : 1
        }
        return Set(names).count == names.count ? names : nil
    }

    private func memberName(_ key: FieldNode, _ bytes: RawSpan) -> [UInt8]? {
        if key.form == .uuid { return FormValue(key, bytes).map { Array($0.text().utf8) } }
        guard key.isField, key.form == .plain, [.plain, .bits, .boolean].contains(key.meaning) else { return nil }
        guard key.kind == .text else {
            return Array((key.isUnsigned ? "\(UInt64(bitPattern: key.value))" : "\(key.value)").utf8)
        }
        guard let text = try? key.text.bytes(in: bytes), text.isUTF8 else { return nil }
        return text.array
    }
}
