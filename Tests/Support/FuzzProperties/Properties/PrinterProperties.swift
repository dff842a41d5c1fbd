import BINCapture
import BINFormats
import BINMessages
import BINWire

extension FuzzProperty {
    /// Text output is valid UTF-8 without control characters for a terminal, at every level of detail.
    static let text = FuzzProperty("text", largestInput: 4096, inputs: PacketInputs(fixed: nil)) {
        input throws(Violation) in
        try forEachDescription(input, requireText)
        PacketText(OutputBuffer(descriptor: -1, flushThreshold: 1 << 12), Terminal(hasColour: false), .bytes)
            .refused(input, nil, WireError(.badMagic, at: 0), from: Printed.origin)
    }

    static func requireText(_ packet: RawSpan, _ header: PacketHeader, _ description: PacketDescription)
        throws(Violation)
    {
        let output = OutputBuffer(descriptor: -1, flushThreshold: 1 << 12)
        let terminal = Terminal(hasColour: false)
        for detail in [PacketText.Detail.line, .fields, .bytes] {
            output.truncate(to: 0)
            let text = PacketText(output, terminal, detail, PacketColumns(width: detail == .line ? 80 : nil))
            text.packet(packet, header, description, from: Printed.origin)
            text.flush()
            let lines = output.string
            try require(lines.utf8.last == UInt8(ascii: "\n"), "a line without an end")
            if detail == .line {
                let count = lines.utf8.count { $0 == UInt8(ascii: "\n") }
                try require(count == 1 + description.packets.count, "not one line per packet")
            }
            try requirePrintable(lines)
        }
    }

    static func requirePrintable(_ text: String) throws(Violation) {
        for scalar in text.unicodeScalars where Printed.steers(scalar) {
            throw Violation("U+\(String(scalar.value, radix: 16)) for a terminal")
        }
    }

    /// JSON output is valid, and converts back to a packet with the same bytes.
    static let json = FuzzProperty("json", largestInput: 4096, inputs: PacketInputs(fixed: nil)) {
        input throws(Violation) in
        try forEachDescription(input) { packet, header, description throws(Violation) in
            try requireJSON(packet, header, description, in: .declared)
        }
    }

    static func requireJSON(
        _ packet: RawSpan, _ header: PacketHeader, _ description: PacketDescription, in catalogue: Catalogue
    ) throws(Violation) {
        let output = OutputBuffer(descriptor: -1, flushThreshold: 1 << 12)
        PacketJSON(output).packet(packet, header, description, from: Printed.origin)
        let value: JSONValue
        do throws(JSONError) {
            value = try JSONParser.parse(Array(output.string.utf8))
        } catch {
            throw Violation("invalid JSON: \(error) in \(output.string.prefix(2000))")
        }
        try require((value["error"] != nil) == (description.failure != nil), "what was refused must say so")
        guard description.failure == nil else { return }
        let composed: PacketComposer.Composed
        do throws(PacketComposer.Failure) {
            composed = try PacketComposer(catalogue).compose(value)
        } catch {
            throw Violation("\(error): \(output.string.prefix(2000))")
        }
        try require(
            Printed.isSame(composed.bytes, packet, header, description),
            "other bytes from \(output.string.prefix(2000))")
    }

    /// JSON that is read and written again yields the same value. JSON that describes a packet is converted or refused.
    /// Both readers agree on key-values, which are a subset of JSON.
    static let jsonInput = FuzzProperty(
        "json-input", largestInput: 2048, inputs: JSONInputs(examples: Printed.examples)
    ) { input throws(Violation) in
        let values = KeyValues(input)
        let value: JSONValue
        do throws(JSONError) {
            value = try JSONParser.parse(input.array)
        } catch {
            try require(error.offset <= input.byteCount, "refused at \(error.offset)")
            let hasTwins = values.map { Set($0.entries.map(\.key)).count < $0.entries.count } ?? false
            try require(
                values == nil || values?.entries.isEmpty == true || hasTwins, "key-values that are not JSON: \(error)")
            return
        }
        if let values, input.byteCount > 0 {
            guard case .object(let members) = value else { throw Violation("key-values that are not an object") }
            try require(
                members.count == values.entries.count, "\(members.count) members, \(values.entries.count) values")
            for (member, entry) in zip(members, values.entries) {
                let isSame: Bool
                switch entry.value {
                case .string(let string): isSame = member.value == .string(string)
                case .integer(let number): isSame = member.value.integer == Int64(number)
                }
                try require(
                    isSame && member.name.utf8.elementsEqual(entry.key.utf8), "\(entry.key) is read differently")
            }
        }
        let output = OutputBuffer(descriptor: -1, flushThreshold: 1 << 12)
        value.writeCompact(to: JSONWriter(output: output))
        let again = try? JSONParser.parse(Array(output.string.utf8))
        try require(again == value, "written and read again it is something else: \(output.string.prefix(500))")
        if let composed = try? PacketComposer().compose(value) {
            let isPacket = (try? PacketHeader(datagram: composed.bytes.span.bytes, framing: composed.framing)) != nil
            try require(isPacket, "the composed packet is invalid")
        }
    }

    /// Calls `body` with each packet of an input of ``PacketInputs`` and its description.
    private static func forEachDescription(
        _ input: RawSpan, _ body: (RawSpan, PacketHeader, PacketDescription) throws(Violation) -> Void
    ) throws(Violation) {
        var interpreter = Interpreter(release: nil, showing: .declared)
        var description = PacketDescription()
        try forEachPacket(input) { packet, header throws(Violation) in
            interpreter.interpret(packet, header, from: IPAddress(ipv6High: 0, low: 1), into: &description)
            try body(packet, header, description)
        }
    }
}

private enum Printed {
    static let origin = PacketOrigin(
        time: CaptureTime(nanosecondsSinceEpoch: 1_795_345_922_172_052_000), transport: .tcp,
        source: IPEndpoint(IPAddress(192, 0, 2, 1), port: 40_001),
        destination: IPEndpoint(IPAddress(192, 0, 2, 2), port: 5555))

    /// Whether a character is a control character other than a line feed, or changes the writing direction.
    static func steers(_ scalar: Unicode.Scalar) -> Bool {
        // Nearly all characters are printable ASCII, and looking up properties is slow.
        if (0x20..<0x7F).contains(scalar.value) || scalar == "\n" { return false }
        return switch scalar.properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate: true
        default: false
        }
    }

    /// Returns whether a packet composed from JSON equals the printed packet. JSON lacks the undefined bytes of 2.2, an
    /// empty last string that 2.2 omits, and the compressed form of an envelope.
    static func isSame(
        _ composed: [UInt8], _ packet: RawSpan, _ header: PacketHeader, _ description: PacketDescription
    ) -> Bool {
        let original = packet.array
        guard header.framing == .v2_2 else { return composed == original }
        guard composed.count == original.count || composed.count == original.count + 4 else { return false }
        return composed[header.bodyOffset..<original.count] == original[header.bodyOffset...]
    }

    static let examples: [[UInt8]] =
        (FillValues.examples(.keyValues) + [
            "{\"a\":\"\\u00e4\\ud83d\\ude00\\n\",\"b\":-2147483648}", "[1,2.5e3,true,false,null,{\"hex\":\"00ff\"}]",
            """
            {"capability":"usrloc-contact-repl","type":5,"version":5,"layout":"U-K","framing":"2.3","fields":{"domain":"location",\
            "aor":"bob"},"routing":{"cluster":1,"source":1,"destination":2},"time":1.5,"source":"[::1]:5555"}
            """,
            """
            {"capability":"clusterer-internal","type":1,"version":1,"framing":"2.3","fields":{"clusterId":1,"sourceNodeId":2,\
            "timestamp":5},"destination":"127.0.0.1:5555"}
            """,
        ]).map { Array($0.utf8) }
}
