import BINWire

/// A text to be found in larger texts. Upper and lower case of ASCII letters make no difference.
package struct SearchedText: Sendable {
    private let lower: [UInt8]
    /// For each byte, the number of bytes by which the search may advance if this byte is the last one it compared.
    private let steps: [UInt8]

    /// Returns nil if `text` is empty.
    package init?(_ text: String) {
        lower = text.utf8.map(SearchedText.lowercase)
        guard let last = lower.indices.last else { return nil }
        var steps = [UInt8](repeating: UInt8(clamping: lower.count), count: 256)
        for index in 0..<last {
            let step = UInt8(clamping: last - index)
            steps[Int(lower[index])] = step
            if (0x61...0x7A).contains(lower[index]) { steps[Int(lower[index]) - 0x20] = step }
        }
        self.steps = steps
    }

    /// Returns whether `bytes` contain the text.
    package func isFound(in bytes: RawSpan) -> Bool {
        let last = lower.count - 1
        var end = last
        while end < bytes.byteCount {
            let byte = bytes.uint8(uncheckedAt: end)
            if SearchedText.lowercase(byte) == lower[last] {
                var index = 0
                while index < last, SearchedText.lowercase(bytes.uint8(uncheckedAt: end - last + index)) == lower[index]
                {
                    index += 1
                }
                if index == last { return true }
            }
            end += Int(steps[Int(byte)])
        }
        return false
    }

    package func isFound(in text: String) -> Bool { unsafe isFound(in: Array(text.utf8).span.bytes) }

    @inline(__always)
    private static func lowercase(_ byte: UInt8) -> UInt8 { (0x41...0x5A).contains(byte) ? byte + 0x20 : byte }
}
