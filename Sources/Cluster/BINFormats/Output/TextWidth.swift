import BINMessages
import BINWire

extension String {
    /// The number of columns that a terminal needs for the text.
    package var width: Int {
        withBytes { $0.isPrintableASCII } ? utf8.count : reduce(0) { $0 + $1.width }
    }

    /// Returns the text, cut to at most `limit` columns. `…` follows the last whole word. Only a first word that is too long
    /// is cut itself.
    package func shortened(to limit: Int) -> String {
        guard width > limit else { return self }
        guard limit > 0 else { return "" }
        var used = 0
        var end = startIndex
        var endOfWord: Index?
        var isInWord = false
        for index in indices {
            if self[index] == " ", isInWord, used <= limit - 2 { endOfWord = index }
            isInWord = self[index] != " "
            used += self[index].width
            if used >= limit { break }
            end = self.index(after: index)
        }
        if let endOfWord { return self[..<endOfWord] + " …" }
        return self[..<end] + "…"
    }

    /// Returns the text with spaces after it, or before it, up to `width` columns.
    func padded(to width: Int, onTheLeft: Bool = false) -> String {
        let missing = width - self.width
        guard missing > 0 else { return self }
        let spaces = String(repeating: " ", count: missing)
        return onTheLeft ? spaces + self : self + spaces
    }
}

extension Character {
    /// Characters that take two columns of a terminal (Unicode Standard Annex 11), except emoji.
    private static let wide: [ClosedRange<UInt32>] = [
        0x1100...0x115F, 0x2E80...0x303E, 0x3041...0xA4CF, 0xA960...0xA97C, 0xAC00...0xD7A3, 0xF900...0xFAFF,
        0xFE10...0xFE19, 0xFE30...0xFE6F, 0xFF01...0xFF60, 0xFFE0...0xFFE6, 0x17000...0x18CFF, 0x1AFF0...0x1B2FF,
        0x20000...0x3FFFD,
    ]

    /// The number of columns that a terminal needs for the character: 1 or 2.
    package var width: Int {
        guard !isASCII, let scalar = unicodeScalars.first else { return 1 }
        return scalar.properties.isEmojiPresentation || Character.wide.contains { $0.contains(scalar.value) } ? 2 : 1
    }
}
