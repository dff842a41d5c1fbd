/// The form in which servers list the value of a dialog variable (MI-11).
///
/// A backslash stands for itself, so two values can have the same text.
package enum ListedValue {
    private static let backslash = UInt8(ascii: "\\")
    private static let digits = Array("0123456789abcdef".utf8)
    private static let letters: [(byte: UInt8, letter: UInt8)] = Array(zip([8, 9, 10, 12, 13], "btnfr".utf8))

    package static func text(of value: [UInt8]) -> [UInt8] {
        value.flatMap { byte -> [UInt8] in
            if (0x20..<0x7F).contains(byte) { return [byte] }
            if let letter = letters.first(where: { $0.byte == byte })?.letter { return [backslash, letter] }
            return [backslash, UInt8(ascii: "x"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
        }
    }

    /// Returns the shortest value that has a text.
    package static func value(of text: [UInt8]) -> [UInt8] {
        var (value, rest) = ([UInt8](), text[...])
        while let first = rest.first {
            let (byte, length) = first == backslash ? escape(at: rest) ?? (first, 1) : (first, 1)
            value.append(byte)
            rest = rest.dropFirst(length)
        }
        return value
    }

    private static func escape(at rest: ArraySlice<UInt8>) -> (byte: UInt8, length: Int)? {
        if let byte = letters.first(where: { $0.letter == rest.dropFirst().first })?.byte { return (byte, 2) }
        guard let byte = UInt8(String(decoding: rest.dropFirst(2).prefix(2), as: UTF8.self), radix: 16),
            rest.prefix(4).elementsEqual(text(of: [byte]))
        else { return nil }
        return (byte, 4)
    }
}
