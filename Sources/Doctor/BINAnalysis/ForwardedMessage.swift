import BINFormats
package import BINMessages
import BINWire

/// A SIP message that `tm` has forwarded to the node with its transaction (Spec/tm.md).
package struct ForwardedMessage: Hashable, Sendable {
    /// The request line or the status line.
    package let firstLine: String
    package let callID: String?

    /// Returns nil unless the field of a packet holds a SIP message.
    package init?(_ field: FieldNode, in packet: RawSpan) {
        guard field.kind == .text || field.kind == .bytes, field.name.equals("message"),
            let bytes = try? field.text.bytes(in: packet)
        else { return nil }
        let lines = bytes.array.split(omittingEmptySubsequences: false) { $0 == 10 }.lazy.map {
            String(decoding: $0.prefix { $0 != 13 }, as: UTF8.self)
        }
        guard let first = lines.first, first.hasPrefix("SIP/2.0 ") || first.hasSuffix(" SIP/2.0") else { return nil }
        firstLine = String(first.prefix(200))
        // The header has a short form, and may have spaces around its colon (RFC 3261, 7.3).
        let header = lines.dropFirst().prefix { !$0.isEmpty }.first { line in
            ["call-id", "i"].contains(line.prefix { $0 != ":" }.lowercased().filter { !$0.isWhitespace })
        }
        callID = header.map { $0.drop { $0 != ":" }.dropFirst().filter { !$0.isWhitespace } }
    }
}
