package import BINMessages
package import BINWire

/// Prints the bytes of a packet in hexadecimal, with the name and value of each field.
package struct HexListing {
    package let output: OutputBuffer
    package let text: FieldText

    private static let bytesPerLine = 16

    package func append(_ bytes: RawSpan, _ header: PacketHeader, _ description: PacketDescription) {
        self.header(bytes, header)
        var depth = 0
        for node in description.nodes {
            switch node.kind {
            case .beginRecords, .beginList, .beginGroup: depth += 1
            case .endRecords, .endList, .endGroup: depth -= 1
            case .beginRecord, .endRecord: break
            default:
                let start = Int(node.offset)
                rows(bytes, start..<(start + Int(node.length)), depth: depth) {
                    output.append(node.name)
                    output.append(" " as StaticString)
                    text.value(node, bytes)
                }
            }
        }
        if let trailing = description.trailing {
            rows(bytes, trailing, depth: 0) { output.append("not decoded" as StaticString) }
        }
        if let routing = description.routing { trailer(bytes, header, routing) }
        for (index, packet) in description.packets.enumerated() {
            output.append("  packet \(index + 1) inside, inflated\n")
            append(packet.bytes.span.bytes, packet.header, packet.description)
        }
    }

    private func header(_ bytes: RawSpan, _ header: PacketHeader) {
        let capabilityLength = "capability length \(header.capability.length)"
        let fields: [(end: Int, label: String)] =
            switch header.framing {
            case .v2_1: [(8, "checksum"), (12, capabilityLength)]
            case .v2_2:
                [
                    (6, "length \(header.length)"), (8, "undefined"), (10, "version \(header.version)"),
                    (12, "undefined"), (16, capabilityLength),
                ]
            case .v2_3: [(8, "length \(header.length)"), (10, "version \(header.version)"), (12, capabilityLength)]
            }
        var start = 0
        for (end, label) in [(4, "magic")] + fields {
            rows(bytes, start..<end, depth: 0) { output.append(label) }
            start = end
        }
        rows(bytes, Int(header.capability.offset)..<header.typeOffset, depth: 0) {
            output.append("capability " as StaticString)
            text.quoted(bytes.extracting(Int(header.capability.offset)..<header.typeOffset))
        }
        rows(bytes, header.typeOffset..<header.bodyOffset, depth: 0) { output.append("type \(header.type)") }
    }

    private func trailer(_ bytes: RawSpan, _ header: PacketHeader, _ routing: Routing) {
        var offset = header.length - routing.size
        func row(_ name: String, _ value: Int32) {
            rows(bytes, offset..<(offset + 4), depth: 0) { output.append("\(name) \(value)") }
            offset += 4
        }
        row("trailer: cluster", routing.cluster)
        if let cluster = routing.destinationCluster { row("trailer: destination cluster", cluster) }
        row("trailer: source node", routing.source)
        row("trailer: destination node", routing.destination)
    }

    /// Appends the hexadecimal lines of bytes that do not belong to a field.
    package func dump(_ bytes: RawSpan, _ range: Range<Int>, _ indent: StaticString) {
        output.append(indent)
        rows(bytes, range, depth: 0) {}
    }

    /// Appends the hexadecimal lines of one field. `label` appends the field's name and value to the first line.
    private func rows(_ bytes: RawSpan, _ range: Range<Int>, depth: Int, _ label: () -> Void) {
        var offset = range.lowerBound
        repeat {
            let end = min(offset + HexListing.bytesPerLine, range.upperBound)
            output.append("    " as StaticString)
            let digits = String(offset, radix: 16)
            for _ in 0..<max(0, 5 - digits.count) { output.append(UInt8(ascii: "0")) }
            output.append(digits)
            output.append(UInt8(ascii: " "))
            for index in offset..<(offset + HexListing.bytesPerLine) {
                if index < end {
                    output.append(UInt8(ascii: " "))
                    output.appendHex(bytes.extracting(index..<(index + 1)))
                } else {
                    output.append("   " as StaticString)
                }
            }
            if offset == range.lowerBound {
                output.append("  " as StaticString)
                for _ in 0..<depth { output.append("  " as StaticString) }
                label()
            }
            output.append(UInt8(ascii: "\n"))
            offset = end
        } while offset < range.upperBound
    }
}
