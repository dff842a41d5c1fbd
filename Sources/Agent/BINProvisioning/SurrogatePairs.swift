/// The escapes such as `\ud83d\udea8`, with which JSON writes a character beyond U+FFFF. libyaml refuses them.
///
/// Only the parser knows whether such a text stands between double quotes. So it reads a mask in place of the backslashes.
struct SurrogatePairs {
    /// A character for private use, which no font shows.
    private static let mask = Array("\u{10FFFD}".utf8)
    private static let backslash = [UInt8(ascii: "\\")]

    /// The text for the parser.
    let masked: [UInt8]
    private let hasPairs: Bool

    init(in text: String) {
        let bytes = Array(text.utf8)
        masked =
            text.unicodeScalars.contains("\u{10FFFD}")
            ? bytes : Self.replacing(in: bytes, after: Self.backslash) { Self.mask + $0 + Self.mask + $1 }
        hasPairs = masked.count != bytes.count
    }

    /// Returns the value of a scalar that the parser has read.
    /// - Parameter hasEscapes: whether the scalar stood between double quotes.
    func value(of scalar: [UInt8], hasEscapes: Bool) -> String {
        guard hasPairs else { return String(decoding: scalar, as: UTF8.self) }
        let bytes = Self.replacing(in: scalar, after: Self.mask) { high, low in
            hasEscapes
                ? Array(String(decoding: [high, low].compactMap(Self.unit), as: UTF16.self).utf8)
                : Self.backslash + high + Self.backslash + low
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Returns the number in a text such as `ud83d`.
    private static func unit(_ text: [UInt8]) -> UInt16? {
        text.first == UInt8(ascii: "u") ? UInt16(String(decoding: text.dropFirst(), as: UTF8.self), radix: 16) : nil
    }

    /// Replaces each pair whose halves begin with `lead`. The replacement gets both halves without it.
    private static func replacing(
        in bytes: [UInt8], after lead: [UInt8], with replacement: ([UInt8], [UInt8]) -> [UInt8]
    )
        -> [UInt8]
    {
        let width = lead.count + 5
        func half(_ text: ArraySlice<UInt8>, among units: ClosedRange<UInt16>) -> [UInt8]? {
            guard text.starts(with: lead) else { return nil }
            let half = Array(text.prefix(width).dropFirst(lead.count))
            return unit(half).map(units.contains) == true ? half : nil
        }
        var (result, rest) = ([UInt8](), bytes[...])
        while let byte = rest.first {
            if byte == lead[0], let high = half(rest, among: 0xD800...0xDBFF),
                let low = half(rest.dropFirst(width), among: 0xDC00...0xDFFF)
            {
                result += replacement(high, low)
                rest = rest.dropFirst(2 * width)
            } else {
                result.append(rest.removeFirst())
            }
        }
        return result
    }
}
