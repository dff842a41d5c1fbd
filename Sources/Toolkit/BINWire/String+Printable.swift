// Peers and phones choose names, so a name may contain the control sequences of a terminal. All text for people is
// escaped here. Escaping a text twice changes nothing.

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
    /// The text as one line, with `\n`, `\r` and `\t`, and with the bytes of other unsafe characters as `\xNN`.
    package var printable: String {
        guard utf8.contains(where: { $0 < 0x20 || $0 > 0x7E }) else { return self }
        return unicodeScalars.reduce(into: "") { text, scalar in
            switch scalar {
            case "\n": text += "\\n"
            case "\r": text += "\\r"
            case "\t": text += "\\t"
            case _ where scalar.isUnsafe: for byte in String(scalar).wireBytes { text += "\\x" + [byte].hexadecimal }
            default: text.unicodeScalars.append(scalar)
            }
        }
    }

    /// The text as ``printable``, but with its line breaks.
    package var printableLines: String {
        unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).map { String($0).printable }
            .joined(separator: "\n")
    }

    /// Creates the ``printable`` form of at most `limit` bytes. The length of a longer text follows it.
    package init(printing bytes: RawSpan, limit: Int) {
        self = String(wire: bytes.extracting(first: limit)).printable
        if bytes.byteCount > limit { self += "… (\(bytes.byteCount) bytes)" }
    }
}
