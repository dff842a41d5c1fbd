import BINMessages
import BINWire

/// The hash of some texts, which is the same in every process (AG-9).
package struct TextsHash {
    private var hash = FNVHash()

    init() {}

    package init(_ texts: [String]) {
        for text in texts { text.withBytes { append(unicode: $0) } }
    }

    /// Appends a text. Bytes that are not UTF-8 count as the characters that replace them.
    mutating func append(_ text: RawSpan) {
        guard !text.isPlain else { return append(unicode: text) }
        let repaired = unsafe text.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) }
        repaired.withBytes { append(unicode: $0) }
    }

    private mutating func append(unicode text: RawSpan) {
        for offset in 0..<text.byteCount { hash.combine(byte: text.uint8(uncheckedAt: offset)) }
        hash.combine(byte: 0)
    }

    package var value: UInt64 { value(with: 0) }

    /// Returns a hash that also depends on a number.
    func value(with number: UInt64) -> UInt64 {
        var value = hash.value ^ number
        // The last steps of SplitMix64 spread similar names over all ranges.
        value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }
}
