extension [String] {
    /// The elements as a list in a sentence, such as `a, b and c`.
    package var listed: String {
        count < 2 ? joined() : dropLast().joined(separator: ", ") + " and " + self[count - 1]
    }
}

extension Int {
    /// Returns the number with a noun, such as `1 phone` or `2 phones`.
    package func counted(_ noun: String) -> String { self == 1 ? "1 \(noun)" : "\(self) \(noun)s" }
}

extension Unicode.Scalar {
    /// Whether the character could control a terminal or change the direction of a text.
    package var isUnsafe: Bool {
        switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .privateUse, .surrogate, .unassigned: true
        default: false
        }
    }
}

extension String {
    /// The text with the bytes of unsafe characters as `\xNN`.
    package var printable: String {
        guard utf8.contains(where: { $0 < 0x20 || $0 > 0x7E }) else { return self }
        return unicodeScalars.reduce(into: "") { text, scalar in
            guard scalar.isUnsafe else { return text.unicodeScalars.append(scalar) }
            for byte in String(scalar).wireBytes { text += "\\x" + [byte].hexadecimal }
        }
    }
}
