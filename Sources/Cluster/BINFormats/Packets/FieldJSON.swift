package import BINMessages
import BINWire

/// Writes the fields of a packet as one JSON object. A field is decoded only if its exact bytes can be restored from
/// the JSON. Otherwise, its text is written unchanged.
package struct FieldJSON {
    private let json: JSONWriter
    private let output: OutputBuffer
    /// The OpenSIPS releases that the sender may run. They determine the layout of packets inside dialog variables.
    package var releases = ReleaseSet.all
    /// Whether integers beyond 2⁵³ are written so that they outlast tools that round them, such as jq 1.6. A field
    /// then also comes as a text, whose name ends with `Text`. An integer without such a name has quotes.
    var protectsLargeIntegers = false

    package init(_ output: OutputBuffer) {
        self.output = output
        json = JSONWriter(output: output)
    }

    package func object(_ nodes: [FieldNode], _ bytes: RawSpan) {
        var index = 0
        object(nodes, from: &index, bytes)
    }

    /// Writes the fields from `start` to the end of their group, and moves `start` past that end.
    func object(_ nodes: [FieldNode], from start: inout Int, _ bytes: RawSpan) {
        output.append(UInt8(ascii: "{"))
        var (index, depth) = (start, 0)
        var needsComma = false
        var isInList = false
        var variable = Text()
        members: while index < nodes.count {
            let node = nodes[index]
            index += 1
            // Most fields are simple. Comparisons find them faster than the jump tables of the switches.
            if !isInList, node.isSimple {
                name(node.name, &needsComma)
                if node.kind == .value64 {
                    member64(node, among: nodes)
                } else if node.kind != .text {
                    output.append(node.value)
                } else if let text = try? node.text.bytes(in: bytes) {
                    json.text(text)
                }
                needsComma = true
                continue
            }
            if node.form != .plain {
                if node.form == .implied { continue }
                name(node.name, &needsComma)
                var end = index - 1
                FormJSON(fields: self, output: output, nodes: nodes).value(at: &end, bytes)
                (index, needsComma) = (end, true)
                continue
            }
            switch node.kind {
            case .integer, .text, .value64, .value32, .count, .bytes:
                if node.meaning == .chunkMarker { continue }
                if isInList {
                    comma(&needsComma)
                } else {
                    name(node.name, &needsComma)
                }
                if node.meaning == .variableName { variable = node.text }
                if node.kind == .value64, !isInList {
                    member64(node, among: nodes)
                } else if node.meaning != .variableValue || !embedded(variable, node.text, bytes) {
                    value(node, bytes)
                }
                needsComma = true
            case .beginList, .beginRecords:
                name(node.name, &needsComma)
                output.append(UInt8(ascii: "["))
                needsComma = false
                isInList = node.kind == .beginList
            case .endList, .endRecords:
                output.append(UInt8(ascii: "]"))
                needsComma = true
                isInList = false
            case .beginRecord:
                depth += 1
                comma(&needsComma)
                output.append(UInt8(ascii: "{"))
                needsComma = false
            case .beginGroup:
                depth += 1
                name(node.name, &needsComma)
                output.append(UInt8(ascii: "{"))
                needsComma = false
            case .endRecord, .endGroup:
                if depth == 0 { break members }
                depth -= 1
                output.append(UInt8(ascii: "}"))
                needsComma = true
            }
        }
        start = index
        output.append(UInt8(ascii: "}"))
    }

    private func member64(_ node: FieldNode, among nodes: [FieldNode]) {
        guard protectsLargeIntegers, node.exceedsDouble else { return digits(node) }
        // Only users' messages can have a field with the name of the text, so the frequent ids skip the search.
        let isNameTaken = node.meaning != .contactID && nodes.contains { $0.name.equals("\(node.name)Text") }
        guard !isNameTaken else { return quotedDigits(node) }
        digits(node)
        appendText(of: node)
    }

    private func digits(_ node: FieldNode) {
        if node.isUnsigned { output.append(UInt64(bitPattern: node.value)) } else { output.append(node.value) }
    }

    private func quotedDigits(_ node: FieldNode) {
        output.append(UInt8(ascii: "\""))
        digits(node)
        output.append(UInt8(ascii: "\""))
    }

    /// Writes a further member with the digits of an integer, if a `Double` cannot hold it.
    func appendText(of node: FieldNode) { if node.exceedsDouble { appendDigitsAsText(of: node) } }

    func appendDigitsAsText(of node: FieldNode) {
        output.append(",\"" as StaticString)
        output.append(node.name)
        output.append("Text\":" as StaticString)
        quotedDigits(node)
    }

    private func comma(_ needsComma: inout Bool) {
        if needsComma { output.append(UInt8(ascii: ",")) }
        needsComma = false
    }

    @inline(__always)
    private func name(_ name: StaticString, _ needsComma: inout Bool) {
        output.append(member: name, afterComma: needsComma)
        needsComma = false
    }

    package func value(_ node: FieldNode, _ bytes: RawSpan) {
        switch node.kind {
        case .integer, .value32, .count:
            if let names = node.meaning.flagNames {
                flags(Int32(truncatingIfNeeded: node.value), names)
            } else {
                output.append(node.value)
            }
        case .value64:
            if protectsLargeIntegers, node.exceedsDouble { quotedDigits(node) } else { digits(node) }
        case .text:
            if let text = try? node.text.bytes(in: bytes) { self.text(text, node.meaning) }
        case .bytes:
            if let text = try? node.text.bytes(in: bytes) { json.hex(text) }
        default:
            break
        }
    }

    private func text(_ text: RawSpan, _ meaning: Meaning) {
        switch meaning {
        case .keyValues: keyValues(text)
        case .flagNames: flagNames(text)
        case .rawAddress: address(text)
        case .untypedVariables: variables(text, .untyped)
        case .typedVariables: variables(text, .typed)
        case .untypedProfiles: profiles(text, .untyped)
        case .typedProfiles: profiles(text, .typed)
        default: json.text(text)
        }
    }

    /// Writes an object if that converts back to the same bytes, and otherwise a text.
    private func keyValues(_ text: RawSpan) {
        guard !text.isEmpty else { return output.append("{}" as StaticString) }
        // An object with this key stands for bytes.
        guard !text.extracting(first: 7).isEqual("{\"hex\":") else { return json.text(text) }
        if KeyValues.isNormal(text) { return output.append(text) }
        guard KeyValues(text)?.text.utf8.elementsEqual(text.array) == true,
            let object = try? JSONParser.parse(text.array)
        else { return json.text(text) }
        output.append(object.text)
    }

    private func address(_ text: RawSpan) {
        guard let address = RawAddress(text) else { return json.text(text) }
        output.append("{\"family\":" as StaticString)
        output.append(UInt64(address.family))
        output.append(",\"length\":" as StaticString)
        output.append(UInt64(address.length))
        output.append(",\"address\":\"" as StaticString)
        output.append(address.text)
        output.append(UInt8(ascii: "\""))
        if address.unused.contains(where: { $0 != 0 }) {
            output.append(",\"unused\":" as StaticString)
            json.hex(Array(address.unused).span.bytes)
        }
        output.append(UInt8(ascii: "}"))
    }

    private func flags(_ value: Int32, _ names: FlagNames) {
        output.append(UInt8(ascii: "["))
        var needsComma = false
        names.forEachName(in: value) { name in
            comma(&needsComma)
            json.string(name)
            needsComma = true
        }
        output.append(UInt8(ascii: "]"))
    }

    /// Writes names that are separated by single spaces as a list, and any other text unchanged.
    private func flagNames(_ text: RawSpan) {
        if text.isEmpty { return output.append("[]" as StaticString) }
        guard text.needsNoEscapeInJSON || text.isUTF8, text.isWordList else { return json.text(text) }
        output.append(UInt8(ascii: "["))
        var start = 0
        while start < text.byteCount {
            let space = (start..<text.byteCount).first { text.uint8(uncheckedAt: $0) == UInt8(ascii: " ") }
            let end = space ?? text.byteCount
            if start > 0 { output.append(UInt8(ascii: ",")) }
            json.text(text.extracting(start..<end))
            start = end + 1
        }
        output.append(UInt8(ascii: "]"))
    }

    private func variables(_ text: RawSpan, _ form: DialogText.Form) {
        guard let records = DialogText.records(text, form) else { return json.text(text) }
        list(records) { record in
            output.append("\"name\":" as StaticString)
            bytes(record.name)
            if form == .typed {
                output.append(",\"type\":" as StaticString)
                output.append(UInt64(record.type))
            }
            output.append(",\"value\":" as StaticString)
            if let number = record.number {
                output.append(Int64(number))
            } else if !embedded(record.name.span.bytes, record.value.span.bytes) {
                bytes(record.value)
            }
        }
    }

    /// If a dialog variable contains a packet, writes it as an object and returns true.
    private func embedded(_ variable: Text, _ value: Text, _ bytes: RawSpan) -> Bool {
        guard let name = try? variable.bytes(in: bytes), let value = try? value.bytes(in: bytes) else { return false }
        return embedded(name, value)
    }

    private func embedded(_ variable: RawSpan, _ value: RawSpan) -> Bool {
        guard
            let (header, description) = Interpreter.embeddedPacket(
                inVariable: variable, value: value, releases: releases)
        else { return false }
        output.append("{\"capability\":" as StaticString)
        json.text(value.extracting(Int(header.capability.offset)..<header.typeOffset))
        output.append(",\"type\":" as StaticString)
        output.append(Int64(header.type))
        output.append(",\"version\":" as StaticString)
        output.append(Int64(header.version))
        output.append(",\"message\":" as StaticString)
        json.string(description.message?.description ?? "")
        output.append(",\"layout\":" as StaticString)
        json.string(description.layout ?? "")
        output.append(",\"fields\":" as StaticString)
        object(description.nodes, value)
        output.append(UInt8(ascii: "}"))
        return true
    }

    private func profiles(_ text: RawSpan, _ form: DialogText.Form) {
        guard let records = DialogText.records(text, form), records.allSatisfy({ $0.type == 1 }) else {
            return json.text(text)
        }
        list(records) { record in
            let (name, suffix) = DialogProfile.split(record.name)
            output.append("\"name\":" as StaticString)
            bytes(name)
            output.append(",\"suffix\":" as StaticString)
            json.string(suffix)
            output.append(",\"value\":" as StaticString)
            bytes(record.value)
        }
    }

    private func list(_ records: [DialogText.Record], _ body: (DialogText.Record) -> Void) {
        output.append(UInt8(ascii: "["))
        for (index, record) in records.enumerated() {
            if index > 0 { output.append(UInt8(ascii: ",")) }
            output.append(UInt8(ascii: "{"))
            body(record)
            output.append(UInt8(ascii: "}"))
        }
        output.append(UInt8(ascii: "]"))
    }

    private func bytes(_ array: [UInt8]) { json.text(array.span.bytes) }
}

extension FieldNode {
    fileprivate var exceedsDouble: Bool { (isUnsigned ? UInt64(bitPattern: value) : value.magnitude) >= 1 << 53 }

    /// Whether the field is one of the frequent texts and numbers whose meaning does not change their JSON.
    @inline(__always)
    fileprivate var isSimple: Bool {
        guard isField, kind != .bytes, form == .plain else { return false }
        return switch meaning {
        case .plain, .unixTime, .q, .socket, .uri, .addressOfRecord, .matchMode: true
        default: false
        }
    }
}
