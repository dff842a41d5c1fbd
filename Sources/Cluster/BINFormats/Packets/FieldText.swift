package import BINCapture
package import BINMessages
import BINWire

/// Writes field values in readable form, with escapes that are safe for terminals.
package struct FieldText {
    package let output: OutputBuffer

    private let clock: WallClock

    package init(output: OutputBuffer, clock: WallClock = .local) { (self.output, self.clock) = (output, clock) }

    /// Longer texts are cut after this number of bytes.
    package static let longestText = 400

    package func value(_ node: FieldNode, _ bytes: RawSpan) {
        if let value = FormValue(node, bytes) { return output.append(value.text(by: clock)) }
        switch node.kind {
        case .integer, .value32, .value64, .count: number(node)
        case .text:
            guard let text = try? node.text.bytes(in: bytes) else { return }
            if node.meaning == .rawAddress, let address = RawAddress(text) {
                output.append("\(address.text) (address family \(address.family))")
            } else {
                quoted(text)
            }
        case .bytes:
            output.append(UInt64(node.length))
            output.append(" bytes" as StaticString)
        default: break
        }
    }

    private func number(_ node: FieldNode) {
        if node.meaning == .contactID {
            let value = UInt64(bitPattern: node.value)
            let parts = ContactID(value)
            output.append(value)
            output.append(" (contact ", parts.contactLabel)
            output.append(", record ", parts.recordLabel)
            output.append(", AoR hash ", parts.aorHash)
            output.append(UInt8(ascii: ")"))
            return
        }
        if node.isUnsigned { return output.append(UInt64(bitPattern: node.value)) }
        output.append(node.value)
        switch node.meaning {
        case .unixTime where node.value > 10:
            output.append(" (" as StaticString)
            output.append(clock.text(secondsSinceEpoch: node.value))
            output.append(UInt8(ascii: ")"))
        default:
            if let names = node.meaning.flagNames {
                let names = names.names(in: Int32(truncatingIfNeeded: node.value))
                if !names.isEmpty { output.append(" (\(names.joined(separator: " ")))") }
            } else if let name = node.meaning.name(of: node.value) {
                output.append(" (\(name))")
            }
        }
    }

    package func quoted(_ text: RawSpan) {
        output.append(UInt8(ascii: "\""))
        plain(text)
        output.append(UInt8(ascii: "\""))
    }

    /// Appends a text without quotes. Escapes control characters and invalid UTF-8, and shows at most `limit` bytes.
    package func plain(_ text: RawSpan, limit: Int = FieldText.longestText) {
        // Nearly all texts need no escape, and therefore no string.
        let isPlain = Self.isPlain(text, limit: limit)
        if isPlain { output.append(text) } else { output.append(String(printing: text, limit: limit)) }
    }

    private static func isPlain(_ text: RawSpan, limit: Int) -> Bool {
        text.byteCount <= limit && text.isPrintableASCII
    }

    /// Returns what ``plain(_:limit:)`` appends.
    static func shown(_ text: RawSpan) -> String {
        isPlain(text, limit: longestText) ? String(ascii: text) : String(printing: text, limit: longestText)
    }

    /// Returns the printable form of a value, cut after ``longestText`` bytes.
    static func shown(_ text: String) -> String {
        text.utf8.count <= longestText
            ? text.printable : String(printing: text.wireBytes.span.bytes, limit: longestText)
    }
}
