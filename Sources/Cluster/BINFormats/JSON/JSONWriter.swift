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

    /// Escapes what JSON requires, and the characters that could control a terminal. The bytes must be UTF-8.
    private func escape(_ bytes: RawSpan) {
        var (start, position) = (0, 0)
        while position < bytes.byteCount {
            let byte = bytes.uint8(uncheckedAt: position)
            guard !(0x20..<0x7F).contains(byte) || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") else {
                position += 1
                continue
            }
            output.append(bytes.extracting(start..<position))
            // The first byte of a longer character has as many leading ones as the character has bytes.
            start = min(bytes.byteCount, position + max(1, (~byte).leadingZeroBitCount))
            escape(character: bytes.extracting(position..<start))
            position = start
        }
        output.append(bytes.extracting(droppingFirst: start))
    }

    private func escape(character: RawSpan) {
        let byte = character.uint8(uncheckedAt: 0)
        switch byte {
        case UInt8(ascii: "\""): output.append("\\\"" as StaticString)
        case UInt8(ascii: "\\"): output.append("\\\\" as StaticString)
        case 0x0A: output.append("\\n" as StaticString)
        case 0x0D: output.append("\\r" as StaticString)
        case 0x09: output.append("\\t" as StaticString)
        case 0..<0x80: escape(unit: UInt16(byte))
        default:
            let value = (1..<character.byteCount).reduce(UInt32(byte & (0x7F >> character.byteCount))) {
                $0 << 6 | UInt32(character.uint8(uncheckedAt: $1) & 0x3F)
            }
            guard let scalar = Unicode.Scalar(value), scalar.isUnsafe else { return output.append(character) }
            for unit in scalar.utf16 { escape(unit: unit) }
        }
    }

    private func escape(unit: UInt16) {
        output.append("\\u" as StaticString)
        output.appendHex(UInt8(unit >> 8))
        output.appendHex(UInt8(unit & 0xFF))
    }
}

extension RawSpan {
    package var isUTF8: Bool {
        withUnsafeBytes {
            (try? UTF8Span(validating: Span(_unsafeElements: $0.assumingMemoryBound(to: UInt8.self)))) != nil
        }
    }
}
