import BINCapture
import BINFormats
import BINMessages
import BINWire

/// Writes captured packets as records, or only some of their fields.
struct RecordSink: PacketSink {
    let output = OutputBuffer(descriptor: -1, flushThreshold: 4096)
    private(set) var count = 0
    private(set) var interpreter: Interpreter
    private var description = PacketDescription()
    private let selection: [String]?
    /// For each selected name, its latest field and the depth of the record that has it.
    private var found: [(node: FieldNode, depth: Int)?]
    /// For each selected name, the member of the packet that is written if no field has that name.
    private let standIns: [StandIn?]
    private var time = CaptureTime(nanosecondsSinceEpoch: 0)

    /// The members of a packet that can be selected like fields.
    private enum StandIn: String {
        case time, message
    }

    /// The positions of the selected names that a packet has had, as bits.
    private(set) var seen: UInt64 = 0

    init(_ interpreter: Interpreter, selection: [String]?) {
        self.interpreter = interpreter
        self.selection = selection
        found = Array(repeating: nil, count: selection?.count ?? 0)
        // Alone, this name means the field of generic messages.
        standIns = selection == ["message"] ? [nil] : selection?.map(StandIn.init) ?? []
    }

    mutating func receive(_ bytes: RawSpan, _ header: PacketHeader, from origin: PacketOrigin) {
        interpreter.interpret(bytes, header, from: origin.source.address, into: &description)
        guard let selection else {
            PacketJSON(output, protectsLargeIntegers: false).packet(bytes, header, description, from: origin)
            return count += 1
        }
        if description.hasFailure {
            return note("\(origin.source) → \(origin.destination): \(description.failure?.description ?? "")")
        }
        time = origin.time
        select(selection, from: description.nodes, of: description.message, bytes)
        for packet in description.packets {
            select(selection, from: packet.description.nodes, of: packet.description.message, packet.bytes.span.bytes)
        }
    }

    mutating func refuse(
        _ bytes: RawSpan, _ framing: Framing?, _ error: WireError, streamOffset: UInt64, from origin: PacketOrigin
    ) {
        guard selection == nil else { return note("\(origin.source) → \(origin.destination): \(error)") }
        PacketJSON(output).refused(bytes, framing, error, from: origin)
        count += 1
    }

    mutating func notice(_ notice: CaptureNotice, from origin: PacketOrigin) {
        note("\(origin.source) → \(origin.destination): \(notice)")
    }

    mutating func note(_ sentence: String) {
        output.append(line: .object([("notice", .string(sentence))]))
        count += 1
    }

    private mutating func select(
        _ names: [String], from nodes: [FieldNode], of message: StaticString?, _ bytes: RawSpan
    ) {
        var depth = 0
        for node in nodes {
            if node.isField {
                for index in names.indices where node.name.equals(names[index]) {
                    found[index] = (node, depth)
                    seen |= 1 << index
                }
            } else if node.kind == .beginRecord {
                depth += 1
            } else if node.kind == .endRecord {
                endRecord(at: depth, of: message, bytes)
                depth -= 1
            }
        }
        endRecord(at: 0, of: message, bytes)
    }

    /// Writes a row if the record that ends completes one. Fields of the records around it count, too.
    private mutating func endRecord(at depth: Int, of message: StaticString?, _ bytes: RawSpan) {
        if found.indices.allSatisfy({ found[$0] != nil || standIns[$0] != nil }),
            found.contains(where: { $0?.depth == depth }) || depth == 0 && !standIns.contains(nil)
        {
            let values = FieldJSON(output)
            for index in found.indices {
                output.append(UInt8(ascii: index == 0 ? "[" : ","))
                seen |= 1 << index
                if let node = found[index]?.node {
                    values.value(node, bytes)
                } else if standIns[index] == .time {
                    output.append(seconds: time)
                } else if let message {
                    output.append(UInt8(ascii: "\""))
                    output.append(message)
                    output.append(UInt8(ascii: "\""))
                } else {
                    output.append("null" as StaticString)
                }
            }
            output.append("]\n" as StaticString)
            count += 1
        }
        for index in found.indices where found[index]?.depth == depth { found[index] = nil }
    }
}
