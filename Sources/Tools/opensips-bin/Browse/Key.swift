/// A key of the keyboard.
enum Key: Hashable {
    case character(Character)
    case enter, escape, backspace, interrupt, redraw
    case up, down, left, right, pageUp, pageDown, home, end
}

/// Finds keys in the bytes that a terminal sends.
enum KeyParser {
    /// The sequences after the escape byte, without `[` or `O`. The function keys are those of sngrep.
    private static let sequences: [String: Key] = [
        "A": .up, "B": .down, "C": .right, "D": .left, "H": .home, "F": .end, "1~": .home, "4~": .end, "7~": .home,
        "8~": .end, "5~": .pageUp, "6~": .pageDown, "P": .character("?"), "11~": .character("?"),
        "R": .character("/"), "13~": .character("/"), "18~": .character("/"),
    ]

    /// Returns the keys in the bytes before a pause. An escape byte at the end is therefore the Escape key.
    static func keys(in bytes: [UInt8]) -> [Key] {
        var bytes = bytes
        var keys: [Key] = []
        while let (key, length) = next(in: bytes) {
            bytes.removeFirst(length)
            if let key { keys.append(key) }
        }
        return keys
    }

    /// Returns the next key and its number of bytes; nil at the end. The key is nil if it has no meaning here.
    private static func next(in bytes: [UInt8]) -> (Key?, Int)? {
        guard let first = bytes.first else { return nil }
        switch first {
        case 0x1B: return sequence(in: bytes)
        case 0x0A, 0x0D: return (.enter, 1)
        case 0x08, 0x7F: return (.backspace, 1)
        case 0x03: return (.interrupt, 1)
        case 0x0C: return (.redraw, 1)
        case ..<0x20: return (nil, 1)
        case ..<0x80: return (.character(Character(UnicodeScalar(first))), 1)
        // No character begins with these bytes.
        case ..<0xC2, 0xF5...: return (nil, 1)
        default:
            let length = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2
            if bytes.count < length { return (nil, bytes.count) }
            guard let text = String(validating: bytes[..<length], as: UTF8.self), let character = text.first else {
                return (nil, 1)
            }
            return (.character(character), length)
        }
    }

    private static func sequence(in bytes: [UInt8]) -> (Key?, Int)? {
        guard bytes.count > 1 else { return (.escape, 1) }
        guard bytes[1] == UInt8(ascii: "[") || bytes[1] == UInt8(ascii: "O") else { return (.escape, 1) }
        guard let end = bytes[2...].firstIndex(where: { (0x40...0x7E).contains($0) }) else { return (nil, bytes.count) }
        return (sequences[String(decoding: bytes[2...end], as: UTF8.self)], end + 1)
    }
}
