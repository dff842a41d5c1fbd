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
            output.append(" (contact \(parts.contactLabel), record \(parts.recordLabel), AoR hash \(parts.aorHash))")
            return
        }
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
        let shown = text.byteCount > limit ? text.extracting(0..<limit) : text
        if let string = shown.validatedString(), !string.unicodeScalars.contains(where: \.isUnsafe) {
            output.append(string)
        } else {
            shown.withUnsafeBytes { bytes in
                for byte in bytes {
                    switch byte {
                    case 0x20..<0x7F: output.append(byte)
                    case 0x0A: output.append("\\n" as StaticString)
                    case 0x0D: output.append("\\r" as StaticString)
                    case 0x09: output.append("\\t" as StaticString)
                    default:
                        output.append("\\x" as StaticString)
                        output.appendHex(byte)
                    }
                }
            }
        }
        if text.byteCount > shown.byteCount { output.append("… (\(text.byteCount) bytes)") }
    }

    /// Returns `text` with control characters escaped, as in ``plain(_:limit:)``.
    package static func escaped(_ text: String) -> String {
        if text.utf8.count <= longestText, text.utf8.allSatisfy({ (0x20..<0x7F).contains($0) }) { return text }
        let output = OutputBuffer(descriptor: -1, flushThreshold: 256)
        FieldText(output: output).plain(Array(text.utf8).span.bytes)
        return output.string
    }
}
