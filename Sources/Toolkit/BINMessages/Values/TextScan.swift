package import BINWire

/// Finds out whether several texts have only ASCII characters other than NUL.
struct PlainScan {
    private var marks: UInt64 = 0

    /// The highest bit of a byte is set if the byte is not ASCII, or after 1 was subtracted from 0.
    @inline(always)
    mutating func add(_ word: UInt64) { marks |= word | (word &- 0x0101_0101_0101_0101) }

    var isPlain: Bool { marks & 0x8080_8080_8080_8080 == 0 }
}

extension RawSpan {
    private static var ones: UInt64 { 0x0101_0101_0101_0101 }

    /// Returns whether a text lies in this span and has only ASCII characters other than NUL, as most texts have.
    @inline(__always)
    func isPlain(_ text: Text) -> Bool {
        guard text.range.upperBound <= byteCount else { return false }
        var result = PlainScan()
        unsafe scan(text, into: &result)
        return result.isPlain
    }

    /// Adds a text to a scan. The caller must know that the text lies in this span, as a decoded one does.
    @inline(always) @unsafe
    func scan(_ text: Text, into scan: inout PlainScan) {
        assert(text.range.upperBound <= byteCount)
        forEachWord(of: text) { scan.add($0) }
    }

    /// Whether the span has only ASCII characters other than NUL.
    @inline(__always)
    package var isPlain: Bool { isPlain(Text(0..<byteCount)) }

    /// Whether all bytes are printable ASCII characters.
    package var isPrintableASCII: Bool { isPrintableASCII { _ in 0 } }

    /// Whether all bytes are printable ASCII characters other than quotes and backslashes.
    @inline(__always)
    package var needsNoEscapeInJSON: Bool {
        isPrintableASCII { (($0 ^ 0x2222_2222_2222_2222) &- Self.ones) | (($0 ^ 0x5C5C_5C5C_5C5C_5C5C) &- Self.ones) }
    }

    /// - Parameter marking: sets the highest bit of a byte if a word has other unwanted characters.
    @inline(__always)
    private func isPrintableASCII(_ marking: (UInt64) -> UInt64) -> Bool {
        var marks: UInt64 = 0
        // Adding 1 sets the highest bit of DEL, and subtracting 0x20 that of a control character.
        forEachWord(of: Text(0..<byteCount)) {
            marks |= $0 | ($0 &+ Self.ones) | ($0 &- Self.ones &* 0x20) | marking($0)
        }
        return marks & 0x8080_8080_8080_8080 == 0
    }

    /// Returns whether a text in this span contains `byte`.
    package func contains(_ byte: UInt8, in text: Text) -> Bool {
        guard text.range.upperBound <= byteCount else { return false }
        let pattern = UInt64(byte) &* Self.ones
        var marks: UInt64 = 0
        forEachWord(of: text) { word in
            // This test detects a zero byte in a word (Hacker's Delight, section 6-1).
            let difference = word ^ pattern
            marks |= (difference &- Self.ones) & ~difference
        }
        return marks & 0x8080_8080_8080_8080 != 0
    }
}
