import BINMessages
import BINWire

/// Writes JSON strings into an ``OutputBuffer``.
package struct JSONWriter {
    package let output: OutputBuffer

    package init(output: OutputBuffer) { self.output = output }

    package func string(_ text: String) { text.withBytes { self.text($0) } }

    /// Writes a text from a packet: as a string, or as `{"hex": …}` if it is not UTF-8.
    package func text(_ bytes: RawSpan) {
        if bytes.needsNoEscapeInJSON {
            output.append(quoted: bytes)
        } else if bytes.isUTF8 {
            output.append(UInt8(ascii: "\""))
            escape(bytes)
            output.append(UInt8(ascii: "\""))
        } else {
            hex(bytes)
        }
    }

    package func hex(_ bytes: RawSpan) {
        output.append("{\"hex\":\"" as StaticString)
        output.appendHex(bytes)
        output.append("\"}" as StaticString)
    }

    private func escape(_ bytes: RawSpan) {
        bytes.withUnsafeBytes { source in
            for byte in source {
                switch byte {
                case UInt8(ascii: "\""): output.append("\\\"" as StaticString)
                case UInt8(ascii: "\\"): output.append("\\\\" as StaticString)
                case 0x0A: output.append("\\n" as StaticString)
                case 0x0D: output.append("\\r" as StaticString)
                case 0x09: output.append("\\t" as StaticString)
                case 0..<0x20, 0x7F:
                    output.append("\\u00" as StaticString)
                    output.appendHex(byte)
                default: output.append(byte)
                }
            }
        }
    }
}

extension RawSpan {
    package var isUTF8: Bool {
        withUnsafeBytes {
            (try? UTF8Span(validating: Span(_unsafeElements: $0.assumingMemoryBound(to: UInt8.self)))) != nil
        }
    }
}
