import BINMessages
import BINWire

/// Returns the description of a packet by a new interpreter.
func describe(_ packet: [UInt8], _ framing: Framing, release: Release? = nil) throws -> PacketDescription {
    var interpreter = Interpreter(release: release)
    var description = PacketDescription()
    let header = try PacketHeader(datagram: packet.span.bytes, framing: framing)
    interpreter.interpret(packet.span.bytes, header, from: .unspecified, into: &description)
    return description
}

/// Returns `name=value` for every field in order, with texts in quotes.
func fields(_ description: PacketDescription, _ packet: [UInt8]) -> [String] {
    description.nodes.filter(\.isField).map { node in
        switch node.kind {
        case .text, .bytes:
            let start = Int(node.text.offset)
            let text = String(decoding: packet[start..<(start + Int(node.text.length))], as: UTF8.self)
            return "\(node.name)=\"\(text)\""
        default: return "\(node.name)=\(node.value)"
        }
    }
}
