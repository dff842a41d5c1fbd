package import BINCapture
package import BINMessages
package import BINWire

/// Prints packets in readable form: one line per packet, optionally followed by all fields or all bytes.
package final class PacketText {
    package enum Detail {
        case line, fields, bytes
    }

    private let output: OutputBuffer
    private let terminal: Terminal
    private let detail: Detail
    private let text: FieldText
    private var columns: PacketColumns
    /// Lines wait for later ones, which widen their columns and tell the ids of their nodes.
    private var waiting: [PacketLine] = []
    /// The releases of the latest sender, and their text.
    private var sender = (releases: ReleaseSet.all, text: "\(ReleaseSet.all)")

    private static let waitingLimit = 4096

    package init(
        _ output: OutputBuffer, _ terminal: Terminal, _ detail: Detail, _ columns: PacketColumns = PacketColumns()
    ) {
        self.output = output
        self.terminal = terminal
        self.detail = detail
        self.columns = columns
        // Details are long anyway, so they come with all columns.
        if detail != .line { self.columns.width = nil }
        text = FieldText(output: output)
    }

    // MARK: Lines

    /// Learns the ids of nodes from a packet. Call it for every packet, also for those that are not printed.
    package func learn(_ description: PacketDescription, from origin: PacketOrigin) {
        columns.learn(description, from: origin)
    }

    /// Prints a packet. Lines without details appear with the next call of ``flush()``.
    package func packet(
        _ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription, from origin: PacketOrigin
    ) {
        add(PacketLine(bytes, header, description, from: origin))
        switch detail {
        case .line:
            for packet in description.packets {
                add(PacketLine(packet.bytes.span.bytes, packet.header, packet.description, from: origin))
            }
        case .fields: fields(bytes, header, description)
        case .bytes: HexListing(output: output, text: text).append(bytes, header, description)
        }
    }

    /// Prints bytes that break a framing rule.
    package func refused(_ bytes: RawSpan, _ framing: Framing?, _ error: WireError, from origin: PacketOrigin) {
        add(PacketLine(refused: bytes, error, from: origin))
        if detail == .bytes { HexListing(output: output, text: text).dump(bytes, 0..<bytes.byteCount, "") }
    }

    /// Prints a sentence between the packets, with its time in the same form.
    package func event(_ sentence: String, at time: CaptureTime) {
        flush()
        output.append(columns.text(of: time))
        output.append(line: sentence)
    }

    private func add(_ line: PacketLine) {
        waiting.append(line)
        if detail != .line || waiting.count == PacketText.waitingLimit { flush() }
    }

    /// Appends all waiting lines to the output buffer.
    package func flush() {
        waiting.forEach { columns.fit($0) }
        for line in waiting {
            for part in columns.parts(line) {
                output.append(terminal.begin(part.style))
                output.append(part.text)
                output.append(terminal.end(part.style))
            }
            output.append(UInt8(ascii: "\n"))
        }
        waiting.removeAll(keepingCapacity: true)
    }

    // MARK: Fields

    private func fields(_ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription) {
        if sender.releases != description.releases { sender = (description.releases, "\(description.releases)") }
        output.append("    framing " as StaticString)
        output.append(header.framing.description)
        output.append(", ", header.length)
        output.append(" bytes, type ", header.type)
        if header.hasVersion { output.append(", version ", header.version) }
        if let layout = description.layout { output.append(", layout " + layout) }
        output.append(", sender fits " as StaticString)
        output.append(sender.text)
        output.append(UInt8(ascii: "\n"))
        lines(description, bytes, depth: 0)
        self.routing(description, depth: 0)
        packets(description, depth: 0)
        if let trailing = description.trailing {
            indent(0)
            output.append("not decoded: \(trailing.count) bytes from offset \(trailing.lowerBound)\n")
            HexListing(output: output, text: text).dump(bytes, trailing, "    ")
        }
    }

    private func packets(_ description: PacketDescription, depth: Int) {
        for (index, packet) in description.packets.enumerated() {
            let bytes = packet.bytes.span.bytes
            indent(depth)
            output.append("packet \(index + 1): ")
            text.plain(bytes.extracting(Int(packet.header.capability.offset)..<packet.header.typeOffset))
            if let message = packet.description.message { output.append(" \(message)") }
            output.append(", \(packet.header.length) bytes, type \(packet.header.type)")
            output.append(", version \(packet.header.version), layout \(packet.description.layout ?? "unknown")\n")
            lines(packet.description, bytes, depth: depth + 1)
            routing(packet.description, depth: depth + 1)
        }
    }

    private func routing(_ description: PacketDescription, depth: Int) {
        if let routing = description.routing {
            indent(depth)
            output.append("routing: cluster ", routing.cluster)
            output.append(", node ", routing.source)
            if let cluster = routing.destinationCluster {
                output.append(" → cluster ", cluster)
            } else {
                output.append(" → node ", routing.destination)
            }
            output.append(UInt8(ascii: "\n"))
        }
    }

    /// Prints one line per field. Fields of lists and groups are indented.
    private func lines(_ description: PacketDescription, _ bytes: RawSpan, depth outerDepth: Int) {
        var depth = outerDepth
        // The number of elements printed so far, for each open list.
        var elements: [Int] = []
        var variable = Text()
        for (index, node) in description.nodes.enumerated() where node.form != .implied {
            switch node.kind {
            case .beginList, .beginRecords, .beginGroup:
                indent(depth)
                output.append(node.name)
                output.append(Self.isEnd(description.nodes, index + 1) ? ": none\n" : ":\n")
                depth += 1
                elements.append(0)
            case .endList, .endRecords, .endGroup:
                depth -= 1
                _ = elements.popLast()
            case .beginRecord:
                indent(depth)
                output.append("[\(elements.last ?? 0)]\n")
                if !elements.isEmpty { elements[elements.count - 1] += 1 }
                depth += 1
            case .endRecord: depth -= 1
            default:
                indent(depth)
                output.append(node.name)
                output.append(": " as StaticString)
                text.value(node, bytes)
                if let name = description.caseName(of: node) { output.append(" (\(name))") }
                output.append(UInt8(ascii: "\n"))
                if node.kind == .bytes, description.message == nil {
                    HexListing(output: output, text: text).dump(bytes, node.text.range, "    ")
                }
                switch node.meaning {
                case .variableName: variable = node.text
                case .variableValue: embedded(variable, node.text, bytes, description, depth)
                case .untypedVariables: variables(node, .untyped, bytes, description, depth)
                case .typedVariables: variables(node, .typed, bytes, description, depth)
                default: break
                }
            }
        }
    }

    private static func isEnd(_ nodes: [FieldNode], _ index: Int) -> Bool {
        index >= nodes.count || nodes[index].isEnd
    }

    /// Prints the packets that are stored in dialog variables.
    private func variables(
        _ node: FieldNode, _ form: DialogText.Form, _ bytes: RawSpan, _ description: PacketDescription, _ depth: Int
    ) {
        guard let value = try? node.text.bytes(in: bytes) else { return }
        for record in DialogText.records(keepingUnreadable: value, form) {
            embedded(record.name.span.bytes, record.value.span.bytes, description, depth)
        }
    }

    private func embedded(
        _ variable: Text, _ value: Text, _ bytes: RawSpan, _ description: PacketDescription, _ depth: Int
    ) {
        guard let name = try? variable.bytes(in: bytes), let value = try? value.bytes(in: bytes) else { return }
        embedded(name, value, description, depth)
    }

    private func embedded(_ variable: RawSpan, _ value: RawSpan, _ outer: PacketDescription, _ depth: Int) {
        guard
            let (header, inner) = Interpreter.embeddedPacket(
                inVariable: variable, value: value, releases: outer.releases)
        else { return }
        indent(depth + 1)
        text.plain(variable)
        output.append(": " as StaticString)
        text.plain(value.extracting(Int(header.capability.offset)..<header.typeOffset))
        output.append(" \(inner.message?.description ?? ""), version \(header.version)")
        output.append(", layout \(inner.layout ?? "unknown")\n")
        lines(inner, value, depth: depth + 2)
    }

    private func indent(_ depth: Int) { output.append(spaces: 4 * (depth + 1)) }
}
