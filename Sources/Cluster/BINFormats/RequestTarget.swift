/// The decoded path and query of an HTTP request line (RFC 9112, 3.2.1).
///
/// `URLComponents` is not used: it leaves a whole query undecoded if it has a character such as `|`, which browsers do not escape.
/// It also takes a value that is not UTF-8 for a missing one.
package struct RequestTarget: Sendable {
    /// The path after percent-decoding. It begins with `/`.
    package var path: String
    /// The names and values of the query string. Only the first 32 pairs are kept.
    package var query: [(name: String, value: String)]

    /// - Returns: nil if `text` does not begin with `/`, has an invalid escape, or is not UTF-8 after decoding.
    package init?(_ text: String) {
        guard text.utf8.first == UInt8(ascii: "/") else { return nil }
        let parts = text.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        guard let path = RequestTarget.decode(parts[0]) else { return nil }
        self.path = path
        query = []
        for pair in (parts.count > 1 ? parts[1] : "").split(separator: "&").prefix(32) {
            let halves = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = RequestTarget.decode(halves[0], plusIsSpace: true),
                let value = RequestTarget.decode(halves.count > 1 ? halves[1] : "", plusIsSpace: true)
            else { return nil }
            query.append((name, value))
        }
    }

    /// Replaces each `%XX` by its byte. Returns nil if an escape is invalid or the result is not UTF-8.
    package static func decode(_ text: Substring, plusIsSpace: Bool = false) -> String? {
        var bytes: [UInt8] = []
        var rest = text.utf8[...]
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%") {
                guard let high = rest.popFirst(), let low = rest.popFirst(),
                    let value = UInt8(String(decoding: [high, low], as: UTF8.self), radix: 16),
                    high != UInt8(ascii: "+")
                else { return nil }
                bytes.append(value)
            } else {
                bytes.append(plusIsSpace && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
            }
        }
        return String(validating: bytes, as: UTF8.self)
    }

    /// Returns `text` percent-encoded for use in a path or a query. Slashes are not encoded.
    package static func encode(_ text: String) -> String {
        var encoded = ""
        for byte in text.utf8 {
            let isPlain =
                (byte >= 0x30 && byte <= 0x39) || (byte | 0x20 >= 0x61 && byte | 0x20 <= 0x7A)
                || [0x2D, 0x2E, 0x5F, 0x7E, 0x2F].contains(byte)
            if isPlain {
                encoded.unicodeScalars.append(Unicode.Scalar(byte))
            } else {
                let digits = String(byte, radix: 16, uppercase: true)
                encoded += byte < 16 ? "%0\(digits)" : "%\(digits)"
            }
        }
        return encoded
    }
}
